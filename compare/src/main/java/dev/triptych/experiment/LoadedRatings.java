package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.family.ratings.FeedbackPlan;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.model.Model;
import dev.triptych.ml.recommendation.RatingProblem;
import dev.triptych.spark.data.InputLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.RatingSource;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.evaluate.RankingQuality;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.table.ServingPipeline;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/**
 * The ratings or events of {@code --problem mf}, for its solvers, test metrics and saved models.
 * Not thread-safe.
 */
public final class LoadedRatings implements AutoCloseable {
  final RatingSource source;
  final FeedbackPlan feedback;
  private final SparkSession spark;
  private final double testShare;
  private final RatingSource.Tables tables;
  private @Nullable Map<Metric, Double> baseline;

  private LoadedRatings(
      SparkSession spark,
      RatingSource source,
      double testShare,
      FeedbackPlan feedback,
      RatingSource.Tables tables) {
    this.spark = spark;
    this.source = source;
    this.testShare = testShare;
    this.feedback = feedback;
    this.tables = tables;
  }

  /**
   * Reads the pairs, and turns implicit feedback into one confidence for each.
   *
   * @param testShare is held out unless the source has a test set
   * @param isImplicit null to tell from the values
   */
  static LoadedRatings read(
      InputLoader loader, RatingSource source, double testShare, @Nullable Boolean isImplicit) {
    RatingSource.Tables tables = source.asTables(loader.options().seed(), testShare);
    try {
      RatingTable read = tables.training();
      FeedbackPlan feedback =
          FeedbackPlan.of(isImplicit, source.schema().label(), read.min(), read.mean(), read.max());
      LoadedRatings ratings =
          new LoadedRatings(loader.spark(), source, testShare, feedback, tables);
      return ratings.isImplicit() ? ratings.asConfidences(loader.notes()) : ratings;
    } catch (InvalidInputException e) {
      tables.close();
      throw e;
    }
  }

  /** Takes the place of these ratings, which it closes. */
  private LoadedRatings asConfidences(InputNotes notes) {
    try (tables) {
      long numEmpty =
          feedback.hasValues() && training().min() <= 0
              ? summed(training()).filter("n <= 0").count()
              : 0;
      if (numEmpty > 0) {
        notes.add(
            "Left out", InputNotes.count(numEmpty, "pair") + " whose values add up to 0 or less");
      }
      RatingTable training = damped(training());
      require(
          training.numRatings() > 0,
          "%s: expected some positive counts; check --label-column",
          source.input().name());
      RatingTable test = test() == null ? null : damped(test());
      return new LoadedRatings(
          spark, source, testShare, feedback, new RatingSource.Tables(training, test));
    }
  }

  private Dataset<Row> summed(RatingTable events) {
    return summed(events.rows(spark), feedback.hasValues());
  }

  private static Dataset<Row> summed(Dataset<Row> events, boolean hasValues) {
    return events
        .groupBy("user", "item")
        .agg(functions.expr(hasValues ? "sum(rating)" : "count(*)").as("n"));
  }

  /** Turns events into one damped rating for each pair. */
  public static Dataset<Row> confidences(Dataset<Row> events, boolean hasValues) {
    return summed(events, hasValues)
        .filter("n > 0")
        .selectExpr("user", "item", FeedbackPlan.DAMPED + " AS rating");
  }

  private RatingTable damped(RatingTable events) {
    return RatingTable.read(confidences(events.rows(spark), feedback.hasValues()));
  }

  /** Returns false if each row is one event, whatever its value. */
  public boolean usesValues() {
    return !isImplicit() || feedback.hasValues();
  }

  /** Returns the penalty of a problem of implicit feedback, or null for ratings. */
  public @Nullable Double implicitLambda(LoadedProblem problem) {
    return isImplicit() ? (Double) Objects.requireNonNull(problem.grouped()).regParam() : null;
  }

  /** Reads the same split again for the solver that steps on single ratings. */
  Ratings asRows(LoadOptions options) {
    return source.asRows(options, testShare);
  }

  RatingTable training() {
    return tables.training();
  }

  @Nullable RatingTable test() {
    return tables.test();
  }

  boolean isImplicit() {
    return feedback.isImplicit().value();
  }

  /** Returns the pairs of {@code --data}, held-out ones included. */
  public Dataset<Row> pairs() {
    Dataset<Row> rows = training().rows(spark);
    return test() == null || !holdsOutPairs() ? rows : rows.union(test().rows(spark));
  }

  boolean holdsOutPairs() {
    return test() != null && source.test() == null;
  }

  /** Returns all pairs as training pairs, with a cache of their own; a Spark job. */
  LoadedRatings withHeldOutPairs() {
    return new LoadedRatings(
        spark, source, 0, feedback, new RatingSource.Tables(RatingTable.read(pairs()), null));
  }

  /** Returns the pairs of some users, with a cache of their own; Spark jobs. */
  LoadedRatings ofUsers(Column isKept) {
    RatingTable training = RatingTable.read(training().rows(spark).filter(isKept));
    RatingTable test = null;
    try {
      test = test() == null ? null : RatingTable.read(test().rows(spark).filter(isKept));
      require(
          training.numRatings() > 0 && (test == null || test.numRatings() > 0),
          "the sample has too few users");
      return new LoadedRatings(
          spark, source, testShare, feedback, new RatingSource.Tables(training, test));
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      new RatingSource.Tables(training, test).close();
      throw e;
    }
  }

