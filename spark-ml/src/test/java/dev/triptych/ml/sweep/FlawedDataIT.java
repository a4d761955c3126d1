package dev.triptych.ml.sweep;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.ml.sweep.Problem.Example;
import dev.triptych.ml.sweep.Problem.Flaw;
import dev.triptych.testing.Sampled;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Default fits on data with one flaw each, judged on clean rows. */
@Tag("slow")
class FlawedDataIT {
  private static Problem problem(
      Subject subject, int numRows, int numLevels, double interactions, Flaw flaw) {
    return new Problem(
        1, subject, numRows, numLevels, 6, false, false, 0, interactions, 0, 0.5, flaw);
  }

  @ParameterizedTest
  @CsvSource({
    "NETWORK, 0, ONE_HUGE_VALUE, sync",
    "NETWORK, 0, CODE_FOR_MISSING, async",
    "FM_CLASSIFIER, 0, ONE_HUGE_VALUE, gossip",
    "FM_REGRESSOR, 0, ONE_HUGE_VALUE, sync",
    "ALS, 100, ONE_HUGE_VALUE, sync",
    "ALS, 100, ONE_HUGE_VALUE, gossip",
    "ALS, 100, ONE_HUGE_VALUE, async",
    "NETWORK, 0, CODE_FOR_MISSING, sync",
    "FM_REGRESSOR, 0, ONE_HUGE_VALUE, async"
  })
  @Sampled({2, 4, 6})
  void outliersHardlyChangeTheModel(Subject subject, int numLevels, Flaw flaw, String mode) {
    Trial spoiled = new Trial(problem(subject, 4000, numLevels, 1, flaw));
    Trial clean = new Trial(problem(subject, 4000, numLevels, 1, Flaw.NONE));

    assertThat(spoiled.loss(mode)).isLessThan(1.1 * clean.loss(mode));
    assertThat(spoiled.plan()).contains("Outliers:");
    assertThat(clean.plan()).doesNotContain("Outliers:");
  }

  /** One split favors an overfitted machine, or a rating lies just beyond the fence. */
  @ParameterizedTest
  @ValueSource(longs = {6132, 6403})
  void aTinyTableIsFittedNearlyAsWellAsByALinearModel(long seed) {
    Trial trial = new Trial(Problem.draw(seed));

    assertThat(trial.loss("sync")).isLessThan(1.15 * trial.simpleLoss());
  }

  @Test
  void tripledRowsAreNotMemorized() {
    Trial trial = new Trial(problem(Subject.FM_REGRESSOR, 2000, 200, 0, Flaw.TRIPLED));

    assertThat(trial.loss("sync")).isLessThan(1.1 * trial.simpleLoss());
    assertThat(trial.plan()).contains("with all their copies");
  }

  @ParameterizedTest
  @ValueSource(longs = {1013, 1072})
  void copiesAreFoundAmongRowsThatCanAlsoBeEqualByChance(long seed) {
    assertThat(new Trial(Problem.draw(seed)).plan()).contains("with all their copies");
  }

  @ParameterizedTest
  @CsvSource({"0, sync", "0, gossip", "1, async"})
  void ratingsWithLittleNoiseGetAWeakPenalty(double interactions, String mode) {
    double noise = 0.2;
    Trial trial =
        new Trial(
            new Problem(
                1, Subject.ALS, 4000, 60, 0, false, false, 0, interactions, 0, noise, Flaw.NONE));

    assertThat(trial.loss(mode)).isLessThan((1.1 + interactions / 2) * noise * noise);
    assertThat(trial.plan()).contains("cross-validated on a sample");
  }

  @ParameterizedTest
  @ValueSource(longs = {3089, 3092})
  void luckOnTenValidationRowsDoesNotBeatTheLinearModel(long seed) {
    Trial trial = new Trial(Problem.draw(seed));

    assertThat(trial.loss("sync")).isLessThan(1.1 * trial.simpleLoss());
  }

  @ParameterizedTest
  @ValueSource(ints = {20, 24, 28})
  void fourOrFiveValidationRowsCanShowThatNoLineFits(int numRows) {
    Random random = new Random(1);
    List<Example> rows = new ArrayList<>();
    for (int row = 0; row < numRows + 100; row++) {
      int a = row % 2;
      int b = row / 2 % 2;
      double x = 2 * a - 1 + random.nextGaussian() / 5;
      double y = 2 * b - 1 + random.nextGaussian() / 5;
      rows.add(new Example(Vectors.dense(x, y), a ^ b));
    }
    List<Example> training = rows.subList(0, numRows);
    Problem.Data data = new Problem.Data(training, training, rows.subList(numRows, rows.size()));

    assertThat(new Trial(Subject.NETWORK, data).loss("sync")).isLessThan(0.2);
  }

