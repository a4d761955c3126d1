package dev.triptych.ml.recommendation;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.model.TopLists;
import dev.triptych.sync.AlternatingLeastSquares;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import scala.Tuple2;

/**
 * The model that an {@link ALS} fit starts from.
 *
 * @param users the factors of MLlib's model, by ascending ID
 * @param hasBiases whether the last two are biases, as in {@link Factors#model}
 * @param rank the factors beside any biases
 */
record InitialRatings(
    List<Tuple2<Integer, float[]>> users,
    List<Tuple2<Integer, float[]>> items,
    boolean hasBiases,
    int rank) {

  /** Collects the factors, and checks that they suit the estimator. */
  static InitialRatings read(ALS als, ALSModel model) {
    var users = collect(model.userFactors());
    var items = collect(model.itemFactors());
    int size = model.rank();
    boolean hasBiases =
        size > 2
            && !als.getNonnegative()
            && users.stream().allMatch(user -> user._2()[size - 1] == 1)
            && items.stream().allMatch(item -> item._2()[size - 2] == 1);
    require(
        !als.getNonnegative() || (isNonnegative(users) && isNonnegative(items)),
        "%s: expected an initial model with nonnegative factors, got negative ones; set nonnegative to false, or fit without it",
        als.uid());
    int rank = hasBiases ? size - 2 : size;
    require(
        !(hasBiases && als.getImplicitPrefs()),
        "%s: expected an initial model of implicit feedback, got one with the biases of explicit ratings; set implicitPrefs to false, or fit without it",
        als.uid());
    require(
        als.getRank() == size || als.getRank() == rank,
        "%s: expected an initial model of rank %d, or %d with biases, got %d %s; set rank to %d, or fit without it",
        als.uid(),
        als.getRank(),
        als.getRank() + 2,
        size,
        hasBiases ? "with biases" : "without",
        rank);
    require(
        !hasBiases || !als.isSet(als.biases()) || als.getBiases(),
        "%s: expected an initial model without biases, got one with them; clear biases, or fit without it",
        als.uid());
    return new InitialRatings(users, items, hasBiases, rank);
  }

  private static boolean isNonnegative(List<Tuple2<Integer, float[]>> side) {
    return side.stream()
        .map(Tuple2::_2)
        .allMatch(factors -> IntStream.range(0, factors.length).allMatch(f -> factors[f] >= 0));
  }

  private static List<Tuple2<Integer, float[]>> collect(Dataset<Row> factors) {
    return TopLists.collect(factors).stream().sorted(Comparator.comparingInt(Tuple2::_1)).toList();
  }

  /**
   * Returns the weights that predict the same ratings under a loss. Where only the loss has biases,
   * the factors are centered: p·q = p·q̄ + p̄·(q − q̄) + (p − p̄)·(q − q̄).
   *
   * @param numFactors at least {@link #rank}; further ones are 0
   */
  Factors as(RatingLoss loss, int numFactors) {
    return new Factors(loss, side(loss, numFactors, true), side(loss, numFactors, false));
  }

  /** Returns the start of a model of these items. */
  double[] start(ItemFactors model, long seed, int[] itemIds) {
    double[] drawn = model.initialWeights(seed).toArray(model.numParameters());
    return AlternatingLeastSquares.doubles(
        side(model.loss(), model.rank(), false)
            .overwrite(itemIds, AlternatingLeastSquares.floats(drawn)));
  }

  /** Returns the start of {@link FactorizationMachine#ofRatings}. */
  double[] start(FactorizationMachine model, long seed, Ratings ratings) {
    double[] start = model.initialWeights(seed).toArray(model.numParameters());
    Factors drawn = Factors.of(model, start, ratings.users(), ratings.items());
    Factors known = as(drawn.loss(), model.numFactors());
    float[] p = known.users().overwrite(ratings.users(), drawn.users().weights());
    float[] q = known.items().overwrite(ratings.items(), drawn.items().weights());
    for (int j = 0; j < start.length; j++) {
      start[Factors.positionIn(model, j)] = j < p.length ? p[j] : q[j - p.length];
    }
    return start;
  }

  /** Returns trained factors, followed by those of this model's IDs that had no rating. */
  Factors completed(Factors trained, int numFactors) {
    Factors known = as(trained.loss(), numFactors);
    return new Factors(
        trained.loss(),
        trained.users().plusUnrated(known.users()),
        trained.items().plusUnrated(known.items()));
  }

  private Factors.Side side(RatingLoss loss, int numFactors, boolean areUsers) {
    var rows = areUsers ? users : items;
    boolean centers = loss.hasBiases() && !hasBiases;
    double[] center = centers ? mean(rows) : new double[rank];
    double[] otherCenter = centers ? mean(areUsers ? items : users) : new double[rank];
    int width = loss.width(numFactors);
    float[] weights = new float[Math.multiplyExact(rows.size(), width)];
    for (int k = 0; k < rows.size(); k++) {
      float[] given = rows.get(k)._2();
      double bias = hasBiases ? given[areUsers ? rank : rank + 1] : 0;
      for (int f = 0; f < rank; f++) {
        weights[k * width + f] = (float) ((given[f] - center[f]) / Math.sqrt(loss.unit()));
        bias += otherCenter[f] * (areUsers ? given[f] : given[f] - center[f]);
      }
      if (loss.hasBiases()) {
        weights[k * width + numFactors] =
            (float) ((areUsers ? bias - loss.mean() : bias) / loss.unit());
      }
    }
    return new Factors.Side(rows.stream().mapToInt(Tuple2::_1).toArray(), weights, width);
  }

  private double[] mean(List<Tuple2<Integer, float[]>> rows) {
    double[] mean = new double[rank];
    Arrays.setAll(mean, f -> rows.stream().mapToDouble(row -> row._2()[f]).average().orElse(0));
    return mean;
  }
}
