package dev.triptych.ml.recommendation;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.spark.model.TopLists;
import dev.triptych.spark.rdd.LocalClasses;
import dev.triptych.spark.read.SessionSettings;
import java.util.Arrays;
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
    Dataset<Row> pairs =
        seen == null
            ? null
            : TopLists.seen(
                seen.select(
                    id(seen, "seen", model.getUserCol()).as("user"),
                    id(seen, "seen", model.getItemCol()).as("item")));
    Dataset<Row> lists =
        SessionSettings.during(
            asked.sparkSession(),
            () ->
                TopLists.of(
                    pairs == null
                        ? asked.withColumn("seen", functions.lit(null))
                        : TopLists.joined(asked, pairs),
                    model.itemFactors(),
                    pairs == null || users == null ? null : TopLists.popularity(pairs),
                    top));
    return TopLists.exploded(lists).toDF(model.getUserCol(), model.getItemCol(), "rank", "score");
  }

  /** Returns the column as integers, or null where a model cannot have that ID. */
  private static Column id(Dataset<?> rows, String argument, String name) {
    require(
        Arrays.stream(rows.schema().fields())
            .anyMatch(
                field ->
                    field.name().equalsIgnoreCase(name) && field.dataType() instanceof NumericType),
        "%s: expected the model's numeric column %s, got %s",
        argument,
        name,
        rows.schema().simpleString());
    Column whole = functions.col(name).try_cast("int");
    return functions.when(whole.equalTo(functions.col(name)), whole);
  }
}
