package dev.triptych.ml.recommendation;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.spark.model.TopLists;
import dev.triptych.spark.rdd.LocalClasses;
import dev.triptych.spark.read.SessionSettings;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.Params;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.types.NumericType;
import org.jspecify.annotations.Nullable;

/** Recommends items with any {@link ALSModel}. */
public final class Recommender {
  private Recommender() {}

  /**
   * Returns each user's best items, one per row: the model's user and item columns, {@code rank}
   * from 1, and {@code score}.
   *
   * @param seen null, or rows with the model's user and item columns, whose pairs are left out
   * @param users null for all users of the model, or rows with its user column. Unknown users get
   *     the most popular items of {@code seen} without a score, or nothing if that is null
   */
  public static Dataset<Row> recommend(
      ALSModel model, int top, @Nullable Dataset<?> seen, @Nullable Dataset<?> users) {
    return recommend(model, top, seen, users, null);
  }

  /**
   * The same, with candidates.
   *
   * @param items null for all items of the model, or rows with its item column
   */
  public static Dataset<Row> recommend(
      ALSModel model,
      int top,
      @Nullable Dataset<?> seen,
      @Nullable Dataset<?> users,
      @Nullable Dataset<?> items) {
    require(top >= 1, "top: expected at least 1, got %d", top);
    LocalClasses.requireShared(model.userFactors().sparkSession().sparkContext());
    Dataset<Row> asked =
        users == null
            ? model.userFactors().withColumn("key", functions.col("id"))
            : TopLists.joined(
                users
                    .select(
                        id(users, "users", model.getUserCol()).as("id"),
                        functions.col(model.getUserCol()).as("key"))
                    .distinct(),
                model.userFactors());
    Dataset<Row> pairs = seen == null ? null : TopLists.seen(pairs(model, seen, "seen"));
    UnaryOperator<Dataset<Row>> offered =
        all ->
            items == null
                ? all
                : all.join(
                    items.select(id(items, "items", model.getItemCol()).as("id")),
                    "id",
                    "left_semi");
    Dataset<Row> lists =
        SessionSettings.during(
            asked.sparkSession(),
            () ->
                TopLists.of(
                    pairs == null
                        ? asked.withColumn("seen", functions.lit(null))
                        : TopLists.joined(asked, pairs),
                    offered.apply(model.itemFactors()),
                    pairs == null || users == null
                        ? null
                        : offered.apply(TopLists.popularity(pairs)),
                    top));
    return TopLists.exploded(lists).toDF(model.getUserCol(), model.getItemCol(), "rank", "score");
  }

  /**
   * Returns a model in which the users of some rows are solved from those rows alone, with the
   * items fixed. Those without a known item are left out.
   *
   * @param history with the model's user and item columns, and the estimator's rating column
   * @param estimator that fitted the model; null for its parent, which a loaded model lacks
   */
  public static ALSModel ofHistory(
      ALSModel model,
      Dataset<?> history,
      org.apache.spark.ml.recommendation.@Nullable ALS estimator) {
    LocalClasses.requireShared(model.userFactors().sparkSession().sparkContext());
    Params source = estimator != null ? estimator : model.parent();
    ALS params = source == null ? null : source.copyValues(new ALS(), ParamMap.empty());
    String ratingCol = (params == null ? new ALS() : params).getRatingCol();
    Column rating =
        ratingCol.isEmpty()
            ? functions.lit(1f)
            : numeric(history, "history", ratingCol).cast("float");
    Column checked =
        functions
            .when(functions.abs(rating).leq(Float.MAX_VALUE), rating)
            .otherwise(
                functions.raise_error(
                    functions.lit(
                        "history: expected finite numbers in "
                            + ratingCol
                            + "; drop the other rows")));
    Dataset<Row> ratings =
        history
            .select(
                id(history, "history", model.getUserCol()).as("user"),
                id(history, "history", model.getItemCol()).as("item"),
                checked.as("rating"))
            .filter("user IS NOT NULL AND item IS NOT NULL");
    Dataset<Row> solved =
        SessionSettings.during(
                history.sparkSession(),
                () -> NewUsers.of(model, params).model(model.uid(), ratings))
            .userFactors();
    Dataset<Row> others =
        model.userFactors().join(ratings.select(functions.col("user").as("id")), "id", "left_anti");
    return model.copyValues(
        new ALSModel(model.uid(), model.rank(), solved.union(others), model.itemFactors()),
        ParamMap.empty());
  }

  /**
   * Internal. Returns the model's columns as {@code user} and {@code item}; the argument names the
   * rows in a message.
   */
  public static Dataset<Row> pairs(ALSModel model, Dataset<?> rows, String argument) {
    return rows.select(
        id(rows, argument, model.getUserCol()).as("user"),
        id(rows, argument, model.getItemCol()).as("item"));
  }

  /** Returns the column as integers, or null where a model cannot have that ID. */
  private static Column id(Dataset<?> rows, String argument, String name) {
    Column whole = numeric(rows, argument, name).try_cast("int");
    return functions.when(whole.equalTo(functions.col(name)), whole);
  }

  private static Column numeric(Dataset<?> rows, String argument, String name) {
    require(
        Arrays.stream(rows.schema().fields())
            .anyMatch(
                field ->
                    field.name().equalsIgnoreCase(name) && field.dataType() instanceof NumericType),
        "%s: expected the model's numeric column %s, got %s",
        argument,
        name,
        rows.schema().simpleString());
    return functions.col(name);
  }
}
