package dev.triptych.ml.recommendation;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.kernel.Kernels;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.read.InternalRows;
import java.util.Locale;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.mllib.linalg.Vectors;
import org.apache.spark.mllib.linalg.distributed.RowMatrix;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Detects factors that have exploded for lack of a penalty. They fit the given ratings, so only the
 * predictions for other pairs show it. Implicit feedback has a loss on all pairs, and is safe.
 */
final class PredictionScale {
  /** Values of regParam, relative to the root mean square of the ratings. */
  private static final double WEAK = 1e-3;

  private static final double NEGLIGIBLE = 1e-5;

  private PredictionScale() {}

  /** Returns true if the penalty is weak. Ratings that have not been read count as of size 1. */
  static boolean isAtRisk(ALS als, @Nullable RatingTable ratings) {
    return !als.getImplicitPrefs()
        && als.isSet(als.regParam())
        && als.getRegParam() < WEAK * (ratings == null ? 1 : rootMeanSquare(ratings));
  }

  /**
   * Refuses a model whose predictions are so large that the mean rating must be a better one. If
   * the penalty is not negligible, it only warns, so that a search over regParam can continue.
   *
   * @param rated the users and items to check, or null for all of the model's
   */
  static void check(ALS als, ALSModel model, RatingTable ratings, @Nullable Dataset<Row> rated) {
    double[] users = secondMoments(model.userFactors(), rated, "user");
    double[] items = secondMoments(model.itemFactors(), rated, "item");
    double predicted = Math.sqrt(Kernels.dot(users, 0, items, 0, users.length));
    double given = rootMeanSquare(ratings);
    // The triangle inequality, with a margin for nearly constant ratings.
    if (predicted <= 1.1 * given + ratings.standardDeviation()) {
      return;
    }
    String message =
        String.format(
            Locale.ROOT,
            "%s: regParam %s is too small for these ratings: expected predictions of about their size, %.3g, got %.3g (root mean square); raise regParam or leave it unset",
            als.uid(),
            als.getRegParam(),
            given,
            predicted);
    require(als.getRegParam() >= NEGLIGIBLE * given, "%s", message);
    LoggerFactory.getLogger(PredictionScale.class).warn(message);
  }

  private static double rootMeanSquare(RatingTable ratings) {
    return Math.hypot(ratings.mean(), ratings.standardDeviation());
  }

  /** Returns the mean of f fᵀ. The inner product of both sides' is the mean squared prediction. */
  private static double[] secondMoments(Dataset<Row> all, @Nullable Dataset<Row> rated, String id) {
    Dataset<Row> side =
        rated == null ? all : all.join(rated, all.col("id").equalTo(rated.col(id)), "left_semi");
    double scale = 1 / Math.sqrt((double) side.count());
    return new RowMatrix(
            InternalRows.external(side)
                .map(
                    row ->
                        Vectors.dense(
                            row.<Float>getList(1).stream().mapToDouble(f -> scale * f).toArray()))
                .rdd())
        .computeGramianMatrix()
        .toArray();
  }
}
