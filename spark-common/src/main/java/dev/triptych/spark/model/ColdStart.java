package dev.triptych.spark.model;

import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;

/**
 * Predictions for pairs with an unknown user or item. Internal; public for the command line.
 *
 * @param byUser the {@code id} of each known user, and its {@code value} for an unknown item
 * @param byItem the same for each known item
 * @param otherwise the prediction if both are unknown
 */
public record ColdStart(Dataset<Row> byUser, Dataset<Row> byItem, double otherwise) {
  /** A bias shrinks as if this many further ratings equaled the mean. */
  private static final int PRIOR_RATINGS = 3;

  /** Predicts the mean rating plus the bias of the known side. */
  public static ColdStart ofRatings(Dataset<Row> ratings, double mean) {
    Column value =
        functions
            .sum("rating")
            .plus(PRIOR_RATINGS * mean)
            .divide(functions.count("rating").plus(PRIOR_RATINGS));
    return new ColdStart(by(ratings, "user", value), by(ratings, "item", value), mean);
  }

  /** Predicts the share of the users who have an item. */
  public static ColdStart ofEvents(Dataset<Row> pairs, int numUsers) {
    Dataset<Row> shares = by(pairs, "item", functions.count("user").divide(numUsers));
    return new ColdStart(shares.limit(0), shares, 0);
  }

  private static Dataset<Row> by(Dataset<Row> rows, String side, Column value) {
    return rows.groupBy(side).agg(value).toDF("id", "value");
  }

  /** Returns by how much this lowers the sum of squared errors, against {@code otherwise} alone. */
  public double gain(Dataset<Row> test) {
    Column rating = functions.col("rating");
    Column predicted =
        functions.coalesce(
            functions.col("ofItem"), functions.col("ofUser"), functions.lit(otherwise));
    Column gain =
        functions.pow(rating.minus(otherwise), 2).minus(functions.pow(rating.minus(predicted), 2));
    return test.join(byUser.toDF("user", "ofUser"), "user", "left")
        .join(byItem.toDF("item", "ofItem"), "item", "left")
        .filter("ofUser IS NULL OR ofItem IS NULL")
        .agg(functions.coalesce(functions.sum(gain), functions.lit(0.0)))
        .first()
        .getDouble(0);
  }

  /** Returns the values of the items or of the users as a model whose other side has only ID 0. */
  public ALSModel model(boolean ofItems) {
    Dataset<Row> values =
        (ofItems ? byItem : byUser).selectExpr("id", "array(float(value)) AS features");
    Dataset<Row> anyone = values.sparkSession().sql("SELECT 0 AS id, array(float(1)) AS features");
    return new ALSModel(
            Identifiable.randomUID("triptych"),
            1,
            ofItems ? anyone : values,
            ofItems ? values : anyone)
        .setColdStartStrategy("nan");
  }
}
