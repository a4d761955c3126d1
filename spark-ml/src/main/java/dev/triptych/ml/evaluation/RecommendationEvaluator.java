package dev.triptych.ml.evaluation;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.family.ratings.TopItems;
import dev.triptych.core.metrics.Metric;
import dev.triptych.ml.KeyParams;
import dev.triptych.ml.recommendation.Recommender;
import dev.triptych.spark.evaluate.RankingQuality;
import java.util.List;
import java.util.Map;
import org.apache.spark.ml.evaluation.Evaluator;
import org.apache.spark.ml.param.IntParam;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.ParamValidators;
import org.apache.spark.ml.recommendation.ALS;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.util.DefaultParamsReader;
import org.apache.spark.ml.util.DefaultParamsWritable;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLReader;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;

/**
 * Scores the lists of an {@link ALSModel} by precision, recall or NDCG at k. Each user's list
 * leaves out their training items, and is compared with their other test items. Triptych's
 * validators accept it, whereas MLlib's pass an evaluator neither the model nor its training rows.
 */
public final class RecommendationEvaluator extends Evaluator implements DefaultParamsWritable {
  private static final long serialVersionUID = 1L;
  private static final Map<String, Metric> METRICS =
      Map.of("ndcg", Metric.NDCG, "precision", Metric.PRECISION, "recall", Metric.RECALL);

  private final String uid;

  public RecommendationEvaluator() {
    this(Identifiable.randomUID("recommendationEval"));
  }

  public RecommendationEvaluator(String uid) {
    this.uid = uid;
    setDefault(metricName(), "ndcg");
    setDefault(k(), TopItems.USUAL_LENGTH);
  }

  @Override
  public String uid() {
    return uid;
  }

  public Param<String> metricName() {
    return KeyParams.ofString(this, "metricName", "ndcg, precision or recall");
  }

  public RecommendationEvaluator setMetricName(String value) {
    return (RecommendationEvaluator) set(metricName(), value);
  }

  public String getMetricName() {
    return getOrDefault(metricName());
  }

  public IntParam k() {
    return new IntParam(this, "k", "length of each list (>= 1)", ParamValidators.gtEq(1));
  }

  public RecommendationEvaluator setK(int value) {
    return (RecommendationEvaluator) set(k(), value);
  }

  public int getK() {
    return (int) getOrDefault(k());
  }

  /**
   * Returns the mean over the users who have new items in the test rows, or NaN if none has.
   * Unknown users get the most popular items. Both tables have the model's user and item columns. A
   * row does not count if the rating column of the model's estimator is 0 or less.
   */
  public double evaluateModel(ALSModel model, Dataset<?> training, Dataset<?> test) {
    Metric metric = METRICS.get(getMetricName());
    if (metric == null) {
      throw new InvalidInputException(
          "metricName: expected ndcg, precision or recall, got " + getMetricName());
    }
    return RankingQuality.of(
            model, events(model, training, "training"), events(model, test, "test"), getK())
        .getOrDefault(metric, Double.NaN);
  }

  private static Dataset<Row> events(ALSModel model, Dataset<?> rows, String argument) {
    Dataset<?> counted =
        model.parent() instanceof ALS als && List.of(rows.columns()).contains(als.getRatingCol())
            ? rows.filter(rows.col(als.getRatingCol()).gt(0))
            : rows;
    return Recommender.pairs(model, counted, argument).na().drop();
  }

  /** Always fails, because predictions of given pairs do not show a user's list. */
  @Override
  public double evaluate(Dataset<?> predictions) {
    throw new InvalidInputException(
        "RecommendationEvaluator needs the model and its training rows; call evaluateModel(model, training, test), or tune ALS with Triptych's CrossValidator or TrainValidationSplit");
  }

  @Override
  public RecommendationEvaluator copy(ParamMap extra) {
    return defaultCopy(extra);
  }

  public static MLReader<RecommendationEvaluator> read() {
    return new DefaultParamsReader<>();
  }

  /** Reads what {@code save} has written. */
  public static RecommendationEvaluator load(String path) {
    return read().load(path);
  }
}
