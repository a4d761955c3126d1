package dev.triptych.core.family.ratings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RatingRows;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class NonnegativeFactorsPropertyTest {
  private static final int USERS = 8;
  private static final int ITEMS = 30;
  private static final double ALPHA = 2;
  private static final double[] PENALTIES = {0, 1e-9, 1e-3, 0.1};

  /** User u has about u²/2 + u ratings, with repeated pairs, and values of 0 and below. */
  private static ExampleBlock ratings(Random random) {
    int[] triples =
        IntStream.range(0, USERS)
            .flatMap(user -> IntStream.range(0, user * user / 2 + user).map(unused -> user))
            .flatMap(
                user ->
                    IntStream.of(
                        user, random.nextInt(ITEMS), Float.floatToIntBits(random.nextInt(-1, 6))))
            .toArray();
    return RatingRows.of(0, USERS, ITEMS, List.of(triples));
  }

  /** Returns the slope in a user's factors, from the definition of MLlib's objective. */
  private static double[] slope(
      RatingLoss loss, ExampleBlock block, int row, double[] items, double[] user) {
    double[] slope = new double[user.length];
    for (int item = 0; loss.isImplicit() && item < ITEMS; item++) {
      addError(slope, 1, 0, items, item, user);
    }
    for (int k = 0; k < block.rowLength(row); k++) {
      double rating = block.valueAt(row, k);
      int item = block.columnAt(row, k);
      if (loss.isImplicit()) {
        addError(slope, -1, 0, items, item, user);
        addError(slope, 1 + ALPHA * Math.abs(rating), rating > 0 ? 1 : 0, items, item, user);
      } else {
        addError(slope, 1, rating, items, item, user);
      }
      for (int f = 0; (rating > 0 || !loss.isImplicit()) && f < user.length; f++) {
        slope[f] += loss.decay().ofFactors() * user[f];
      }
    }
    return slope;
  }

  private static void addError(
      double[] slope, double confidence, double target, double[] items, int item, double[] user) {
    int at = item * user.length;
    double score = IntStream.range(0, user.length).mapToDouble(f -> user[f] * items[at + f]).sum();
    for (int f = 0; f < user.length; f++) {
      slope[f] += confidence * (score - target) * items[at + f];
    }
  }

  /** The problem is convex, so these conditions prove a minimum, also where it is not unique. */
  @Property(tries = 1000, seed = "1")
  void everySolutionMeetsTheKktConditions(
      @ForAll long seed,
      @ForAll @IntRange(min = 1, max = 40) int rank,
      @ForAll boolean isImplicit) {
    Random random = new Random(seed + rank);
    RatingLoss loss =
        RatingLoss.nonnegative(isImplicit, ALPHA, PENALTIES[random.nextInt(PENALTIES.length)], 1);
    // Signed as at MLlib's start, sparse, or highly correlated.
    int kind = random.nextInt(3);
    double[] items =
        random
            .doubles((long) ITEMS * rank, -1, 1)
            .map(value -> kind == 0 ? value : kind == 1 ? Math.max(0, value) : 1 + value / 20)
            .toArray();
    ExampleBlock block = ratings(random);
    RatingSolver solver = new RatingSolver(loss, rank, items);

    for (int row = USERS - 1; row >= 0; row--) {
      double[] user = solver.solve(block, row);

      double[] slope = slope(loss, block, row, items, user);
      for (int f = 0; f < rank; f++) {
        assertThat(user[f]).isNotNegative();
        assertThat(user[f] > 0 ? Math.abs(slope[f]) : -slope[f]).isLessThan(1e-5);
      }
    }
  }

  @Property(tries = 20, seed = "2")
  void theSumsOfTheSolverGiveTheLoss(@ForAll long seed, @ForAll boolean isImplicit) {
    Random random = new Random(seed);
    RatingLoss loss = RatingLoss.nonnegative(isImplicit, ALPHA, 0.1, 1);
    double[] items = random.doubles(ITEMS * 9).toArray();
    ExampleBlock block = ratings(random);
    RatingSolver solver = new RatingSolver(loss, 9, items);
    double ofItems = 0;
    for (int row = 0; row < USERS; row++) {
      for (int k = 0; k < block.rowLength(row); k++) {
        for (int f = 0; loss.isPenalized(block.valueAt(row, k)) && f < 9; f++) {
          ofItems += 0.1 / 2 * Math.pow(items[9 * block.columnAt(row, k) + f], 2);
        }
      }
    }

    assertThat(solver.solveAll(block)).hasSize(USERS * 9);

    assertThat(solver.sums()[RatingSolver.LOSS] + ofItems)
        .isCloseTo(new ItemFactors(loss, ITEMS, 9, 1).lossSum(block, items), within(1e-8));
  }

  @Property(tries = 6, seed = "3")
  void descentOnUnconstrainedWeightsEndsWhereNoFeasibleMoveLowersTheLoss(
      @ForAll long seed, @ForAll boolean isImplicit) {
    ItemFactors model =
        new ItemFactors(RatingLoss.nonnegative(isImplicit, ALPHA, 0.3, 1), ITEMS, 2, 10);
    ExampleBlock block = ratings(new Random(seed));
    double[] weights = new Random(seed).doubles(model.numParameters(), -1, 1).toArray();
    for (int step = 0; step < 5000; step++) {
      double[] change = new double[weights.length];
      model.addLossGradient(block, weights, -0.2, change);
      for (int j = 0; j < weights.length; j++) {
        weights[j] += change[j];
      }
    }

    double[] factors = model.projected(weights);
    double loss = model.lossSum(block, factors);
    assertThat(factors).contains(0);
    for (int j = 0; j < factors.length; j++) {
      for (double move : new double[] {-1e-4, 1e-4}) {
        double[] moved = factors.clone();
        moved[j] = Math.max(0, moved[j] + move);
        assertThat(model.lossSum(block, moved)).isGreaterThan(loss - 1e-7);
      }
    }
  }
}
