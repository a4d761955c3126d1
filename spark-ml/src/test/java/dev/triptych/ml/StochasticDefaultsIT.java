package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.training.Phase;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.classification.MultilayerPerceptronClassifier;
import dev.triptych.testing.SparkSessions;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.apache.spark.api.java.function.MapFunction;
import org.apache.spark.ml.feature.VectorAssembler;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class StochasticDefaultsIT {
  private static TrainingRun run(LogisticRegression estimator, Dataset<Row> rows) {
    return RunSummary.of(estimator.fit(rows).summary()).run();
  }

  private static double epochs(TrainingRun run) {
    return run.trace().stream()
        .filter(point -> run.plan().phaseOf(point) == Phase.MAIN)
        .mapToDouble(TracePoint::epochs)
        .max()
        .orElseThrow();
  }

  /** Zipf-distributed categories, with enough values to count as large and 2^18 features. */
  private static Dataset<Row> clicks() {
    return SparkSessions.local()
        .range(0, 530_000, 1, 4)
        .map(
            (MapFunction<Long, Row>)
                id -> {
                  SplittableRandom random = new SplittableRandom(id);
                  int[] indices =
                      IntStream.range(0, 32)
                          .map(g -> g * 8192 + (int) Math.pow(8192, random.nextDouble()))
                          .toArray();
                  double score =
                      Arrays.stream(indices).mapToDouble(j -> 0.4 * Math.sin(j * 1.7)).sum();
                  double[] ones = new double[32];
                  Arrays.fill(ones, 1);
                  return RowFactory.create(
                      random.nextDouble() < 1 / (1 + Math.exp(-score)) ? 1.0 : 0.0,
                      Vectors.sparse(1 << 18, indices, ones));
                },
            Encoders.row(
                new StructType()
                    .add("label", "double")
                    .add("features", SQLDataTypes.VectorType())));
  }

  @Test
  @Tag("extended")
  void largeRunsStopEarlyNearTheOptimum() {
    Dataset<Row> rows = clicks();
    LogisticRegression estimator =
        new LogisticRegression().setStandardization(false).setRegParam(1e-3);
    double optimum = run(estimator, rows).finalObjective();
    for (String mode : List.of("async", "gossip")) {
      TrainingRun run = run(estimator.setMode(mode), rows);
      assertThat(run.finalObjective()).as(mode).isCloseTo(optimum, withinPercentage(0.1));
      assertThat(epochs(run)).as("%s, of 10 epochs", mode).isLessThan(8.5);
    }
  }

  @Test
  @Tag("extended")
  void aLargeRunThatIsStillImprovingIsRefined() {
    Dataset<Row> rows = clicks();
    LogisticRegression estimator = new LogisticRegression().setRegParam(0.001);
    double optimum = run(estimator, rows).finalObjective();
    assertThat(run(estimator.setMode("async"), rows).finalObjective())
        .isCloseTo(optimum, withinPercentage(0.1));
  }

  @Test
  void tolEndsARunUnlessEpochsAreSet() {
    Dataset<Row> rows = Frames.halves(10_000, 1);
    for (String mode : List.of("async", "gossip")) {
      LogisticRegression estimator = new LogisticRegression().setMode(mode).setTol(0.05);
      assertThat(epochs(run(estimator, rows))).as(mode).isCloseTo(3, within(0.3));
      assertThat(epochs(run(estimator.setEpochs(5), rows))).as(mode).isCloseTo(5, within(0.1));
    }
  }

  /** With this seed, a step size that is best on the sample saturates all hidden units. */
  @Test
  void aSmallNetworkLearnsSeparableData() {
    Dataset<Row> rows =
        new VectorAssembler()
            .setInputCols(new String[] {"x", "y"})
            .setOutputCol("features")
            .transform(
                SparkSessions.local()
                    .range(400)
                    .selectExpr(
                        "double(id % 2) AS label",
                        "label * 2 - 1 + (id % 7) / 10 AS x", "(id % 3) / 3 AS y"));
    assertThat(
            new MultilayerPerceptronClassifier()
                .setLayers(new int[] {2, 3, 2})
                .setMode("gossip")
                .setNumWorkers(2)
                .setSeed(41)
                .fit(rows)
                .summary()
                .accuracy())
        .isEqualTo(1);
  }
}
