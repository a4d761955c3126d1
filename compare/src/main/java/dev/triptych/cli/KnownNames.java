package dev.triptych.cli;

import dev.triptych.spark.table.RatingsEncoder;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;

/** Matches the IDs of an input with the saved users or items, however their numbers are spelled. */
final class KnownNames {
  private final Dataset<Row> known;
  private final boolean keepsZeros;

  /** Takes a table of {@link SavedInteractions}; a Spark job. */
  KnownNames(Dataset<Row> known) {
    this.known = known;
    keepsZeros =
        !known
            .groupBy(RatingsEncoder.normalized("name", false))
            .count()
            .filter("count > 1")
            .isEmpty();
  }

  /** Returns the spelling by which the IDs of a column are matched. */
  Column match(String column) {
    return RatingsEncoder.normalized(column, keepsZeros);
  }

  /** Returns the saved table with the column {@code match}. */
  Dataset<Row> keyed() {
    return known.withColumn("match", match("name"));
  }

  /**
   * Returns each ID of a single column once, as {@code match} and {@code key}, with any saved
   * columns.
   */
  Dataset<Row> matched(Dataset<Row> given) {
    return given
        .toDF("name")
        .groupBy(match("name").as("match"))
        .agg(functions.min("name").as("key"))
        .join(keyed().hint("merge"), "match", "left");
  }
}
