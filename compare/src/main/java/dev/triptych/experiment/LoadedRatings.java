package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.family.ratings.FeedbackPlan;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.model.Model;
import dev.triptych.ml.recommendation.RatingProblem;
import dev.triptych.spark.data.RatingSource;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.evaluate.RankingQuality;
import dev.triptych.spark.model.ColdStart;
import dev.triptych.spark.read.InputNotes;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/**
 * The ratings or events of {@code --problem mf}, for test metrics and saved models. Not
 * thread-safe.
 */
public final class LoadedRatings implements AutoCloseable {
  private final SparkSession spark;
  private final RatingSource source;
  private final RatingSource.Tables tables;
  private final boolean isImplicit;
  private @Nullable Map<Metric, Double> baseline;
  private @Nullable Supplier<LoadedProblem> refit;

  private LoadedRatings(
      SparkSession spark, RatingSource source, RatingSource.Tables tables, boolean isImplicit) {
    this.spark = spark;
    this.source = source;
    this.tables = tables;
    this.isImplicit = isImplicit;
  }

  /** Takes over the tables, and turns implicit feedback into one confidence per pair. */
  static LoadedRatings of(
      SparkSession spark,
      RatingSource source,
      RatingSource.Tables read,
      FeedbackPlan plan,
      InputNotes notes) {
    if (!plan.isImplicit().value()) {
      return new LoadedRatings(spark, source, read, false);
    }
    try (read) {
      Function<RatingTable, Dataset<Row>> summed =
          table ->
              table
                  .rows(spark)
                  .groupBy("user", "item")
                  .agg(functions.expr(plan.hasValues() ? "sum(rating)" : "count(*)").as("n"));
      long numEmpty =
          plan.hasValues() && read.training().min() <= 0
              ? summed.apply(read.training()).filter("n <= 0").count()
              : 0;
      Function<RatingTable, RatingTable> damped =
          summed.andThen(
              sums ->
                  RatingTable.read(
                      sums.filter("n > 0").selectExpr("user", "item", FeedbackPlan.DAMPED)));
      if (numEmpty > 0) {
        notes.add(
            "Left out", InputNotes.count(numEmpty, "pair") + " whose values add up to 0 or less");
      }
      RatingTable training = damped.apply(read.training());
      require(
          training.numRatings() > 0,
          "%s: expected some positive counts; check --label-column",
          source.input().name());
      return new LoadedRatings(
          spark,
          source,
          new RatingSource.Tables(training, read.test() == null ? null : damped.apply(read.test())),
          true);
    }
  }

  public RatingTable training() {
    return tables.training();
  }

  @Nullable RatingTable test() {
    return tables.test();
  }

  public boolean isImplicit() {
    return isImplicit;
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
        spark, source, new RatingSource.Tables(RatingTable.read(pairs()), null), isImplicit);
  }

  void refitWith(Supplier<LoadedProblem> loader) {
    refit = loader;
  }

  /** Returns the loader of the problem on all pairs, or null if the tested model is saved. */
  public @Nullable Supplier<LoadedProblem> refit() {
    return refit;
  }

  /** Returns the {@code id} of each user or item with its {@code name} in the input. */
  public Dataset<Row> names(String side) {
    Dataset<Row> ids =
        source.ids() != null
            ? source.ids()
            : pairs().selectExpr("user", "item", "user AS userName", "item AS itemName");
    return ids.groupBy(side).agg(functions.min(side + "Name")).toDF("id", "name");
  }

  public ColdStart coldStart() {
    Dataset<Row> rows = training().rows(spark);
    return isImplicit
        ? ColdStart.ofEvents(rows, training().numUsers())
        : ColdStart.ofRatings(rows, training().mean());
  }

  /** Returns the test metrics of the best constant or of the most popular items. */
  Map<Metric, Double> baseline(RatingTable test) {
    if (baseline == null) {
      baseline =
          isImplicit
              ? RankingQuality.of(null, training().rows(spark), test.rows(spark))
              : Map.of(Metric.RMSE, test.standardDeviation(), Metric.R2, 0.0);
    }
    return baseline;
  }

  /** Returns the test metrics of what {@code predict} or {@code recommend} would return. */
  Map<Metric, Double> metrics(
      RatingProblem problem, Model trained, double[] weights, RatingTable test) {
    if (isImplicit) {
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
}
