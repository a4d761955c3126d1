package dev.triptych.spark.table;

import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/** Recognizes a first or last row that holds the sums of the others, in any language. */
final class TotalsRow {
  private static final int MIN_TERMS = 5;

  /** Published sums are often taken before the terms are rounded. */
  private static final double TOLERANCE = 1e-3;

  private TotalsRow() {}

  /**
   * Returns the table without its row of totals, or null if it has none.
   *
   * @param isPlain tells the columns whose numbers are all to be kept
   */
  static @Nullable RawTable removed(ProfiledTable table, IntPredicate isPlain, InputNotes notes) {
    RawTable raw = table.raw();
    for (LabeledSample.Entry row : table.profile().firstAndLastRow()) {
      List<Integer> filled =
          IntStream.range(0, raw.width()).filter(c -> table.number(row, c) > 0).boxed().toList();
      List<Integer> sums =
          filled.stream().filter(c -> isSum(table.numbers(c), table.number(row, c))).toList();
      // The row's other cells are a title, blanks or averages.
      boolean hasTitle =
          IntStream.range(0, raw.width()).anyMatch(c -> Double.isNaN(table.number(row, c)));
      if (!sums.isEmpty()
          && (hasTitle ? 4 : 1) * sums.size() >= filled.size()
          && sums.stream().noneMatch(isPlain::test)) {
        int c = sums.get(0);
        notes.add(
            "Left out",
            "a row of totals in %s, which sums %s"
                .formatted(
                    raw.name(), InputNotes.list(sums.stream().map(raw::shownName).toList())));
        return raw.withRecords(
            raw.records()
                .withColumn(
                    RawTable.STATUS,
                    functions.coalesce(
                        functions.col(RawTable.STATUS),
                        functions.when(table.number(c).equalTo(table.number(row, c)), ""))));
      }
    }
    return null;
  }

  private static boolean isSum(ColumnProfile.Numbers numbers, double value) {
    return numbers.invalid.count == 0
        && numbers.count - numbers.zero.count > MIN_TERMS
        && value == numbers.max
        && value > -numbers.min * MIN_TERMS
        && Math.abs(numbers.sum - 2 * value) <= TOLERANCE * value;
  }
}
