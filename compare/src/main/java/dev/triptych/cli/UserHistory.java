package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.family.ratings.FeedbackPlan;
import dev.triptych.experiment.LoadedRatings;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.recommendation.Recommender;
import dev.triptych.spark.data.DataSource;
import dev.triptych.spark.data.InputLoader;
import dev.triptych.spark.model.TopLists;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.table.ColumnOptions;
import dev.triptych.spark.table.RatingsEncoder;
import java.util.Objects;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.expressions.Window;
import org.apache.spark.sql.functions;

/**
 * Solves for the users of some rows like the training data, with the items of a saved model fixed.
 */
record UserHistory(SavedInteractions saved, SavedInteractions.Feedback feedback) {
  static UserHistory of(SavedInteractions saved) {
    require(
        saved.feedback() != null,
        "--history: an earlier release wrote this model, without how to read its rows; train it again");
    return new UserHistory(saved, Objects.requireNonNull(saved.feedback()));
  }

  /** Returns each user's {@code key}, {@code id}, {@code seen} items and any {@code features}. */
  Dataset<Row> users(
      SparkSession spark,
      ALSModel model,
      DataSource source,
      ReadOptions reading,
      InputNotes notes) {
    RawTable raw = InputLoader.table(spark, source, reading, feedback.columns(), notes);
    Dataset<Row> rows =
        new RatingsEncoder(reading, ColumnOptions.ofLabel(null), notes)
            .history(raw, feedback.columns());
    KnownNames knownUsers = new KnownNames(saved.table(spark, "users"));
    KnownNames knownItems = new KnownNames(saved.table(spark, "items"));
    Dataset<Row> users =
        knownUsers
            .matched(rows.select("user"))
            .select(
                functions.col("match"),
                functions.col("key"),
                functions.col("seen").as("earlier"),
                functions.row_number().over(Window.orderBy("match")).as("id"));
    Dataset<Row> ratings =
        rows.select(
                knownUsers.match("user").as("match"),
                knownItems.match("item").as("item"),
                functions.col("rating"))
            .join(users.selectExpr("match", "id AS user"), "match")
            .toDF("ofUser", "match", "rating", "user")
            .join(knownItems.keyed().select("match", "id"), "match")
            .selectExpr("user", "id AS item", "rating");
    long numKnown = ratings.count();
    require(
        numKnown > 0,
        "--history: expected an item that the model knows, got none in %s",
        raw.name());
    notes.add("History", InputNotes.count(numKnown, "row") + " with an item that the model knows");
    Dataset<Row> pairs = TopLists.seen(ratings);
    return TopLists.joined(TopLists.joined(users, pairs), solved(model, ratings))
        .selectExpr(
            "key",
            "id",
            "array_union(nvl(seen, array()), nvl(earlier, array())) AS seen",
            "features");
  }

  private Dataset<Row> solved(ALSModel model, Dataset<Row> rows) {
    Double penalty = feedback.implicitLambda();
    Dataset<Row> ratings = penalty == null ? rows : LoadedRatings.confidences(rows, true);
    ALS estimator =
        penalty == null
            ? null
            : new ALS().setImplicitPrefs(true).setAlpha(FeedbackPlan.ALPHA).setRegParam(penalty);
    // The model's own users have other numbers.
    return Recommender.ofHistory(model, ratings, estimator)
        .userFactors()
        .join(ratings.selectExpr("user AS id"), "id", "left_semi");
  }
}