  /** Returns the {@code id} of each user or item with its {@code name} in the input. */
  public Dataset<Row> names(String side) {
    Dataset<Row> ids =
        source.ids() != null
            ? source.ids()
            : pairs().selectExpr("user", "item", "user AS userName", "item AS itemName");
    return ids.groupBy(side).agg(functions.min(side + "Name")).toDF("id", "name");
  }

  /** Returns MLlib's model of weights that were trained on a problem of these ratings. */
  public ALSModel model(LoadedProblem problem, Model trained, double[] weights) {
    RatingProblem grouped = problem.grouped();
    ALSModel als =
        grouped != null
            ? grouped.model(trained, weights, spark)
            : RatingProblem.model(
                Objects.requireNonNull(problem.ratings()), trained, weights, spark);
    return als.setUserCol("user").setItemCol("item").setColdStartStrategy("nan");
  }

  /**
   * Returns the pipeline for raw rows. Ratings stay within their range, and preferences have none.
   */
  public PipelineModel pipeline(ALSModel als) {
    ColdStart cold = coldStart();
    return ServingPipeline.ofRatings(
        spark,
        source.schema(),
        als,
        cold.otherwise(),
        isImplicit() ? -Float.MAX_VALUE : training().min(),
        isImplicit() ? Float.MAX_VALUE : training().max(),
        cold.model(true),
        cold.model(false));
  }

  private ColdStart coldStart() {
    Dataset<Row> rows = training().rows(spark);
    return isImplicit()
        ? ColdStart.ofEvents(rows, training().numUsers())
        : ColdStart.ofRatings(rows, training().mean());
  }

  /** Returns the test metrics of the best constant or of the most popular items. */
  Map<Metric, Double> baseline(RatingTable test) {
    if (baseline == null) {
      baseline =
          isImplicit()
              ? RankingQuality.of(null, training().rows(spark), test.rows(spark))
              : Map.of(Metric.RMSE, test.standardDeviation(), Metric.R2, 0.0);
    }
    return baseline;
  }

  /** Returns the test metrics of what {@code predict} or {@code recommend} would return. */
  Map<Metric, Double> metrics(
      RatingProblem problem, Model trained, double[] weights, RatingTable test) {
    if (isImplicit()) {
      return RankingQuality.of(
          problem.model(trained, weights, spark), training().rows(spark), test.rows(spark));
    }
    double error =
        Math.pow(problem.rmse(trained, weights, test), 2)
            - coldStart().gain(test.rows(spark)) / (double) test.numRatings();
    return new EnumMap<>(
        Map.of(
            Metric.RMSE,
            Math.sqrt(Math.max(0, error)),
            Metric.R2,
            1 - error / Math.pow(test.standardDeviation(), 2)));
  }

  @Override
  public void close() {
    tables.close();
  }

  /**
   * Predictions for pairs with an unknown user or item.
   *
   * @param byUser the {@code id} of each known user, and its {@code value} for an unknown item
   * @param byItem the same for each known item
   * @param otherwise the prediction if both are unknown
   */
  private record ColdStart(Dataset<Row> byUser, Dataset<Row> byItem, double otherwise) {
    /** A bias shrinks as if this many further ratings equaled the mean. */
    private static final int PRIOR_RATINGS = 3;

    /** Predicts the mean rating plus the bias of the known side. */
    static ColdStart ofRatings(Dataset<Row> ratings, double mean) {
      Column value =
          functions
              .sum("rating")
              .plus(PRIOR_RATINGS * mean)
              .divide(functions.count("rating").plus(PRIOR_RATINGS));
      return new ColdStart(by(ratings, "user", value), by(ratings, "item", value), mean);
    }

    /** Predicts the share of the users who have an item. */
    static ColdStart ofEvents(Dataset<Row> pairs, int numUsers) {
      Dataset<Row> shares = by(pairs, "item", functions.count("user").divide(numUsers));
      return new ColdStart(shares.limit(0), shares, 0);
    }

    private static Dataset<Row> by(Dataset<Row> rows, String side, Column value) {
      return rows.groupBy(side).agg(value).toDF("id", "value");
    }

    /**
     * Returns by how much this lowers the sum of squared errors, against {@code otherwise} alone.
     */
    double gain(Dataset<Row> test) {
      Column rating = functions.col("rating");
      Column predicted =
          functions.coalesce(
              functions.col("ofItem"), functions.col("ofUser"), functions.lit(otherwise));
      Column gain =
          functions
              .pow(rating.minus(otherwise), 2)
              .minus(functions.pow(rating.minus(predicted), 2));
      return test.join(byUser.toDF("user", "ofUser"), "user", "left")
          .join(byItem.toDF("item", "ofItem"), "item", "left")
          .filter("ofUser IS NULL OR ofItem IS NULL")
          .agg(functions.coalesce(functions.sum(gain), functions.lit(0.0)))
          .first()
          .getDouble(0);
    }

    /**
     * Returns the values of the items or of the users as a model whose other side has only ID 0.
     */
    ALSModel model(boolean ofItems) {
      Dataset<Row> values =
          (ofItems ? byItem : byUser).selectExpr("id", "array(float(value)) AS features");
      Dataset<Row> anyone =
          values.sparkSession().sql("SELECT 0 AS id, array(float(1)) AS features");
      return new ALSModel(
              Identifiable.randomUID("triptych"),
              1,
              ofItems ? anyone : values,
              ofItems ? values : anyone)
          .setColdStartStrategy("nan");
    }
  }
}
