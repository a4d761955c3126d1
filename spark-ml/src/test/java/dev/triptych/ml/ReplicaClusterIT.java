package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.ml.feature.Word2Vec;
import dev.triptych.testing.Breakpoint;
import dev.triptych.testing.Decommissions;
import dev.triptych.testing.ExecutorCrash;
import dev.triptych.testing.SharedCluster;
import dev.triptych.testing.TemporarySetting;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.ml.feature.Word2VecModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.expressions.UserDefinedFunction;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.DataTypes;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import scala.collection.Seq;
import scala.jdk.javaapi.CollectionConverters;

/** Two replicas, in executors of two cores each. */
@Timeout(300)
@TestMethodOrder(MethodOrderer.MethodName.class) // Keeps the tests of each cluster together.
@Tag("cluster")
class ReplicaClusterIT {
  private static final int NUM_ROWS = 20_000;

  private static FMClassifier machine(String mode) {
    return PairwiseClicks.machine(mode).setNumReplicas(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  void anEpochSendsThePlannedFewCopiesOfTheModel(String mode) {
    Dataset<Row> rows = PairwiseClicks.rows(SharedCluster.session(), NUM_ROWS, 1);
    RunSummary summary = RunSummary.of(machine(mode).setEpochs(2).fit(rows));
    double planned =
        1e6
            * Double.parseDouble(
                summary.plan().replaceFirst("(?s).*about ([\\d.]+) MB per epoch.*", "$1"));
    double sent = (double) summary.run().bytesSent() / 2;
    assertThat(sent)
        .as(summary.plan())
        .isBetween(planned / 1.5, planned * 1.5)
        .isLessThan(16.0 * Double.BYTES * summary.run().weights().length);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  void aFitSurvivesAKilledExecutor(String mode) throws Exception {
    SparkSession spark = SharedCluster.session();
    // An epoch has eight updates per replica, but a slow async replica makes fewer.
    int update = mode.equals("async") ? 3 : 10;
    assertSurvives(spark, mode, () -> ExecutorCrash.atUpdate(spark.sparkContext(), update));
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  @Tag("extended")
  void aWord2VecFitSurvivesAKilledExecutor(String mode) {
    SparkSession spark = SharedCluster.session();
    // The words of a sentence have the same last digit.
    Dataset<Row> sentences =
        spark
            .range(0, 4000, 1, 4)
            .selectExpr(
                "transform(sequence(1, 8), k -> concat(pmod(hash(id, k), 10), id % 10)) AS words");
    Word2Vec words = new Word2Vec().setInputCol("words").setVectorSize(12).setMaxIter(4);
    words.setMode(mode).setNumReplicas(2).setSeed(1);
    double expected = RunSummary.of(words.fit(sentences)).run().finalObjective();
    Word2VecModel model;
    try (var unused = ExecutorCrash.atUpdate(spark.sparkContext(), 2)) {
      model = words.fit(sentences);
    }
    assertThat(RunSummary.of(model).run().finalObjective())
        .isCloseTo(expected, withinPercentage(mode.equals("sync") ? 1e-4 : 5));
    assertThat(model.findSynonymsArray("37", 9)).allMatch(near -> near._1().endsWith("7"));
  }

  /** Like those of {@code collect_list}, the words come in another order on every read. */
  @Test
  void basketsThatAreRecomputedInAnotherOrderSurviveAKilledExecutor() {
    SparkSession spark = SharedCluster.session();
    Dataset<Row> baskets =
        spark
            .range(0, 32_000, 1, 4)
            .selectExpr("id % 4000 AS user", "concat(pmod(hash(id), 10), id % 10) AS item")
            .repartition(4, functions.col("user"))
            .groupBy("user")
            .agg(functions.collect_list("item").as("items"))
            .select(reordered().apply(functions.col("items")).as("words"));
    Word2Vec words = new Word2Vec().setInputCol("words").setVectorSize(12).setMaxIter(4);
    words.setMaxSentenceLength(5); // The pieces then have other words, too.
    words.setNumReplicas(2).setSeed(1);
    Word2VecModel model;
    try (var unused = ExecutorCrash.atUpdate(spark.sparkContext(), 2)) {
      model = words.fit(baskets);
    }

    assertThat(RunSummary.of(model).run().settings()).containsKey("restarts");
    assertThat(model.findSynonymsArray("37", 9)).allMatch(near -> near._1().endsWith("7"));
  }

  private static UserDefinedFunction reordered() {
    return functions.udf(
        (UDF1<Seq<String>, List<String>>)
            items -> {
              List<String> copy = new ArrayList<>(CollectionConverters.asJava(items));
              Collections.shuffle(copy, new Random(TaskContext.get().taskAttemptId()));
              return copy;
            },
        DataTypes.createArrayType(DataTypes.StringType));
  }

  @Test
  @Tag("extended")
  void asyncReplicasMakeUpForALostLastRound() {
    SparkSession spark = SharedCluster.session();
    Dataset<Row> oneRoundEach = PairwiseClicks.rows(spark, 8, 1);
    FMClassificationModel model;
    try (var unused = ExecutorCrash.atUpdate(spark.sparkContext(), 1)) {
      model = machine("async").setEpochs(1).fit(oneRoundEach);
    }
    List<TracePoint> trace = RunSummary.of(model).run().trace();
    assertThat(trace.get(trace.size() - 1).epochs()).isGreaterThanOrEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  @Tag("extended")
  void decommissioningAnExecutorDoesNoHarm(String mode) throws Exception {
    SparkSession spark = SharedCluster.session(Decommissions.CONF);
    SparkContext context = spark.sparkContext();
    assertSurvives(
        spark,
        mode,
        () ->
            Breakpoint.atValidation(
                1, () -> Decommissions.begin(context, context.getExecutorIds().head())));
  }

  private static void assertSurvives(SparkSession spark, String mode, Supplier<AutoCloseable> fault)
      throws Exception {
    Dataset<Row> rows = PairwiseClicks.rows(spark, NUM_ROWS, 1);
    FMClassifier machine = machine(mode).setMaxIter(3);
    try (var unusedCores = TemporarySetting.replicaCores(spark.sparkContext(), 2)) {
      FMClassificationModel expected = machine.fit(rows);
      FMClassificationModel model;
      try (var unused = fault.get()) {
        model = machine.fit(rows);
      }
      TrainingRun run = RunSummary.of(model).run();
      Percentage tolerance = withinPercentage(mode.equals("sync") ? 1e-4 : 2);
      assertThat(run.settings()).containsEntry(LocalSteps.CORES, "2");
      assertThat(run.trace().get(run.trace().size() - 1).epochs()).isGreaterThanOrEqualTo(3);
      assertThat(lowestObjective(model))
          .as("%s", run.settings())
          .isCloseTo(lowestObjective(expected), tolerance);
      assertThat(PairwiseClicks.testLoss(model, spark))
          .isCloseTo(PairwiseClicks.testLoss(expected, spark), tolerance);
    }
  }

  /** The model itself has the best validated weights, which could be from before the fault. */
  private static double lowestObjective(FMClassificationModel model) {
    return RunSummary.of(model).run().trace().stream()
        .mapToDouble(TracePoint::objective)
        .min()
        .orElseThrow();
  }
}
