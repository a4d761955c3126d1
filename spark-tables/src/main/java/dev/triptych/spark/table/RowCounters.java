package dev.triptych.spark.table;

import dev.triptych.core.Setting;
import java.util.regex.Pattern;

/**
 * Tells row numbers and IDs from a time index. Both count the rows, and both can follow the label:
 * the first only because the file is sorted by it, the second with noise.
 */
final class RowCounters {
  static final Pattern ID_NAME = Pattern.compile("(?i:(.*[-_ .])?id)|.*[a-z]I[dD]");
  private static final Pattern INDEX_NAME = Pattern.compile("index|level_0|X");
  private static final Pattern COUNTER_NAME =
      Pattern.compile("(?i)(.*(id|index|idx|num|number|#)|(.*[-_ .])?(n[or]|row|obs|case))\\.?");
  private static final Pattern TIME_NAME =
      Pattern.compile("(?i)t|.*(time|date|year|quarter|month|week|day|hour|period|step|trend).*");

  private RowCounters() {}

  /** Recognizes an index that pandas' reset_index or R's read.csv turned into a named column. */
  static boolean isNamedIndex(ProfiledColumn column) {
    return hasName(column, INDEX_NAME)
        && column.table().raw().width() > 2
        && countsFromStart(column);
  }

  /** Returns whether a column has another integer in each row, and may only identify it. */
  static boolean isCandidate(ProfiledColumn column, SampleFit fit) {
    ColumnProfile.Numbers numbers = column.numbers();
    // A counter of which some rows were removed is still dense.
    boolean isDense = numbers.max - numbers.min < 2.0 * (double) numbers.count;
    boolean isUniqueId =
        hasName(column, isDense ? COUNTER_NAME : ID_NAME)
            && !numbers.hasFractions
            && numbers.count > ColumnProfile.FEW_VALUES
            && fit.counts(fit.column(column)).values().stream().allMatch(count -> count == 1);
    return !hasName(column, TIME_NAME) && (isUniqueId || countsFromStart(column));
  }

  /** Decides on a candidate, after the other columns have been added to {@code fit}. */
  static boolean isUseless(ProfiledColumn column, SampleFit fit, boolean isOnlyFeature) {
    double[] x = fit.column(column);
    if (hasName(column, COUNTER_NAME)) {
      return fit.sortsLabels(x) || !fit.hasTrend(x);
    }
    column
        .table()
        .raw()
        .check(
            isOnlyFeature || !fit.sortsLabels(x),
            "column %s counts the rows, which are sorted by the label; list it in %s if it is a row number, else in %s",
            column.shownName(),
            Setting.IGNORE_COLUMNS,
            Setting.NUMERIC_COLUMNS);
    return false;
  }

  private static boolean hasName(ProfiledColumn column, Pattern name) {
    return name.matcher(column.name()).matches();
  }

  private static boolean countsFromStart(ProfiledColumn column) {
    ColumnProfile.Numbers numbers = column.numbers();
    long n = column.table().profile().numRows;
    return n > ColumnProfile.FEW_VALUES
        && numbers.count == n
        && !numbers.hasFractions
        && (numbers.min == 0 || numbers.min == 1)
        && numbers.max - numbers.min == n - 1.0
        && Math.abs(numbers.sum / n - (numbers.min + numbers.max) / 2) < 1e-9 * n;
  }
}
