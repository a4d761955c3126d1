package dev.triptych.core.family.ratings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RatingRows;
import dev.triptych.core.data.RatingSplit;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.WeightDecay;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ItemFactorsTest {
  private static final int USERS = 6;
  private static final int ITEMS = 12;
  private static final RatingLoss BIASED =
      RatingLoss.withBiases(1, 2, 0.1).withPenalty(new WeightDecay(0.1, 0.2), 3);

  private final Random random = new Random(3);

  /** Has repeated pairs, and ratings of 0 and below. */
  private ExampleBlock ratings(int count) {
    int[] triples = new int[3 * count];
    for (int k = 0; k < triples.length; k += 3) {
      triples[k] = random.nextInt(USERS);
      triples[k + 1] = random.nextInt(ITEMS);
      triples[k + 2] = Float.floatToIntBits(random.nextInt(-1, 4));
    }
    return RatingRows.of(0, USERS, ITEMS, List.of(triples));
  }

  private double[] weights(Model model) {
    return random.doubles(model.numParameters(), -1, 1).toArray();
  }

  /** The loss is a minimum, so this also shows that the solver finds it. */
  @ParameterizedTest
  @CsvSource({"false, 2", "false, 8", "false, 11", "true, 2", "true, 8", "true, 11"})
  void theGradientIsTheSlopeOfTheLoss(boolean isImplicit, int rank) {
    ItemFactors model =
        new ItemFactors(isImplicit ? RatingLoss.ofMllib(true, 2, 0.1) : BIASED, ITEMS, rank, 10);
    ExampleBlock block = ratings(60);
    double[] weights = weights(model);
    double[] gradient = new double[weights.length];

    model.addLossGradient(block, weights, 3, gradient);

    for (int j = 0; j < weights.length; j++) {
      double[] moved = weights.clone();
      moved[j] += 1e-5;
      double above = model.lossSum(block, moved);
      moved[j] -= 2e-5;
      assertThat(gradient[j])
          .isCloseTo(3 * (above - model.lossSum(block, moved)) / 2e-5, within(1e-7));
    }
  }

  @Test
  void theGradientAtAHighRankIsThatOfItsUsedFactors() {
    RatingLoss loss = RatingLoss.ofMllib(true, 2, 0.1);
    ItemFactors low = new ItemFactors(loss, ITEMS, 2, 10);
    ExampleBlock block = ratings(60);
    double[] weights = weights(low);
    double[] expected = new double[weights.length];
    low.addLossGradient(block, weights, 3, expected);
    double[] gradient = new double[40 * ITEMS];

    new ItemFactors(loss, ITEMS, 40, 10).addLossGradient(block, padded(weights), 3, gradient);

    assertThat(gradient).containsExactly(padded(expected), within(0.02));
  }

  /** Makes two factors the last of 40. */
  private static double[] padded(double[] factors) {
    return IntStream.range(0, 40 * ITEMS)
        .mapToDouble(j -> j % 40 < 38 ? 0 : factors[j / 40 * 2 + j % 2])
        .toArray();
  }

  @ParameterizedTest
  @CsvSource({"0.1", "20"})
  void aHighRankOfImplicitFeedbackGetsTheExactFactors(double alpha) {
    ItemFactors model = new ItemFactors(RatingLoss.ofMllib(true, alpha, 0.1), ITEMS, 40, 1);
    ExampleBlock block = ratings(60);
    double[] weights = weights(model);
    RatingSolver solver = new RatingSolver(model.loss(), 40, weights).fork();
    float[] users = solver.solveAll(block);
    RatingSolver exact = new RatingSolver(model.loss(), 40, weights, solver.gram, false);
    assertThat(users).containsExactly(exact.solveAll(block), within(0.02f));
    assertThat(solver.sums()[RatingSolver.LOSS])
        .isCloseTo(
            exact.sums()[RatingSolver.LOSS],
            within(1e-3 * exact.sums()[RatingSolver.LOSS_AT_ZERO]));
    assertThat(model.loss().isSolvedIteratively(40)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"false, 5", "true, 5", "true, 40"})
  void aSetupInRepeatedStepsGivesTheSameSolver(boolean isImplicit, int rank) {
    RatingLoss loss = isImplicit ? RatingLoss.ofMllib(true, 20, 0.1) : BIASED;
    int numItems = 1003;
    double[] doubles = new double[numItems * loss.width(rank)];
    float[] floats = new float[doubles.length];
    for (int j = 0; j < floats.length; j++) {
      floats[j] = random.nextFloat(-1, 1);
      doubles[j] = floats[j];
    }
    int[] triples =
        IntStream.range(0, numItems)
            .flatMap(item -> IntStream.of(item % USERS, item, Float.floatToIntBits(2)))
            .toArray();
    ExampleBlock block = RatingRows.of(0, USERS, numItems, List.of(triples));
    RatingSolverSetup setup = new RatingSolverSetup(loss, rank, floats);

    for (List<Runnable> stage : setup.stages()) {
      stage.get(stage.size() - 1).run();
      stage.forEach(Runnable::run);
    }

    assertThat(setup.stages().get(0)).hasSizeGreaterThan(2);
    assertThat(setup.newSolver().solveAll(block))
        .containsExactly(new RatingSolver(loss, rank, doubles).solveAll(block), within(1e-5f));
  }

  @Test
  void implicitFeedbackCountsEveryItemAndRepeatedRatingsTwice() {
    int three = Float.floatToIntBits(3);
    ExampleBlock block = RatingRows.of(0, 1, 2, List.of(new int[] {0, 0, three, 0, 0, three}));
    RatingLoss loss = RatingLoss.ofMllib(true, 2, 0.5);

    double[] user = new RatingSolver(loss, 1, new double[] {1, 4}).solve(block, 0);

    // MLlib's equation: (Σ q² + Σ α r q² + λ n) p = Σ (1 + α r) q.
    assertThat(user[0]).isCloseTo(2 * 7 / (17 + 2 * 6 + 2 * 0.5), within(1e-14));
    assertThatThrownBy(() -> new ItemFactors(loss, 2, 1, 2).withNumFeatures(1))
        .hasMessageContaining("all 2 items");
  }

  @Test
  void aHeldOutRatingIsPredictedFromTheOtherRatingsOfItsUser() {
    ItemFactors model = new ItemFactors(BIASED, ITEMS, 1, 10);
    double[] weights = weights(model);
    ExampleBlock all = ratings(100);
    RatingSplit split = RatingSplit.of(0.3, USERS, 1);
    ExampleBlock training = split.training(all);
    ExampleBlock heldOut = split.heldOut(all);
    ExampleBlock joined = RatingRows.withContext(training, heldOut);

    double[] user = new RatingSolver(BIASED, 1, weights).solve(training, USERS - 1);

    assertThat(training.numStored() + heldOut.numStored()).isEqualTo(100);
    int last = heldOut.rowLength(USERS - 1) - 1;
    int at = 2 * heldOut.columnAt(USERS - 1, last);
    int row = joined.numRows() - 1;
    assertThat(joined.label(row)).isEqualTo(heldOut.valueAt(USERS - 1, last));
    assertThat(model.scores(joined, weights)[row])
        .isCloseTo(1 + 2 * (user[0] * weights[at] + user[1] + weights[at + 1]), within(1e-12))
        .isEqualTo(model.score(joined, row, weights));
  }

  @Test
  void principalFactorsKeepTheLossUntilARealFactorIsDropped() {
    ItemFactors model = new ItemFactors(BIASED, ITEMS, 3, 10);
    double[] weights = weights(model);
    for (int at = 0; at < weights.length; at += 4) {
      weights[at] = weights[at + 1] - 2 * weights[at + 2];
    }
    ExampleBlock block = ratings(60);
    double loss = model.lossSum(block, weights);

    PrincipalFactors factors = new PrincipalFactors(model, weights);

    assertThat(model.lossSum(block, factors.keeping(2))).isCloseTo(loss, within(1e-10));
    assertThat(model.lossSum(block, factors.keeping(1))).isNotCloseTo(loss, within(1e-3));
  }
}
