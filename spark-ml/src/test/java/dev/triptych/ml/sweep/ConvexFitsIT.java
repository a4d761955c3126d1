package dev.triptych.ml.sweep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.training.TracePoint;
import dev.triptych.ml.RunSummary;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.regression.GeneralizedLinearRegression;
import dev.triptych.ml.sweep.Problem.Example;
import dev.triptych.ml.sweep.Problem.Flaw;
import dev.triptych.testing.SparkSessions;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.ml.feature.FeatureHasher;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Default fits of convex models reach their minimum on hard data. */
@Tag("slow")
class ConvexFitsIT {
  private static final int NUM_CODES = 4200;

  @ParameterizedTest
  @CsvSource({"sync, 60, 1200, 1e-5", "gossip, 60, 1200, 1e-5", "sync, 520, 2000, 1e-3"})
  void aSupportVectorMachineFindsTheMarginOfSeparableClasses(
      String mode, int numFeatures, int numRows, double penalty) {
    Random random = new Random(1);
    Vector normal = gaussian(random, numFeatures);
    List<Example> rows =
        Stream.generate(() -> gaussian(random, numFeatures))
            .limit(numRows)
            .map(x -> new Example(x, x.dot(normal) > 0 ? 1 : 0))
            .toList();

    assertThat(new ConvexTrial(ConvexSubject.SVC, rows, penalty).gap(mode)).isLessThan(0.01);
  }

  private static Vector gaussian(Random random, int size) {
    return Vectors.dense(
        IntStream.range(0, size).mapToDouble(j -> random.nextGaussian()).toArray());
  }

  @Test
  void aSupportVectorMachineUsesTheDifferenceOfAlmostEqualColumns() {
    Random random = new Random(1);
    List<Example> rows = Stream.generate(() -> balances(random)).limit(1000).toList();

    assertThat(new ConvexTrial(ConvexSubject.SVC, rows, 0).gap("sync")).isLessThan(0.01);
  }

  private static Example balances(Random random) {
    double before = Math.exp(11 + random.nextGaussian());
    double change = random.nextGaussian();
    return new Example(
        Vectors.dense(before, before + change, random.nextGaussian()),
        change + random.nextGaussian() > 0 ? 1 : 0);
  }

  @ParameterizedTest
  @CsvSource({"16, gossip", "41, async", "1181, async"}) // Mini-batches diverge on the last.
  void gammaAndTweedieModelsReachTheirMinimumWithoutSyncMode(long seed, String mode) {
    assertThat(ConvexTrial.draw(seed).gap(mode)).isLessThan(1e-4);
  }

  @Test
  void aRefinedFitMakesNoMorePassesThanASynchronousOne() {
    Problem clicks =
        new Problem(1, Subject.FM_CLASSIFIER, 6000, 1500, 0, false, false, 0, 0, -1, 1, Flaw.NONE);
    Dataset<Row> rows = Subject.FM_CLASSIFIER.table(clicks.training());
    LogisticRegression estimator = new LogisticRegression().setRegParam(0.01);

    TracePoint sync = RunSummary.of(estimator.fit(rows).summary()).run().last();
    TracePoint gossip = RunSummary.of(estimator.setMode("gossip").fit(rows).summary()).run().last();

    assertThat(gossip.epochs()).isLessThanOrEqualTo(sync.epochs());
    assertThat(gossip.objective()).isCloseTo(sync.objective(), withinPercentage(1e-3));
  }

  /** Each code's best mean is that of its two rows, whatever the family and link. */
  @ParameterizedTest
  @CsvSource({
    "gamma, log, async",
    "gamma, inverse, sync",
    "gamma, identity, sync",
    "tweedie, , sync",
    "binomial, probit, sync"
  })
  void aGeneralizedModelHasNoLimitOnItsFeatures(String family, String link, String mode) {
    GeneralizedLinearRegression estimator =
        new GeneralizedLinearRegression().setFamily(family).setMode(mode);
    if (link == null) {
      estimator.setVariancePower(1.5);
    } else {
      estimator.setLink(link);
    }

    GeneralizedLinearRegressionModel model = estimator.fit(codes());

    for (int code = 0; code < NUM_CODES; code++) {
      assertThat(model.predict(oneHot(code))).isCloseTo(mean(code), withinPercentage(2));
    }
  }

  @Test
  void trainersFindTheDirectSolversModelWithOffsetsAndAPenalty() {
    Dataset<Row> rows =
        Subject.FM_REGRESSOR
            .table(
                IntStream.range(0, 200)
                    .mapToObj(i -> new Example(Vectors.dense(i % 5, i % 3), 1 + i % 5 + i % 7))
                    .toList())
            .withColumn("offset", functions.sin("label"));
    for (double power : new double[] {1.5, 2}) {
      GeneralizedLinearRegression estimator =
          new GeneralizedLinearRegression()
              .setFamily("tweedie")
              .setVariancePower(power)
              .setLinkPower(0)
              .setOffsetCol("offset")
              .setRegParam(power == 2 ? 0.5 : 0);
      Vector direct = estimator.fit(rows).coefficients();

      assertThat(Vectors.sqdist(estimator.setMode("gossip").fit(rows).coefficients(), direct))
          .isLessThan(1e-9);
    }
  }

  @Test
  void aLinkWithADomainNeedsALineSearch() {
    GeneralizedLinearRegression inverse =
        new GeneralizedLinearRegression().setFamily("gamma").setMode("async");

    assertThatThrownBy(() -> inverse.fit(codes()))
        .hasMessageContaining("family gamma with link inverse needs mode sync");
  }

  private static Dataset<Row> codes() {
    return Subject.FM_REGRESSOR.table(
        IntStream.range(0, 2 * NUM_CODES)
            .mapToObj(i -> new Example(oneHot(i / 2), mean(i / 2) * (i % 2 == 0 ? 0.7 : 1.3)))
            .toList());
  }

  private static Vector oneHot(int code) {
    return Vectors.sparse(NUM_CODES, new int[] {code}, new double[] {1});
  }

  private static double mean(int code) {
    return 0.2 * Math.exp(Math.sin(code));
  }

  @Test
  void aSoftmaxOfManyOrderedClassesReachesItsMinimumInFewIterations() {
    Dataset<Row> rows =
        SparkSessions.local()
            .range(0, 3000, 1, 1)
            .selectExpr(
                "double(id % 48) AS label",
                "1960 + id % 48 + round(3 * randn(1)) AS year",
                "string(pmod(hash(id), 400)) AS word");
    Dataset<Row> hashed =
        new FeatureHasher()
            .setInputCols(new String[] {"year", "word"})
            .setNumFeatures(512)
            .setOutputCol("features")
            .transform(rows);
    LogisticRegression estimator =
        new LogisticRegression().setRegParam(0.001).setStandardization(false);

    double early =
        RunSummary.of(estimator.setMaxIter(30).fit(hashed).summary()).run().finalObjective();
    double minimum =
        RunSummary.of(estimator.setMaxIter(300).fit(hashed).summary()).run().finalObjective();

    assertThat(early).isCloseTo(minimum, withinPercentage(0.1));
  }
}
