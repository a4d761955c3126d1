package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncTrainer;
import dev.triptych.testing.ExecutorProcesses;
import dev.triptych.testing.SharedCluster;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerJobStart;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("cluster")
class ClusterScaleIT {
  // 2 GB as doubles, over four times an executor's heap.
  private static final int ROWS = 250_000;
  private static final int FEATURES = 1024;
  private static final Map<String, String> SMALL_HEAP = Map.of("spark.executor.memory", "480m");
  private static final StructType SCHEMA =
      new StructType().add("label", "double").add("features", SQLDataTypes.VectorType());

  /** Row IDs behind a shuffle. Every task attempt sees another order, as it may on a cluster. */
  private static JavaRDD<Long> shuffledIds(SparkSession spark, int numRows) {
    return spark
        .range(0, numRows, 1, 4)
        .repartition(12, functions.col("id"))
        .toJavaRDD()
        .mapPartitions(
            ids -> {
              List<Long> all = IteratorUtils.toList(ids);
              Collections.shuffle(all, new Random(TaskContext.get().taskAttemptId()));
              return all.iterator();
            });
  }

  private static double[] features(long id) {
    double[] values = new double[FEATURES];
    Arrays.setAll(values, j -> (id * (1 + j / 64)) % 23 - 11.5);
    return values;
  }

  private static ExampleBlock block(List<Long> ids) {
    BlockBuilder rows = new BlockBuilder(FEATURES);
    ids.forEach(id -> rows.addDense(id.doubleValue(), features(id)));
    return rows.build();
  }

  /** Kills an executor when the second synchronous step starts; returns whether that happened. */
  private static AtomicBoolean killDuringTraining(SparkSession spark) {
    AtomicBoolean killed = new AtomicBoolean();
    spark
        .sparkContext()
        .addSparkListener(
            new SparkListener() {
              @Override
              public void onJobStart(SparkListenerJobStart job) {
                if ("synchronous step 1"
                        .equals(job.properties().getProperty("spark.job.description"))
                    && !killed.getAndSet(true)) {
                  ExecutorProcesses.killFirst();
                }
              }
            });
    return killed;
  }

  @Test
  @Timeout(300)
  void shuffledRowsAreCountedOnceAfterAnExecutorIsKilled() {
    assertCountedOnce(SharedCluster.session(), 2500);
  }

  @Test
  @Timeout(600)
  @Tag("extended")
  void rowsBeyondTheHeapAreCountedOnceToo() throws IOException {
    try (SparkSession spark = SparkSessions.localCluster(SMALL_HEAP)) {
      TaskSlots.await(spark.sparkContext(), 2, Duration.ofMinutes(1));
      assertCountedOnce(spark, ROWS);
    }
  }

  private static void assertCountedOnce(SparkSession spark, int numRows) {
    JavaRDD<ExampleBlock> input =
        shuffledIds(spark, numRows)
            .mapPartitions(ids -> ListUtils.partition(IteratorUtils.toList(ids), 100).iterator())
            .map(ClusterScaleIT::block);
    TrainingData data = DataLoader.fromRdd(input, LoadOptions.of(2, 1, LabelKind.REAL));
    Objective objective = new Objective(new LinearModel(new SquaredLoss(), FEATURES, true), 0);
    SyncSettings sgd =
        new SyncSettings(
            new RunSettings(
                2,
                Budget.of(0.08, 4),
                new Steps(numRows / 100, StepSize.constant(1e-5), new Sgd()),
                1,
                Stragglers.none(),
                Duration.ofMinutes(5)),
            SyncSettings.Algorithm.SGD);
    TrainingRun undisturbed =
        new SyncTrainer().train(objective, data, sgd, ProgressListener.SILENT);

    AtomicBoolean killed = new AtomicBoolean();
    ProgressListener kill =
        (epochs, of) -> {
          if (epochs > 0 && epochs < of && !killed.getAndSet(true)) {
            ExecutorProcesses.killFirst();
          }
        };
    TrainingRun disturbed = new SyncTrainer().train(objective, data, sgd, kill);

    assertThat(killed).isTrue();
    List<Integer> ids =
        data.blocks()
            .flatMap(
                block ->
                    IntStream.range(0, block.numRows()).map(r -> (int) block.label(r)).iterator())
            .collect();
    assertThat(new HashSet<>(ids).size()).isEqualTo(ids.size()).isEqualTo(numRows);
    assertThat(disturbed.finalObjective())
        .isCloseTo(undisturbed.finalObjective(), withinPercentage(1e-10));
  }

  @Test
  @Timeout(600)
  @Tag("extended")
  void aFitInPlaceReachesTheSameObjectiveAfterAnExecutorIsKilled() throws IOException {
    try (SparkSession spark = SparkSessions.localCluster(SMALL_HEAP)) {
      Dataset<Row> rows =
          spark.createDataFrame(
              shuffledIds(spark, ROWS)
                  .filter(id -> id < ROWS / 4)
                  .map(
                      id ->
                          RowFactory.create(
                              id % 23 + id % 7 > 14 ? 1.0 : 0.0, Vectors.dense(features(id)))),
              SCHEMA);
      LogisticRegression estimator =
          new LogisticRegression()
              .setSyncAlgorithm("gd")
              .setStandardization(false)
              .setStepSize(1e-4)
              .setEpochs(2)
              .setMaxIter(1);
      double[] undisturbed = estimator.fit(rows).summary().objectiveHistory();
      AtomicBoolean killed = killDuringTraining(spark);
      assertThat(estimator.fit(rows).summary().objectiveHistory())
          .containsExactly(undisturbed, within(1e-12));
      assertThat(killed).isTrue();
    }
  }

  private static Dataset<Row> sparse(SparkSession spark, int numPartitions, int numFeatures) {
    return spark.createDataFrame(
        spark
            .range(0, numFeatures, 1, numPartitions)
            .toJavaRDD()
            .map(
                id ->
                    RowFactory.create(
                        (double) (id % 2),
                        Vectors.sparse(numFeatures, new int[] {id.intValue()}, new double[] {2}))),
        SCHEMA);
  }

  @Test
  @Tag("extended")
  void resultsOfManyWorkersAreMergedOnExecutors() throws IOException {
    try (SparkSession spark =
        SparkSessions.local(
            Map.of("spark.default.parallelism", "100", "spark.driver.maxResultSize", "4m"))) {
      double[] history =
          new LogisticRegression()
              .setSyncAlgorithm("gd-line-search")
              .setEpochs(2)
              .setNumWorkers(100)
              .fit(sparse(spark, 100, 60_000))
              .summary()
              .objectiveHistory();
      assertThat(history[0]).isCloseTo(Math.log(2), within(1e-12)).isGreaterThan(history[1]);
    }
  }

  @Test
  @Tag("extended")
  void aColdClusterSeesOneTaskPerInputPartition() throws IOException {
    try (SparkSession spark =
        SparkSessions.localCluster(
            Map.of(
                "spark.dynamicAllocation.enabled",
                "true",
                "spark.dynamicAllocation.shuffleTracking.enabled",
                "true"))) {
      LogisticRegressionModel model =
          new LogisticRegression().setMaxIter(2).fit(sparse(spark, 64, 640));
      assertThat(model.coefficients().apply(1)).isPositive();
      assertThat(spark.sparkContext().statusTracker().getStageInfo(0).get().numTasks())
          .isEqualTo(64);
      assertThat(ExecutorProcesses.running()).hasSize(2);
    }
  }
}
