package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.ml.classification.LinearSVC;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.regression.FMRegressor;
import dev.triptych.ml.regression.GeneralizedLinearRegression;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.ml.classification.LinearSVCModel;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionModel;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A learner's model beside a fit of all its batches. */
@Tag("slow")
class IncrementalQualityIT {
  @TempDir Path folder;

  @BeforeAll
  static void startSpark() {
    SparkSessions.local();
  }

  private static double rmse(Transformer model, Dataset<Row> rows) {
    return new RegressionEvaluator().evaluate(model.transform(rows));
  }

  /** The quadratic is exact for least squares, however correlated the features are. */
  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  @Sampled({1, 3})
  void ridgeRegressionEqualsMllibsFitOfAllRows(String mode) {
    Dataset<Row> all = Frames.walks(600, 8, 1);
    LinearRegressionModel expected =
        new org.apache.spark.ml.regression.LinearRegression()
            .setRegParam(0.3)
            .setWeightCol("weight")
            .fit(all);

    LinearRegressionModel model =
        Batches.learn(
            new LinearRegression()
                .setMode(mode)
                .setRegParam(0.3)
                .setWeightCol("weight")
                .setTol(1e-12),
            folder,
            Batches.split(all, 200));

    assertThat(model.coefficients().toArray())
        .containsExactly(expected.coefficients().toArray(), within(1e-5));
    assertThat(model.intercept()).isCloseTo(expected.intercept(), within(1e-5));
  }

