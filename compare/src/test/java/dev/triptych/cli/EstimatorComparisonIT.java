package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.training.Decision;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.experiment.Mode;
import dev.triptych.ml.Trainable;
import dev.triptych.ml.Trainable.Fitting;
import dev.triptych.ml.classification.EmbeddingClassifier;
import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.ml.classification.LinearSVC;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.classification.MultilayerPerceptronClassifier;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.regression.FMRegressor;
import dev.triptych.ml.regression.GeneralizedLinearRegression;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.report.RunsFile;
import dev.triptych.report.WholeFits;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Pipeline;
import org.apache.spark.ml.PipelineStage;
import org.apache.spark.ml.feature.VectorAssembler;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
class EstimatorComparisonIT {
  private static Dataset<Row> rows() {
    return new VectorAssembler()
        .setInputCols(new String[] {"a", "b", "c"})
        .setOutputCol("features")
        .transform(
            SparkSessions.local()
                .range(0, 2400, 1, 2)
                .selectExpr(
                    "sin(id) AS a",
                    "10 * cos(3 * id) AS b",
                    "sin(7 * id) AS c",
                    "double(a + b / 10 + sin(11 * id) > 0) AS label",
                    "1 + 4 * label AS w",
                    "int(id % 61) AS user",
                    "int(id % 47) AS item",
                    "3 + sin(id % 61) + 2 * cos(id % 61) * sin(id % 47) + c / 5 AS rating"));
  }

  private static ComparisonBuilder of(Estimator<?> estimator) {
    return Comparison.builder().data(rows()).estimator(estimator).workers(2).option("seed", "1");
  }

  static Stream<Estimator<?>> estimators() {
    return Stream.of(
        new LogisticRegression().setRegParam(0.01),
        new LogisticRegression().setFamily("multinomial").setRegParam(0.01),
        new LinearSVC().setRegParam(0.01),
        new LinearRegression().setLabelCol("rating"),
        new GeneralizedLinearRegression().setFamily("poisson").setLabelCol("w"),
        new FMClassifier().setFactorSize(2).setRegParam(0.01),
        new FMRegressor().setFactorSize(2).setStepSize(0.1),
        new MultilayerPerceptronClassifier().setLayers(new int[] {3, 4, 2}),
        new ALS().setRank(4),
        new ALS().setRank(2).setRegParam(0.05),
        new ALS().setRank(4).setNonnegative(true),
        new ALS().setRank(2).setImplicitPrefs(true));
  }

  @Test
  void aPipelineIsScoredOnGivenRowsBesideMllib() {
    Pipeline pipeline =
        new Pipeline()
            .setStages(
                new PipelineStage[] {
                  new VectorAssembler().setInputCols(new String[] {"a", "b"}).setOutputCol("x"),
                  new LogisticRegression().setFeaturesCol("x").setRegParam(0.01)
                });
    Dataset<Row> flipped = rows().withColumn("label", functions.expr("1 - label"));

    Comparison done =
        Comparison.builder()
            .data(rows())
            .estimator(pipeline)
            .test(flipped)
            .option("modes", "sync,mllib")
            .option("seeds", "1")
            .run(SparkSessions.local());

    assertThat(done.file().fits().advised().quality().usual().get("AUC")).isLessThan(0.2);
    assertThat(done.toString())
        .containsPattern("MLlib took .* at about the same held-out log loss")
        .contains("1 executor with");
    assertThat(((Pipeline) done.bestEstimator()).fit(rows()).stages()).hasSize(2);
  }

  @Test
  void aSampleOfSentencesKeepsItsVocabulary() {
    Dataset<Row> sentences =
        SparkSessions.local()
            .range(0, 40_000, 1, 2)
            .selectExpr("transform(sequence(1, 6), k -> string(pmod(hash(id, k), 200))) AS words");
    var words = new dev.triptych.ml.feature.Word2Vec();
    words
        .setInputCol("words")
        .setOutputCol("vector")
        .setVectorSize(50)
        .setMinCount(1000)
        .setMaxIter(1);

    Comparison done =
        Comparison.builder()
            .data(sentences)
            .estimator(words)
            .option("modes", "sync")
            .option("seeds", "1")
            .budget(Duration.ofMinutes(10))
            .run(SparkSessions.local());

    WholeFits fits = done.file().fits();
    assertThat(fits.smaller().get(0).share()).isLessThan(0.1);
    assertThat(fits.fitShare()).isEqualTo(1);
  }

