package dev.triptych.core.family.ratings;

import static java.util.Comparator.comparingDouble;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RatingRows;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Optimizer.Derivatives;
import dev.triptych.core.optimizer.Optimizer.Slice;
import java.util.List;
import java.util.Random;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ItemStepsTest {
  private static final int USERS = 192;
  private static final int ITEMS = 200;
  private static final int RATINGS = 6000;
  private static final int RANK = 6;
  private static final int BATCH = 4;
  private static final int PASSES = 10;

  /** Users mostly rate the items of one of four genres. A rating is a function of a normal draw. */
  private static ExampleBlock ratings(long seed, boolean isByUser, DoubleUnaryOperator rating) {
    Random random = new Random(seed);
    int[] triples = new int[3 * RATINGS];
    for (int k = 0; k < triples.length; k += 3) {
      int user = random.nextInt(USERS);
      int genre = random.nextInt(10) > 0 ? user % 4 : random.nextInt(4);
      int item = 4 * (int) (Math.pow(random.nextDouble(), 2) * ITEMS / 4) + genre;
      triples[k] = isByUser ? user : item;
      triples[k + 1] = isByUser ? item : user;
      double draw = Math.sin(user) * Math.cos(item) + 0.85 * random.nextGaussian();
      triples[k + 2] = Float.floatToIntBits((float) rating.applyAsDouble(draw));
    }
    return RatingRows.of(0, isByUser ? USERS : ITEMS, isByUser ? ITEMS : USERS, List.of(triples));
  }

  private static ItemFactors model(RatingLoss loss) {
    return new ItemFactors(loss, ITEMS, RANK, (double) RATINGS / USERS);
  }

  private static double[] trained(ItemFactors given, ExampleBlock byUser) {
    double squares = IntStream.range(0, USERS).mapToDouble(byUser::squaredNorm).sum();
    ItemFactors model = ItemSteps.withStart(given, squares / USERS);
    ItemSteps steps = new ItemSteps(model);
    Optimizer optimizer = steps.optimizer(null, 0, BATCH, 1).value();
    double[] weights = model.initialWeights(1).toArray(model.numParameters());
    Slice slice = new Slice(weights, new double[weights.length], new double[weights.length]);
    double stepSize = steps.stepSize(null).value();
    int[] rows = new Random(2).ints(PASSES * USERS, 0, USERS).toArray();
    for (int from = 0; from < rows.length; from += BATCH) {
      double[] gradient = new double[weights.length];
      model.addGradient(byUser, rows, from, from + BATCH, weights, 1.0 / BATCH, gradient);
      optimizer.apply(slice, Derivatives.ofAll(gradient), stepSize, from / BATCH + 1);
    }
    optimizer.average(weights, slice.second(), rows.length / BATCH);
    return weights;
  }

  private static double[] solve(RatingLoss loss, ExampleBlock rows, double[] others) {
    float[] solved = new RatingSolver(loss, RANK, others).solveAll(rows);
    return IntStream.range(0, solved.length).mapToDouble(j -> solved[j]).toArray();
  }

  /** Counts the other ratings that are among the ten best new items of their user. */
  private static long hits(RatingLoss loss, ExampleBlock byUser, double[] items) {
    double[] users = solve(loss, byUser, items);
    ExampleBlock others = ratings(2, true, draw -> 1);
    long hits = 0;
    for (int user = 0; user < USERS; user++) {
      int at = user * RANK;
      List<Integer> seen = itemsOf(byUser, user);
      hits +=
          IntStream.range(0, ITEMS)
              .boxed()
              .filter(item -> !seen.contains(item))
              .sorted(comparingDouble(item -> -Kernels.dot(users, at, items, item * RANK, RANK)))
              .limit(10)
              .filter(itemsOf(others, user)::contains)
              .count();
    }
    return hits;
  }

  private static List<Integer> itemsOf(ExampleBlock rows, int user) {
    return IntStream.range(0, rows.rowLength(user)).mapToObj(k -> rows.columnAt(user, k)).toList();
  }

  @ParameterizedTest
  @CsvSource({"0.1, 0", "1, 0", "40, 0", "1, 2", "40, 2", "1000, 1"})
  @Tag("slow")
  void implicitFeedbackRanksAsWellAsAlternatingLeastSquares(double alpha, double spread) {
    DoubleUnaryOperator count = draw -> Math.ceil(Math.exp(spread * (1 + draw)));
    ExampleBlock byUser = ratings(1, true, count);
    ExampleBlock byItem = ratings(1, false, count);
    RatingLoss loss = RatingLoss.ofMllib(true, alpha, 0.1);
    double[] items = new Random(3).doubles(ITEMS * RANK, -0.7, 0.7).toArray();
    for (int k = 0; k < PASSES; k++) {
      items = solve(loss, byItem, solve(loss, byUser, items));
    }

    assertThat((double) hits(loss, byUser, trained(model(loss), byUser)))
        .isGreaterThan(0.9 * (double) hits(loss, byUser, items));
  }

  @ParameterizedTest
  @ValueSource(doubles = {1e-8, 1e8})
  void explicitRatingsTrainAlikeInAnyUnit(double unit) {
    assertThat(lossInUnit(unit)).isCloseTo(lossInUnit(1), withinPercentage(5));
  }

  private static double lossInUnit(double unit) {
    RatingLoss loss =
        RatingLoss.withBiases(0, unit, 0).withPenalty(new WeightDecay(0.07 * unit, 0.07), 0);
    ExampleBlock byUser = ratings(1, true, draw -> unit * draw);
    return model(loss).lossSum(byUser, trained(model(loss), byUser)) / (unit * unit);
  }
}
