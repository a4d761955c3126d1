package dev.triptych.spark.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.family.mlp.MultilayerPerceptron;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.classification.MultilayerPerceptronClassificationModel;
import org.apache.spark.ml.linalg.Matrix;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.regression.FMRegressionModel;
import org.apache.spark.ml.util.MLWritable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Saved, loaded by MLlib, and scored: as the model that was trained. */
@Timeout(120)
@Tag("slow")
class MllibModelsIT {
  private static final int FEATURES = 6;
  private static final int ROWS = 40;

  @TempDir Path folder;

  @Test
  void softmaxPredictsTheSameClasses() throws Exception {
    for (boolean intercept : new boolean[] {true, false}) {
      Softmax model = new Softmax(4, FEATURES, intercept);
      double[] weights = weights(model);
      String path = save(MllibModels.of(model, weights).orElseThrow(), "softmax" + intercept);
      assertSame(model, weights, LogisticRegressionModel.load(path));
    }
  }

  @Test
  void factorizationMachinesPredictTheSameClassesAndNumbers() throws Exception {
    FactorizationMachine classes = new FactorizationMachine(new LogisticLoss(), FEATURES, 3, 0.1);
    double[] weights = weights(classes);
    String path = save(MllibModels.of(classes, weights).orElseThrow(), "classes");
    assertSame(classes, weights, FMClassificationModel.load(path));

    FactorizationMachine numbers =
        new FactorizationMachine(
            new SquaredLoss(), FEATURES, 2, false, true, 0, 0.1, WeightDecay.NONE);
    weights = weights(numbers);
    path = save(MllibModels.of(numbers, weights).orElseThrow(), "numbers");
    assertSame(numbers, weights, FMRegressionModel.load(path));
  }

  @Test
  void aNetworkPredictsTheSameClasses() throws Exception {
    MultilayerPerceptron model = new MultilayerPerceptron(FEATURES, 5, 4, 3);
    double[] weights = weights(model);
    String path = save(MllibModels.of(model, weights).orElseThrow(), "network");
    assertSame(model, weights, MultilayerPerceptronClassificationModel.load(path));
  }

  private String save(org.apache.spark.ml.Model<?> model, String name) throws Exception {
    SparkSessions.local();
    String path = folder.resolve(name).toUri().toString();
    ((MLWritable) model).write().save(path);
    return path;
  }

  private static double[] weights(Model model) {
    SplittableRandom random = new SplittableRandom(5);
    double[] weights = new double[model.numParameters()];
    Arrays.setAll(weights, j -> 2 * random.nextDouble() - 1);
    return weights;
  }

  private static void assertSame(Model model, double[] weights, PredictionModel<Vector, ?> loaded) {
    SplittableRandom random = new SplittableRandom(6);
    double[] values = new double[ROWS * FEATURES];
    Arrays.setAll(values, k -> 4 * random.nextDouble() - 2);
    ExampleBlock block = ExampleBlock.dense(FEATURES, new double[ROWS], values);
    for (int r = 0; r < ROWS; r++) {
      Vector x = Vectors.dense(Arrays.copyOfRange(values, r * FEATURES, (r + 1) * FEATURES));
      double score = model.score(block, r, weights);
      double expected =
          switch (model.labelKind()) {
            case BINARY -> score > 0 ? 1 : 0;
            case REAL, COUNT, CLASS -> score;
          };
      assertThat(loaded.predict(x)).as("row %d", r).isCloseTo(expected, within(1e-9));
    }
  }

  @ParameterizedTest
  @CsvSource({"100, true", "100, false", "5000000, true", "5000000, false"})
  void aWidenedMachineScoresAsBeforeAndStaysSmall(int numFeatures, boolean hasClasses) {
    FactorizationMachine machine =
        new FactorizationMachine(hasClasses ? new LogisticLoss() : new SquaredLoss(), 3, 2, 0.1);
    double[] weights = {0.5, 1, 2, -1, 0, 3, 0.25, -2, 1, 7};
    int[] features = {0, 41, numFeatures - 1};

    var wide =
        new MllibModels("uid", features, numFeatures, false)
            .convert(machine, weights)
            .orElseThrow();

    Vector row =
        Vectors.sparse(
            numFeatures, new int[] {0, 5, 41, numFeatures - 1}, new double[] {1, 9, 1, 1});
    double score =
        hasClasses
            ? ((FMClassificationModel) wide).predictRaw(row).apply(1)
            : ((FMRegressionModel) wide).predict(row);
    Matrix factors =
        hasClasses
            ? ((FMClassificationModel) wide).factors()
            : ((FMRegressionModel) wide).factors();
    assertThat(score).isEqualTo(7 + (0.5 - 1 + 0.25) + (6 + 0 + 3));
    assertThat(factors.numActives()).isEqualTo(numFeatures == 100 ? 200 : 5);
  }
}
