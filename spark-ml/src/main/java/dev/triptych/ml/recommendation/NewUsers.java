package dev.triptych.ml.recommendation;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.RatingRows;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.family.ratings.RatingSolver;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.spark.model.TopLists;
import dev.triptych.spark.read.InternalRows;
import dev.triptych.sync.AlternatingLeastSquares;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * Solves for users from their ratings, with the items of a model fixed.
 *
 * @param items by ascending ID
 */
record NewUsers(RatingLoss loss, int rank, Factors.Side items) {
  private static final int USERS_PER_BLOCK = 4096;

  /** The variance of the errors over that of the predictions, which a model does not tell. */
  private static final double NOISE_PER_EXPLAINED = 0.5;

  /** So many that a user's own ratings do not change the penalty. */
  private static final double PRIOR_RATINGS = 1e6;

  /** A model with biases says enough about its loss. Any other needs its estimator. */
  static NewUsers of(ALSModel model, @Nullable ALS estimator) {
    var factors =
        TopLists.collect(model.itemFactors()).stream()
            .sorted(Comparator.comparingInt(Tuple2::_1))
            .toList();
    int size = model.rank();
    boolean hasBiases = size > 2 && factors.stream().allMatch(item -> item._2()[size - 2] == 1);
    require(
        hasBiases || estimator != null,
        "history: a loaded model does not know its implicitPrefs, alpha and regParam; pass the estimator that fitted it");
    require(
        hasBiases
            || estimator == null
            || estimator.getImplicitPrefs()
            || estimator.isSet(estimator.regParam()),
        "history: a model of ratings without biases does not know its penalty; pass an estimator with the regParam that its plan shows");
    int rank = hasBiases ? size - 2 : size;
    RatingLoss loss =
        hasBiases
            ? withBiases(model, estimator, factors)
            : Objects.requireNonNull(estimator).loss();
    int width = loss.width(rank);
    float[] weights = new float[Math.multiplyExact(factors.size(), width)];
    for (int k = 0; k < factors.size(); k++) {
      System.arraycopy(factors.get(k)._2(), 0, weights, k * width, rank);
      weights[(k + 1) * width - 1] = factors.get(k)._2()[size - 1];
    }
    return new NewUsers(
        loss,
        rank,
        new Factors.Side(factors.stream().mapToInt(Tuple2::_1).toArray(), weights, width));
  }

  /** Unless the penalty is set, the spread of the model's users is the prior of a new one. */
  private static RatingLoss withBiases(
      ALSModel model, @Nullable ALS estimator, List<Tuple2<Integer, float[]>> items) {
    int rank = model.rank() - 2;
    Row users =
        model
            .userFactors()
            .selectExpr(
                "avg(features[%d])".formatted(rank),
                "var_pop(features[%d])".formatted(rank),
                "avg(aggregate(slice(features, 1, %d), 0D, (sum, x) -> sum + x * x))"
                    .formatted(rank))
            .first();
    if (estimator != null && estimator.isSet(estimator.regParam())) {
      return RatingLoss.withBiases(users.getDouble(0), 1, estimator.getRegParam());
    }
    double explained = users.getDouble(1);
    for (Tuple2<Integer, float[]> item : items) {
      for (int f = 0; f < rank; f++) {
        explained += users.getDouble(2) / rank * item._2()[f] * item._2()[f] / items.size();
      }
      explained += Math.pow(item._2()[rank + 1], 2) / items.size();
    }
    double noise = NOISE_PER_EXPLAINED * explained / PRIOR_RATINGS;
    WeightDecay decay =
        new WeightDecay(
            noise / Math.max(users.getDouble(2) / rank, 1e-12),
            noise / Math.max(users.getDouble(1), 1e-12));
    return RatingLoss.withBiases(users.getDouble(0), 1, 0).withPenalty(decay, PRIOR_RATINGS);
  }

  /**
   * Returns a model of the users who have rated a known item, given rows of a user, an item and a
   * rating.
   */
  ALSModel model(String uid, Dataset<Row> ratings) {
    Dataset<Row> byUser =
        ratings
            .groupBy("user")
            .agg(functions.collect_list("item"), functions.collect_list("rating"));
    JavaSparkContext spark =
        JavaSparkContext.fromSparkContext(ratings.sparkSession().sparkContext());
    // The context cleaner frees them with the result.
    Broadcast<int[]> ids = spark.broadcast(items.ids());
    Broadcast<double[]> weights = spark.broadcast(AlternatingLeastSquares.doubles(items.weights()));
    RatingLoss own = loss;
    int numFactors = rank;
    JavaPairRDD<int[], float[]> users =
        InternalRows.of(byUser)
            .mapPartitionsToPair(
                rows -> {
                  RatingSolver solver = new RatingSolver(own, numFactors, weights.value());
                  return IteratorUtils.transformedIterator(
                      rows, first -> solve(first, rows, ids.value(), solver));
                });
    return Factors.model(uid, loss, users, items, ratings.sparkSession());
  }

  /** Solves for a block of users, which starts with the first row. */
  private static Tuple2<int[], float[]> solve(
      InternalRow first, Iterator<InternalRow> rest, int[] itemIds, RatingSolver solver) {
    IntStream.Builder users = IntStream.builder();
    List<int[]> triples = new ArrayList<>();
    for (InternalRow row = first;
        row != null;
        row = triples.size() < USERS_PER_BLOCK && rest.hasNext() ? rest.next() : null) {
      int[] known =
          triples(
              triples.size(),
              row.getArray(1).toIntArray(),
              row.getArray(2).toFloatArray(),
              itemIds);
      if (known.length > 0) {
        users.add(row.getInt(0));
        triples.add(known);
      }
    }
    return new Tuple2<>(
        users.build().toArray(),
        solver.solveAll(RatingRows.of(0, triples.size(), itemIds.length, triples)));
  }

  private static int[] triples(int user, int[] rated, float[] ratings, int[] itemIds) {
    int[] triples = new int[3 * rated.length];
    int length = 0;
    for (int k = 0; k < rated.length; k++) {
      int item = Arrays.binarySearch(itemIds, rated[k]);
      if (item >= 0) {
        triples[length++] = user;
        triples[length++] = item;
        triples[length++] = Float.floatToIntBits(ratings[k]);
      }
    }
    return Arrays.copyOf(triples, length);
  }
}
