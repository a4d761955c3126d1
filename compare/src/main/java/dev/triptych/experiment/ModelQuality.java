package dev.triptych.experiment;

import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.lit;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.words.SkipGram;
import dev.triptych.core.kernel.PairKernel;
import dev.triptych.core.metrics.Metric;
import dev.triptych.ml.RunSummary;
import dev.triptych.ml.WordFits;
import dev.triptych.ml.feature.Word2Vec;
import dev.triptych.report.FitQuality;
import dev.triptych.spark.evaluate.RankingQuality;
import dev.triptych.spark.read.InternalRows;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.recommendation.ALS;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.regression.GeneralizedLinearRegression;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;

/**
 * Scores the predictions of an MLlib model on held-out rows, by the loss that it was trained on.
 */
final class ModelQuality {
  private static final String OUTPUT = "triptych_output";
  private static final double MIN_PROBABILITY = 1e-15;

  private enum Kind {
    LOG_LOSS(Metric.LOG_LOSS.label, "probabilityCol"),
    HINGE("hinge loss", "rawPredictionCol"),
    DEVIANCE(Metric.DEVIANCE.label, "predictionCol"),
    SQUARED(Metric.RMSE.label, "predictionCol");

    private final String metric;
    private final String param;

    Kind(String metric, String param) {
      this.metric = metric;
      this.param = param;
    }

    static Kind of(Estimator<?> estimator) {
      if (estimator.hasParam(HINGE.param)) {
        return estimator.hasParam(LOG_LOSS.param) ? LOG_LOSS : HINGE;
      }
      return estimator instanceof GeneralizedLinearRegression glm
              && glm.getFamily().equalsIgnoreCase("poisson")
          ? DEVIANCE
          : SQUARED;
    }

    /** Takes the label and the model's output. */
    double loss(Row row) {
      double y = row.getDouble(0);
      if (row.get(1) instanceof Vector byClass) {
        double own = y < byClass.size() ? byClass.apply((int) y) : 0;
        return this == HINGE ? Math.max(0, 1 - own) : -Math.log(Math.max(MIN_PROBABILITY, own));
      }
      double mean = ((Number) row.get(1)).doubleValue();
      return this == SQUARED
          ? (y - mean) * (y - mean)
          : 2 * ((y == 0 ? 0 : y * Math.log(y / mean)) - y + mean);
    }
  }

  private ModelQuality() {}

  /** Returns null if no row can be scored. Changes the model's output columns. */
  static @Nullable FitQuality of(
      Estimator<?> estimator, Model<?> model, Dataset<Row> training, Dataset<Row> heldOut) {
    if (estimator instanceof Word2Vec words) {
      double[] weights = RunSummary.of(model).run().weights();
      return weights == null ? null : ofPairs(words, weights, training, heldOut);
    } else if (estimator instanceof ALS als) {
      ALSModel factors = ((ALSModel) model).setColdStartStrategy("drop");
      if (als.getImplicitPrefs()) {
        Double ndcg =
            RankingQuality.of(factors, events(als, training), events(als, heldOut))
                .get(Metric.NDCG);
        return ndcg == null ? null : new FitQuality(Metric.NDCG.label, ndcg, List.of());
      }
    }
    Kind kind = Kind.of(estimator);
    model.set(kind.param, OUTPUT);
    return InternalRows.external(
            model
                .transform(heldOut)
                .select(
                    column(estimator, estimator instanceof ALS ? "ratingCol" : "labelCol"),
                    col(OUTPUT),
                    column(estimator, "weightCol")))
        .filter(row -> row.getDouble(2) > 0)
        .aggregate(
            new FoldedLoss(),
            (sums, row) -> sums.add(row.getDouble(2) * kind.loss(row), row.getDouble(2)),
            FoldedLoss::merge)
        .quality(kind.metric, kind == Kind.SQUARED ? Math::sqrt : mean -> mean);
  }

  /** The loss needs the output vectors and the word counts, which MLlib's model lacks. */
  private static @Nullable FitQuality ofPairs(
      Word2Vec estimator, double[] weights, Dataset<Row> training, Dataset<Row> heldOut) {
    try (WordFits fits = new WordFits(estimator, training)) {
      SkipGram model = fits.model();
      FoldedLoss sums = new FoldedLoss();
      for (ExampleBlock pairs : fits.encode(heldOut).map(model::pairs).collect()) {
        // Whole groups of a pair and its negatives, so that every fold has both labels.
        for (int row = 0, size = 1 + PairKernel.NUM_NEGATIVES; row < pairs.numRows(); row += size) {
          int[] group = IntStream.range(row, row + size).toArray();
          sums.add(model.lossSum(pairs.pick(group), weights), size);
        }
      }
      return sums.quality(Metric.LOG_LOSS.label, mean -> mean);
    }
  }

  private static Dataset<Row> events(ALS als, Dataset<Row> rows) {
    return rows.select(
            col(als.getUserCol()).cast("int"),
            col(als.getItemCol()).cast("int"),
            column(als, "ratingCol"))
        .toDF("user", "item", "rating")
        .filter("rating > 0");
  }

  /** Returns the numbers of the column that a param names, or ones. */
  private static Column column(Estimator<?> estimator, String param) {
    String name =
        estimator.hasParam(param) && estimator.isDefined(estimator.getParam(param))
            ? (String) estimator.getOrDefault(estimator.getParam(param))
            : "";
    return name.isEmpty() ? lit(1.0) : col(name).cast("double");
  }
}
