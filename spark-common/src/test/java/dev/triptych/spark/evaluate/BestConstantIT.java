package dev.triptych.spark.evaluate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Losses;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.testing.SparkSessions;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("slow")
class BestConstantIT {
  private static final double[] WEIGHTS = {60, 39, 1};

  private static double lossSum(Model model, double... labels) {
    JavaRDD<ExampleBlock> rows =
        SparkSessions.localContext()
            .parallelize(
                List.of(ExampleBlock.dense(1, labels, new double[3]).withWeights(WEIGHTS)), 1);
    return Objects.requireNonNull(BestConstant.of(model, rows)).lossSum(rows);
  }

  @ParameterizedTest
  @CsvSource({"logistic, -1 -1 1", "hinge, -1 -1 1", "poisson, 0 1 30", "huber, 2 3 900"})
  void noOtherScoreHasALowerLoss(String name, String text) {
    Loss loss = Losses.byName(name).orElseThrow();
    double[] labels = Arrays.stream(text.split(" ")).mapToDouble(Double::parseDouble).toArray();
    double lowest =
        IntStream.range(-6000, 6000)
            .mapToDouble(
                k ->
                    IntStream.range(0, 3)
                        .mapToDouble(r -> WEIGHTS[r] * loss.value(k / 1000.0, labels[r]))
                        .sum())
            .min()
            .orElseThrow();

    assertThat(lossSum(new LinearModel(loss, 1, true), labels))
        .isCloseTo(lowest, withinPercentage(0.02));
  }

  @Test
  void theLossOfClassesIsTheirEntropy() {
    assertThat(lossSum(new Softmax(4, 1, true), 0, 3, 1))
        .isCloseTo(
            Arrays.stream(WEIGHTS).map(w -> -w * Math.log(w / 100)).sum(), withinPercentage(1e-9));
  }
}