  @Test
  void aRatingAtTwiceTheFenceIsHarmless() {
    Trial trial = new Trial(Problem.draw(3071));

    assertThat(trial.loss("sync")).isLessThan(1.1 * trial.simpleLoss());
  }

  @Test
  void aFewValidationRatingsDoNotReduceTheModelToAConstant() {
    Trial trial = new Trial(Problem.draw(2127));

    assertThat(trial.loss("gossip")).isLessThan(1.1 * trial.simpleLoss());
  }

  @Test
  void oversampledPositivesAreNotMemorized() {
    Problem.Data data =
        new Problem(1, Subject.NETWORK, 2000, 0, 20, false, false, 0, 0, -4, 0, Flaw.NONE)
            .generate();

    Trial trial =
        new Trial(
            Subject.NETWORK,
            new Problem.Data(data.clean(), oversampled(data.clean()), oversampled(data.test())));

    assertThat(trial.loss("sync")).isLessThan(Math.log(2));
  }

  private static List<Example> oversampled(List<Example> rows) {
    return rows.stream()
        .flatMap(row -> Stream.generate(() -> row).limit(row.label() > 0 ? 20 : 1))
        .toList();
  }

  @ParameterizedTest
  @CsvSource({"NETWORK, 950, sync", "NETWORK, 60, async", "FM_REGRESSOR, 250, gossip"})
  void aSmallTableIsNotMemorized(Subject subject, int numRows, String mode) {
    Trial trial =
        new Trial(new Problem(1, subject, numRows, 0, 20, false, false, 0, 0, 0, 1, Flaw.NONE));

    assertThat(trial.loss(mode)).isLessThan(1.1 * trial.simpleLoss());
  }

  @Test
  void additiveLabelsAreFittedAsByLeastSquares() {
    Trial trial =
        new Trial(
            new Problem(
                1, Subject.FM_REGRESSOR, 8000, 50, 0, true, true, 0, 0, 0, 0.005, Flaw.NONE));

    assertThat(trial.loss("sync")).isLessThan(1.1 * trial.simpleLoss());
  }

  /** Only the interactions can beat the linear model. */
  @Test
  void theInteractionsOfARareClassAreLearned() {
    Trial trial =
        new Trial(
            new Problem(
                1, Subject.FM_CLASSIFIER, 20_000, 0, 6, false, false, 0, 1.5, -9, 0, Flaw.NONE));

    assertThat(trial.loss("sync")).isLessThan(0.8 * trial.simpleLoss());
  }

  /** Holding out all rows of a combination would leave it untrained. */
  @ParameterizedTest
  @CsvSource({"FM_CLASSIFIER, 0.5", "FM_REGRESSOR, 0"})
  void rowsThatAreEqualByChanceAreSplitOneByOne(Subject subject, double noise) {
    Problem problem = new Problem(1, subject, 2000, 3, 0, false, false, 0, 1, 0, noise, Flaw.NONE);

    assertThat(new Trial(problem).plan()).contains("held-out rows, stratified");
  }

  /** The held-out copies of a dozen positives favor a constant by chance. */
  @ParameterizedTest
  @ValueSource(longs = {1, 6})
  void oversampledPositivesDoNotTurnTheModelIntoAConstant(long seed) {
    Random random = new Random(seed);
    List<Example> rows = new ArrayList<>();
    for (int row = 0; row < 2000; row++) {
      double[] x = DoubleStream.generate(random::nextGaussian).limit(10).toArray();
      boolean isPositive = random.nextDouble() < 1 / (1 + Math.exp(3.3 - 0.7 * x[0]));
      rows.addAll(
          Collections.nCopies(
              isPositive ? 20 : 1, new Example(Vectors.dense(x), isPositive ? 1 : 0)));
    }

    var score =
        Subject.scores(Subject.NETWORK.estimator("sync", 10).fit(Subject.NETWORK.table(rows)));

    Vector high = Vectors.sparse(10, new int[] {0}, new double[] {1});
    assertThat(score.applyAsDouble(high) - score.applyAsDouble(Vectors.zeros(10)))
        .isBetween(0.2, 1.1);
  }
}