  @Test
  void theLassoHasTheZerosOfAFitOfAllRows() {
    Dataset<Row> all = Frames.walks(600, 8, 2);
    double[] expected =
        new org.apache.spark.ml.regression.LinearRegression()
            .setRegParam(0.2)
            .setElasticNetParam(1)
            .setTol(1e-14)
            .setMaxIter(1000)
            .fit(all)
            .coefficients()
            .toArray();

    double[] learned =
        Batches.learn(
                new LinearRegression()
                    .setRegParam(0.2)
                    .setElasticNetParam(1)
                    .setTol(1e-14)
                    .setMaxIter(1000),
                folder,
                Batches.split(all, 100))
            .coefficients()
            .toArray();

    assertThat(expected).contains(0.0);
    assertThat(learned).containsExactly(expected, within(1e-4));
    assertThat(Arrays.stream(learned).map(Math::signum))
        .containsExactlyElementsOf(Arrays.stream(expected).map(Math::signum).boxed().toList());
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  @Sampled({1, 2})
  void aWideModelPredictsLikeAFitOfAllRows(String mode) {
    Dataset<Row> all = Batches.clicks(8000, 1 << 20, 400, 1, 1);
    Dataset<Row> test = Batches.clicks(4000, 1 << 20, 400, 1, 2);
    LogisticRegression estimator =
        new LogisticRegression().setRegParam(2e-4).setStandardization(false);
    double expected = Clicks.logLoss(estimator.fit(all), test);

    // Without refinement, the mode's own gradients must include the earlier batches.
    LogisticRegressionModel model =
        Batches.learn(
            estimator.setMode(mode).setRefinement(false), folder, Batches.split(all, 2000));

    assertThat(Clicks.logLoss(model, test)).isCloseTo(expected, withinPercentage(0.5));
  }

  @Test
  void withoutRegParamThePenaltyIsEstimated() {
    Dataset<Row> all = Batches.clicks(6000, 1 << 20, 2000, 1, 1);
    Dataset<Row> test = Batches.clicks(4000, 1 << 20, 2000, 1, 2);
    double best =
        DoubleStream.of(1e-4, 3e-4, 1e-3)
            .map(
                l2 ->
                    Clicks.logLoss(
                        new LogisticRegression().setRegParam(l2).setStandardization(false).fit(all),
                        test))
            .min()
            .orElseThrow();

    LogisticRegressionModel model =
        Batches.learn(new LogisticRegression(), folder, Batches.split(all, 1000));

    assertThat(Clicks.logLoss(model, test)).isCloseTo(best, withinPercentage(0.5));
  }

  @Test
  void aTinyFirstBatchOfOneClassDoesNoLastingHarm() {
    Dataset<Row> all = Frames.halves(1200, 1);
    Dataset<Row> test = Frames.halves(2000, 2);
    List<Dataset<Row>> batches =
        ListUtils.union(List.of(all.where("label = 1").limit(1)), Batches.split(all, 300));

    LogisticRegressionModel model =
        Batches.learn(new LogisticRegression().setNumWorkers(2), folder, batches);

    assertThat(Clicks.logLoss(model, test))
        .isCloseTo(Clicks.logLoss(new LogisticRegression().fit(all), test), withinPercentage(0.5));
  }

  @Test
  void softmaxPredictsLikeAFitOfAllRows() {
    Dataset<Row> all = Frames.classes(1500, 4, 1);
    Dataset<Row> test = Frames.classes(2000, 4, 2);

    LogisticRegressionModel model =
        Batches.learn(new LogisticRegression(), folder, Batches.split(all, 300));

    assertThat(Clicks.logLoss(model, test))
        .isCloseTo(Clicks.logLoss(new LogisticRegression().fit(all), test), withinPercentage(0.5));
  }

  @Test
  void aSupportVectorMachineHasTheWeightsOfAFitOfAllRows() {
    Dataset<Row> all = Frames.halves(3000, 1);
    LinearSVC estimator = new LinearSVC().setRegParam(0.01);

    LinearSVCModel model = Batches.learn(estimator, folder, Batches.split(all, 750));

    assertThat(model.coefficients().toArray())
        .containsExactly(estimator.fit(all).coefficients().toArray(), within(0.05));
  }

  @Test
  void poissonRatesWithOffsetsMatchMllib() {
    Dataset<Row> all =
        Frames.numbers(2000, 1, 1)
            .selectExpr(
                "round(weight * exp(5 + label / 20)) AS label", "log(weight) AS o", "features");
    GeneralizedLinearRegression estimator =
        new GeneralizedLinearRegression().setFamily("poisson").setOffsetCol("o");
    GeneralizedLinearRegressionModel expected = estimator.fit(all);

    GeneralizedLinearRegressionModel model =
        Batches.learn(estimator, folder, Batches.split(all, 500));

    assertThat(model.coefficients().toArray())
        .containsExactly(expected.coefficients().toArray(), within(2e-3));
    assertThat(rmse(model, all)).isCloseTo(rmse(expected, all), withinPercentage(0.5));
  }

  @Test
  void aHalfLifeFollowsDrift() {
    IncrementalLearner<LogisticRegressionModel> fading =
        new LogisticRegression().setRegParam(0.001).incremental(folder + "/a").setHalfLife(0.5);
    IncrementalLearner<LogisticRegressionModel> steady =
        new LogisticRegression().setRegParam(0.001).incremental(folder + "/b");
    for (int id = 0; id < 4; id++) {
      Dataset<Row> batch = Batches.clicks(2000, 1000, 20, id < 2 ? 1 : -1, id);
      fading.update(batch, id);
      steady.update(batch, id);
      fading = IncrementalLearner.load(folder + "/a");
    }

    Dataset<Row> test = Batches.clicks(2000, 1000, 20, -1, 9);
    assertThat(Clicks.logLoss(steady.model(), test)).isCloseTo(Math.log(2), within(0.03));
    assertThat(Clicks.logLoss(fading.model(), test)).isLessThan(0.58);
  }

  @Test
  void withoutAPenaltyTheLearnerForgetsOnlyAfterTheWeightsHaveDrifted() {
    IncrementalLearner<LogisticRegressionModel> learner =
        new LogisticRegression().incremental(folder.toString());
    for (int id = 0; id < 6; id++) {
      learner.update(Batches.clicks(2000, 1000, 20, id < 3 ? 1 : -1, id), id);
      if (id <= 3) {
        assertThat(learner.explain())
            .containsPattern(id < 3 ? "Drift: +none" : "Drift: +standard deviation");
      }
    }

    assertThat(Clicks.logLoss(learner.model(), Batches.clicks(2000, 1000, 20, -1, 9)))
        .isLessThan(0.62); // A fit of all batches has log 2.
  }

  @Test
  void theLinearWeightsOfAFactorizationMachineFollowDriftToo() {
    IncrementalLearner<FMClassificationModel> learner =
        new FMClassifier().setFactorSize(2).setSeed(1).incremental(folder.toString());
    for (int id = 0; id < 5; id++) {
      learner.update(Batches.clicks(2000, 1000, 20, id < 2 ? 1 : -1, id), id);
      if (id <= 2) {
        assertThat(learner.explain())
            .containsPattern(id < 2 ? "Drift: +none" : "Drift: +standard deviation");
      }
    }

    assertThat(Clicks.logLoss(learner.model(), Batches.clicks(2000, 1000, 20, -1, 9)))
        .isLessThan(0.63);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  @Sampled(3)
  void aFactorizationMachineLearnsInteractions(String mode) {
    Clicks.Taste taste = (user, item) -> 3 * Math.sin(user) * Math.cos(item);
    Dataset<Row> test = Clicks.of(3000, 40, 2, taste);
    Dataset<Row> all = Clicks.of(8000, 40, 1, taste);
    FMClassifier estimator = new FMClassifier().setMode(mode).setSeed(1);

    FMClassificationModel model = Batches.learn(estimator, folder, Batches.split(all, 2000));

    assertThat(Clicks.logLoss(model, test)).isLessThan(0.53);
  }

  @Test
  void aFactorizationMachineLearnsAProductOfUncenteredColumns() {
    Random random = new Random(1);
    Dataset<Row> all =
        Batches.of(
            IntStream.range(0, 1200)
                .mapToObj(i -> new double[] {random.nextGaussian(), random.nextGaussian()})
                .map(
                    z ->
                        RowFactory.create(
                            500 + 100 * z[0] * z[1] + 10 * random.nextGaussian(),
                            Vectors.dense(2000 + z[0], 0.01 * z[1])))
                .toList());

    assertThat(
            rmse(Batches.learn(new FMRegressor().setSeed(1), folder, Batches.split(all, 300)), all))
        .isLessThan(11);
  }

  /** Batch b has the users below 40 (b + 1), and half as many items. */
  private static Dataset<Row> ratings(int numRows, int batch, long seed) {
    Random random = new Random(seed);
    List<Row> rows = new ArrayList<>();
    for (int i = 0; i < numRows; i++) {
      int user = random.nextInt(40 * (batch + 1));
      int item = random.nextInt(20 * (batch + 1));
      double rating =
          3
              + 2 * Math.sin(user) * Math.cos(item)
              + 0.5 * Math.sin(3 * item)
              + 0.3 * random.nextGaussian();
      rows.add(RowFactory.create(user - 50, item * 1_000_000, rating));
    }
    return SparkSessions.local()
        .createDataFrame(rows, StructType.fromDDL("user int, item int, label double"))
        .coalesce(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  @Sampled(1)
  void alsLearnsNewUsersAndItems(String mode) {
    List<Dataset<Row>> batches = IntStream.range(0, 3).mapToObj(b -> ratings(2500, b, b)).toList();

    ALSModel model =
        Batches.learn(new ALS().setMode(mode).setRatingCol("label").setSeed(1), folder, batches);

    Dataset<Row> newcomers = ratings(4000, 2, 9).where("user >= 30 OR item >= 40000000");
    assertThat(rmse(model, newcomers)).isLessThan(0.43);
  }
}