  /** Returns the lines of a plan that name the solver. */
  private static List<String> solver(List<Decision> plan) {
    return plan.stream()
        .filter(
            line ->
                Set.of("Solver", "Mode", "Replicas", "Optimizer", "Warm start", "Penalty")
                    .contains(line.topic()))
        .map(line -> line.topic() + ": " + line.value().replaceFirst("\\d pass(es)? of ", ""))
        .toList();
  }

  private static void assertEachModePlansWhatWasTimed(Comparison done) {
    assertThat(done.failures()).isEmpty();
    assertThat(done.file().runs())
        .extracting(RunsFile.Run::mode)
        .contains("sync", "async", "gossip");
    for (RunsFile.Run run : done.file().runs()) {
      if (run.recipe() != null) {
        try (Fitting<?> fitting = ((Trainable<?>) done.estimator(run.recipe())).open(rows())) {
          assertThat(solver(fitting.solver().get().plan().get()))
              .as(run.recipe().estimator())
              .isNotEmpty()
              .isEqualTo(solver(run.plan()));
        }
      }
    }
  }

  @ParameterizedTest
  @MethodSource("estimators")
  @Sampled(4)
  void eachAdvisedEstimatorHasThePlanThatWasTimed(Estimator<?> estimator) {
    Dataset<Row> rows = rows();
    Comparison done = Comparison.run(rows, estimator, List.of("--seeds=1", "--no-control"));

    assertThat(done.failures()).isEmpty();
    assertThat(done.bestParams()).containsOnlyKeys("mode");
    assertThat(rows.storageLevel().isValid()).isFalse();
    assertThat(done.ranking().count()).isEqualTo(6);
    for (WholeFits.Candidate candidate : done.file().fits().candidates()) {
      RunsFile.Run run = done.file().runs().get(candidate.run());
      assertThat(((Trainable<?>) done.estimator(run.recipe())).open(rows).explain())
          .isEqualTo(Decision.text(run.plan()));
      assertThat(candidate.timings()).extracting(WholeFits.Timing::share).containsExactly(0.8, 1.0);
      assertThat(candidate.quality().value()).isBetween(0.01, 2.0);
    }
  }

  @Test
  @Tag("extended")
  void aModelOnIdsIsRankedByItsHeldOutLoss() {
    Dataset<Row> log =
        SparkSessions.local()
            .range(0, 4000, 1, 2)
            .selectExpr("pmod(hash(id), 9) AS ad", "string(id) AS event", "int(ad < 4) AS label");
    var estimator = new EmbeddingClassifier().setIdCols("ad", "event").setMaxIter(3);

    Comparison done = Comparison.run(log, estimator, List.of("--seeds=1", "--no-control"));

    assertThat(done.failures()).isEmpty();
    assertThat(done.toString()).contains("EmbeddingClassifier(idCols=[\"ad\",\"event\"]");
    assertThat(done.file().problem().intercept()).isTrue();
    // The best constant has 0.69.
    assertThat(done.file().fits().candidates())
        .hasSize(3)
        .allSatisfy(each -> assertThat(each.quality().value()).isLessThan(0.3));
  }

  @Test
  @Tag("extended")
  void onlyAsyncIsAdvisedIfTheOthersHaveRoomOnlyForASample() {
    Dataset<Row> log =
        SparkSessions.local()
            .range(0, 100_000, 1, 2)
            .selectExpr("pmod(hash(id), 9) AS ad", "id AS event", "int(ad < 4) AS label");
    var estimator =
        new EmbeddingClassifier()
            .setIdCols("ad", "event")
            .setMinCount(1)
            .setFactorSize(400)
            .setMaxIter(2);

    Comparison done = Comparison.run(log, estimator, List.of("--budget=40s", "--no-control"));

    assertThat(done.failures()).containsOnlyKeys("sync", "gossip");
    assertThat(done.toString()).contains("Use async", "mode sync keeps all 40,");
  }

  @Test
  void word2VecIsRankedByHeldOutPairs() {
    Dataset<Row> sentences =
        SparkSessions.local()
            .range(0, 2000, 1, 2)
            .selectExpr(
                "transform(sequence(1, 8), k -> concat(pmod(hash(id, k), 10), id % 10)) AS words");
    var mllib =
        new org.apache.spark.ml.feature.Word2Vec()
            .setInputCol("words")
            .setVectorSize(12)
            .setMaxIter(3);

    Comparison done = Comparison.run(sentences, mllib, List.of("--seeds=1", "--no-control"));

    assertThat(done.failures()).isEmpty();
    assertThat(done.ranking().count()).isEqualTo(6);
    assertThat(done.bestEstimator()).isInstanceOf(dev.triptych.ml.feature.Word2Vec.class);
    // The best constant has 0.45, and knowing the topics gives 0.16.
    assertThat(done.file().fits().candidates())
        .hasSize(3)
        .allSatisfy(each -> assertThat(each.quality().value()).isBetween(0.13, 0.3));
  }

