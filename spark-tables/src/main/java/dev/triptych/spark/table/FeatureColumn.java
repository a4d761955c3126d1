package dev.triptych.spark.table;

import java.util.List;

/**
 * How one input column becomes features.
 *
 * @param size number of features; 0 for hashed columns, which share theirs
 * @param mean replaces missing values of a numeric column
 * @param categories values of a one-hot column or of textual ids, in feature order
 * @param inUtc whether the categories come from timestamps, and were written in UTC
 */
public record FeatureColumn(
    String name, Kind kind, int size, double mean, List<String> categories, boolean inUtc) {
  /** The encodings. The two kinds of id are for the users and items of a ratings table. */
  public enum Kind {
    NUMERIC,
    ARRAY,
    VECTOR,
    ONE_HOT,
    HASHED,
    INTEGER_ID,
    TEXT_ID;

    boolean isCategorical() {
      return this == ONE_HOT || this == HASHED || this == TEXT_ID;
    }
  }

  public FeatureColumn {
    categories = List.copyOf(categories);
  }

  static FeatureColumn of(String name, Kind kind, int size) {
    return new FeatureColumn(name, kind, size, 0, List.of(), false);
  }

  /** Returns this column with what was learned from the training rows. */
  FeatureColumn fitted(Kind newKind, int newSize, double newMean, List<String> newCategories) {
    return new FeatureColumn(name, newKind, newSize, newMean, newCategories, inUtc);
  }
}
