package dev.triptych.spark.table;

import java.util.Collection;
import java.util.List;

/**
 * How one input column becomes features.
 *
 * @param size number of features; 0 for hashed columns, which share theirs
 * @param mean replaces missing values of a numeric column
 * @param categories values of a one-hot column, tags or textual ids, in feature order; of a hashed
 *     column, one value that shows that it {@link #keepsSpelling}
 * @param inUtc whether the categories or dates come from instants, and were written in UTC
 * @param unit of a numeric column or of dates that are numbers, or an empty string
 * @param refusesInstants whether an instant does not tell which time was written, because the dates
 *     were {@code timestamp_ntz}, or text with zone names or with offsets in only some cells
 * @param separator of tags in text, or an empty string
 * @param path the names that lead to a field of a struct; empty for a column of the table
 */
public record FeatureColumn(
    String name,
    Kind kind,
    int size,
    double mean,
    List<String> categories,
    boolean inUtc,
    String unit,
    DateParts date,
    Words words,
    boolean refusesInstants,
    String separator,
    List<String> path,
    CellRules rules) {
  /** The encodings. The two kinds of id are for the users and items of a ratings table. */
  public enum Kind {
    NUMERIC,
    ARRAY,
    VECTOR,
    ONE_HOT,
    HASHED,
    INTEGER_ID,
    TEXT_ID,
    TEXT,
    DATE,
    TAGS,
    /** Indicators for some values of a column that is also {@link #NUMERIC}. */
    LEVELS;

    boolean isCategorical() {
      return this == ONE_HOT || this == HASHED || this == TEXT_ID;
    }

    /** Returns true if the features are parts of a cell. */
    boolean hasParts() {
      return this == TEXT || this == DATE || this == TAGS;
    }
  }

  public FeatureColumn {
    categories = List.copyOf(categories);
    path = List.copyOf(path);
  }

  /** Creates a column without a unit, date parts or words. */
  public FeatureColumn(
      String name, Kind kind, int size, double mean, List<String> categories, boolean inUtc) {
    this(
        name,
        kind,
        size,
        mean,
        categories,
        inUtc,
        "",
        DateParts.NONE,
        Words.NONE,
        false,
        "",
        List.of(),
        CellRules.NONE);
  }

  /** Returns true if it has categories such as 1.1 and 1.10, which are equal as numbers. */
  public boolean keepsSpelling() {
    return kind.isCategorical() && Spellings.of(categories) != Spellings.BY_VALUE;
  }

  /** Returns the categories as the cleaned column spells them. */
  List<String> cleanedCategories() {
    return rules.ignoresCase()
        ? categories.stream().map(each -> Spellings.folded(each, true)).toList()
        : categories;
  }

  /** Returns true for dates that are numbers: Unix times, or digits such as 20240131. */
  public boolean hasUnixTimes() {
    return kind == Kind.DATE && !unit.isEmpty();
  }

  static FeatureColumn ofNumbers(String name, double mean, String unit, boolean readsRanges) {
    return of(name, Kind.NUMERIC, 1)
        .with(Kind.NUMERIC, 1, mean, List.of(), unit, CellRules.ofNumbers(List.of(), readsRanges));
  }

  static FeatureColumn ofDates(
      String name, DateParts date, String unit, boolean inUtc, boolean refusesInstants) {
    return new FeatureColumn(
        name,
        Kind.DATE,
        date.size(),
        0,
        List.of(),
        inUtc,
        unit,
        date,
        Words.NONE,
        refusesInstants,
        "",
        List.of(),
        CellRules.NONE);
  }

  static FeatureColumn ofText(String name, Words words) {
    return new FeatureColumn(
        name,
        Kind.TEXT,
        words.idf().size(),
        0,
        List.of(),
        false,
        "",
        DateParts.NONE,
        words,
        false,
        "",
        List.of(),
        CellRules.NONE);
  }

  static FeatureColumn ofTags(String name, String separator, List<String> tags) {
    return new FeatureColumn(
        name,
        Kind.TAGS,
        tags.size(),
        0,
        tags,
        false,
        "",
        DateParts.NONE,
        Words.NONE,
        false,
        separator,
        List.of(),
        CellRules.NONE);
  }

  static FeatureColumn of(String name, Kind kind, int size) {
    return new FeatureColumn(name, kind, size, 0, List.of(), false);
  }

  /** Returns this column with what was learned from the training rows. */
  FeatureColumn fitted(Kind newKind, int newSize, double newMean, List<String> newCategories) {
    return with(newKind, newSize, newMean, newCategories, unit, rules);
  }

  FeatureColumn withRules(CellRules newRules) {
    return with(kind, size, mean, categories, unit, newRules);
  }

  /** Returns the indicators of these values of a numeric column. */
  FeatureColumn levels(Collection<Double> values) {
    return fitted(Kind.LEVELS, values.size(), 0, values.stream().map(String::valueOf).toList());
  }

  private FeatureColumn with(
      Kind kind, int size, double mean, List<String> categories, String unit, CellRules rules) {
    return new FeatureColumn(
        name,
        kind,
        size,
        mean,
        categories,
        inUtc,
        unit,
        date,
        words,
        refusesInstants,
        separator,
        path,
        rules);
  }

  FeatureColumn at(List<String> names) {
    return new FeatureColumn(
        name,
        kind,
        size,
        mean,
        categories,
        inUtc,
        unit,
        date,
        words,
        refusesInstants,
        separator,
        names,
        rules);
  }
}