  static Stream<Estimator<?>> families() {
    List<Estimator<?>> all = estimators().toList();
    return Stream.of(3, 5, 7, 8).map(all::get);
  }

  @ParameterizedTest
  @MethodSource("families")
  @Sampled({2, 4})
  void fixedEpochsRecommendTheSolverThatTheyTimed(Estimator<?> estimator) {
    assertEachModePlansWhatWasTimed(of(estimator).epochs(3).run(SparkSessions.local()));
  }

  @ParameterizedTest
  @MethodSource("families")
  @Sampled({1, 3})
  void replicasRecommendTheSolverThatTheyTimed(Estimator<?> estimator) {
    Comparison done =
        Comparison.builder()
            .data(rows())
            .estimator(estimator)
            .option("model-replicas", "2")
            .epochs(3)
            .run(SparkSessions.local());

    assertEachModePlansWhatWasTimed(done);
    assertThat(done.file().runs())
        .filteredOn(run -> !run.mode().equals("sync"))
        .allMatch(run -> run.settings().containsKey(LocalSteps.CORES));
  }

  @Test
  void mllibsEstimatorKeepsItsWeightsAndPenalty() {
    var mllib =
        new org.apache.spark.ml.classification.LogisticRegression()
            .setWeightCol("w")
            .setRegParam(0.1);
    double[] history = mllib.fit(rows()).summary().objectiveHistory();

    Comparison done = of(mllib).modes(Mode.SYNC).epochs(20).run(SparkSessions.local());

    assertThat(done.file().runs().get(0).finalObjective())
        .isCloseTo(history[history.length - 1], within(1e-5));
    assertThat(done.bestEstimator())
        .isInstanceOfSatisfying(
            LogisticRegression.class,
            best ->
                assertThat(List.of(best.getMode(), best.getWeightCol(), best.getRegParam()))
                    .isEqualTo(List.of("sync", "w", 0.1)));
    assertThat(done.toString())
        .contains("LogisticRegression(regParam=0.1, weightCol=\"w\", mode=\"sync\"");
  }

  @Test
  void mllibsEstimatorIsABaseline() {
    ALS als = new ALS().setRank(2).setRegParam(0.05).setMaxIter(2).setNumBlocks(1);

    Comparison done =
        of(als).option("modes", "sync,mllib").option("seeds", "1").run(SparkSessions.local());

    assertThat(done.failures()).isEmpty();
    List<WholeFits.Candidate> fits = done.file().fits().candidates();
    assertThat(fits).extracting(WholeFits.Candidate::label).containsExactly("sync", "mllib");
    assertThat(fits.get(1).quality().value())
        .as("the same params give the same model")
        .isCloseTo(fits.get(0).quality().value(), within(1e-4));
    assertThat(done.bestParams()).containsEntry("mode", "sync");
  }

  @Test
  void modesThatCannotTrainAreListedAndTheRestIsRanked() {
    // The weights are too few for the servers.
    Comparison done =
        of(new ALS().setRank(2).setDeployment("auto").setNumServers(10_000))
            .epochs(1)
            .run(SparkSessions.local());
    Comparison plain =
        of(new ALS().setRank(2).setGossipAlgorithm("extra")).epochs(1).run(SparkSessions.local());

    assertThat(done.failures()).containsOnlyKeys("async");
    assertThat(done.toString()).contains("async could not train: ", "10000 shards");
    assertThat(plain.failures()).containsOnlyKeys("sync", "async");
    assertThat(plain.toString())
        .contains("sync could not train: the gossip algorithm trains another model");
    assertThat(plain.bestParams()).containsEntry("mode", "gossip");
    assertThat(done.file().command()).as("no command can repeat it").isNull();
  }

  @Test
  void whatCannotBeComparedIsRefusedInOneLine() {
    assertThatThrownBy(
            () ->
                of(new org.apache.spark.ml.classification.NaiveBayes()).run(SparkSessions.local()))
        .hasMessageStartingWith("estimator: expected one of Triptych's");
    assertThatThrownBy(() -> of(new ALS()).option("lambda", "1").run(SparkSessions.local()))
        .hasMessageStartingWith("--lambda: not supported with an estimator");
    assertThatThrownBy(() -> of(new LinearRegression().setLoss("huber")).run(SparkSessions.local()))
        .hasMessageContainingAll(
            "no mode can be compared",
            "sync: it leaves the fit to MLlib (",
            "mode sync, not gossip");
  }
}
