package dev.triptych.spark.read;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.DoublePredicate;
import java.util.stream.IntStream;
import org.apache.commons.lang3.StringUtils;

/**
 * What stands above the data of a CSV file.
 *
 * @param numTitleRows rows above the header, or above the data if there is no header
 * @param names as written, one per column; empty if there is no header
 * @param width number of columns
 */
record CsvHeader(int numTitleRows, List<String> names, int width) {
  private static final int MAX_TITLE_ROWS = 50;
  private static final int COMPARED_ROWS = 500;

  private enum Verdict {
    HEADER,
    PROBABLY_HEADER,
    AMBIGUOUS,
    PROBABLY_DATA,
    DATA
  }

  /**
   * Finds the header by comparing the first row of full width with the rows below it.
   *
   * @param expectedNames as in {@link DataFiles#table}
   */
  static CsvHeader detect(
      String file,
      List<List<String>> rows,
      ReadOptions options,
      Collection<String> expectedNames,
      InputNotes notes) {
    Integer requested = options.skipRows();
    int start = requested == null ? countTitles(rows) : requested;
    require(start < rows.size(), "%s: no examples (empty)", file);
    List<String> first = new ArrayList<>(rows.get(start));
    List<List<String>> body =
        rows.stream()
            .skip(start + 1L)
            .filter(row -> !row.equals(first))
            .limit(COMPARED_ROWS)
            .toList();
    if (body.size() > 1 && body.stream().allMatch(row -> row.size() == first.size() + 1)) {
      // Either a separator ends each data row, or R's write.table left the row names unnamed.
      if (body.stream().allMatch(row -> row.get(first.size()).isEmpty())) {
        first.add("");
      } else if (body.stream().map(row -> row.get(0)).distinct().count() == body.size()) {
        first.add(0, "");
      }
    }

    Boolean header = options.header();
    Verdict verdict =
        header == null
            ? judge(first, body, new Cells(options.missingValues()), expectedNames)
            : header ? Verdict.HEADER : Verdict.DATA;
    String row = "row %d (%s)".formatted(start + 1, InputNotes.quoted(String.join(",", first)));
    require(
        verdict != Verdict.AMBIGUOUS,
        "%1$s: cannot tell whether %2$s is a header or data; set %3$s true or %3$s false",
        file,
        row,
        Setting.HEADER);
    if (verdict == Verdict.PROBABLY_HEADER) {
      notes.warn(
          "%s: reading %s as a header; if it is data, set %s false"
              .formatted(file, row, Setting.HEADER));
    } else if (verdict == Verdict.PROBABLY_DATA) {
      notes.warn(
          "%s: reading %s as data; if it is a header, set %s true"
              .formatted(file, row, Setting.HEADER));
    }
    if (verdict == Verdict.HEADER || verdict == Verdict.PROBABLY_HEADER) {
      return new CsvHeader(start, List.copyOf(first), first.size());
    }
    // Without a header below them, sparse rows are data rather than titles.
    int width = CsvDialect.usualWidth(rows.subList(start, rows.size()));
    long numRemarks = rows.stream().limit(start).takeWhile(each -> isRemark(each, width)).count();
    return new CsvHeader(requested != null ? start : (int) numRemarks, List.of(), width);
  }

  private static boolean isRemark(List<String> row, int width) {
    return row.size() != width
        && (row.size() == 1 || StringUtils.startsWithAny(row.get(0), "#", "sep="));
  }

  /** Counts the leading rows that are comments, or start with text and are mostly empty. */
  private static int countTitles(List<List<String>> rows) {
    int width = CsvDialect.usualWidth(rows);
    long filled =
        rows.stream()
            .limit(COMPARED_ROWS)
            .filter(row -> row.size() == width)
            .mapToLong(CsvHeader::numFilled)
            .max()
            .orElse(0);
    for (int r = 0; r < Math.min(rows.size(), MAX_TITLE_ROWS); r++) {
      List<String> row = rows.get(r);
      boolean isComment = row.get(0).startsWith("#") && row.size() != width;
      boolean isIndexedHeader = row.get(0).isEmpty() && width > 1 && numFilled(row) == width - 1;
      if (!isComment
          && (2 * numFilled(row) > filled || Cells.isNumber(row.get(0)) || isIndexedHeader)) {
        return r;
      }
    }
    return 0;
  }

  private static long numFilled(List<String> row) {
    return row.stream().filter(cell -> !cell.isEmpty()).count();
  }

  private static Verdict judge(
      List<String> first, List<List<String>> body, Cells cells, Collection<String> expectedNames) {
    Set<String> expected = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    expected.addAll(expectedNames);
    List<Double> numbers = new ArrayList<>();
    int numWords = 0;
    int wordsAboveNumbers = 0;
    int recurringWords = 0;
    boolean hasCategories = false;
    boolean hasOnlyIntegers = true;
    for (int c = 0; c < first.size(); c++) {
      String top = first.get(c);
      List<String> below = column(body, c, cells);
      hasOnlyIntegers &= below.stream().allMatch(StringUtils::isNumeric);
      if (cells.isMissing(top)) {
        continue;
      }
      if (Cells.isNumber(top)) {
        numbers.add(DecimalMark.POINT.parse(top));
        continue;
      }
      numWords++;
      if (below.contains(top)) {
        recurringWords++;
      } else if (expected.contains(top)) {
        return Verdict.HEADER;
      } else if (below.stream().filter(Cells::isNumber).count() > 0.8 * below.size()) {
        wordsAboveNumbers++;
      } else {
        hasCategories |= below.stream().distinct().count() * 2 < below.size();
      }
    }
    if (wordsAboveNumbers > 0) {
      // Years or wavelengths may name columns, but they come in order.
      boolean ordered = stepsAre(numbers, step -> step > 0) || stepsAre(numbers, step -> step < 0);
      return wordsAboveNumbers >= numbers.size() && wordsAboveNumbers >= recurringWords
          ? Verdict.HEADER
          : ordered && recurringWords == 0 ? Verdict.PROBABLY_HEADER : Verdict.AMBIGUOUS;
    }
    if (numbers.size() > 1 && recurringWords == 0 && stepsAre(numbers, step -> step == 1)) {
      // pandas names unnamed columns 0, 1, 2, ...
      if (numbers.get(0) == 0 && numbers.size() > 2) {
        return hasOnlyIntegers ? Verdict.PROBABLY_DATA : Verdict.PROBABLY_HEADER;
      }
      if (numWords > 0) {
        return hasCategories ? Verdict.PROBABLY_HEADER : Verdict.PROBABLY_DATA;
      }
    }
    if (!numbers.isEmpty() || 2 * recurringWords >= numWords || expected.contains("_c0")) {
      return Verdict.DATA;
    }
    return (hasCategories && recurringWords == 0) || body.isEmpty()
        ? Verdict.HEADER
        : Verdict.AMBIGUOUS;
  }

  private static List<String> column(List<List<String>> rows, int index, Cells cells) {
    return rows.stream()
        .filter(row -> index < row.size())
        .map(row -> row.get(index))
        .filter(cell -> !cells.isMissing(cell))
        .toList();
  }

  private static boolean stepsAre(List<Double> numbers, DoublePredicate condition) {
    return IntStream.range(1, numbers.size())
        .allMatch(i -> condition.test(numbers.get(i) - numbers.get(i - 1)));
  }

  /** Returns the number of rows above the data. */
  int numRows() {
    return numTitleRows + (names.isEmpty() ? 0 : 1);
  }
}
