package dev.triptych.spark.read;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import java.io.Serializable;
import java.net.URI;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.commons.lang3.StringUtils;
import org.apache.hadoop.fs.Path;
import org.apache.spark.api.java.function.FlatMapFunction;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.catalog.ExternalCatalogUtils;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.unsafe.types.UTF8String;
import org.jspecify.annotations.Nullable;

/**
 * Puts the fields of parsed CSV records in a common order and sets their {@link RawTable#STATUS}.
 * An input record has {@code width} strings and then, if it is malformed, its text.
 *
 * @param header column names, which concatenated files repeat; empty if there is no header
 * @param trustsQuotes whether the user said that fields contain line breaks
 * @param categories the sampled values of the columns that have few, by index
 * @param partitions columns to append, whose values are in the paths of the files
 * @param layouts by {@link #key} of the file
 */
record CsvRecords(
    int width,
    List<String> header,
    String separator,
    boolean trustsQuotes,
    Map<Integer, Set<String>> categories,
    List<String> partitions,
    Map<String, Layout> layouts,
    SplitEncoding encoding)
    implements FlatMapFunction<Iterator<InternalRow>, InternalRow> {
  private static final UTF8String NEWLINE = UTF8String.fromString("\n");
  private static final UTF8String REPLACEMENT = UTF8String.fromString("\ufffd");

  /**
   * Where one file has its data.
   *
   * @param numSkipped records above the data, not counting empty ones
   * @param order the field that holds each column; empty if they are in order
   */
  record Layout(long numSkipped, List<Integer> order) implements Serializable {
    /** For data below the first {@code numRows} of these rows. */
    static Layout below(List<List<String>> rows, int numRows, List<Integer> order) {
      return new Layout(
          rows.stream().limit(numRows).filter(row -> !String.join("", row).isEmpty()).count(),
          order);
    }
  }

  /** Finds the columns in which values occur ten times on average. */
  static Map<Integer, Set<String>> categories(List<List<String>> rows, int width) {
    Map<Integer, Set<String>> values = new HashMap<>();
    for (List<String> row : rows) {
      for (int c = 0; c < width && row.size() == width; c++) {
        values.computeIfAbsent(c, unused -> new HashSet<>()).add(row.get(c));
      }
    }
    values.values().removeIf(seen -> 10 * seen.size() > rows.size());
    return values;
  }

  /** Returns the value in the innermost folder that is named after a partition column. */
  private static @Nullable UTF8String partitionValue(String file, String column) {
    String folder = "/" + ExternalCatalogUtils.escapePathName(column) + "=";
    String value =
        StringUtils.substringBefore(StringUtils.substringAfterLast(key(file), folder), "/");
    return value.equals(ExternalCatalogUtils.DEFAULT_PARTITION_NAME())
        ? null
        : UTF8String.fromString(ExternalCatalogUtils.unescapePathName(value));
  }

  /** Normalizes a file's URI, which Spark spells differently when listing and when reading. */
  static String key(String file) {
    return new Path(URI.create(file)).toString();
  }

  @Override
  public Iterator<InternalRow> call(Iterator<InternalRow> records) {
    return new Iterator<>() {
      private final RecordCursor cursor = new RecordCursor(true);
      private List<Integer> order = List.of();
      private Object[] ofFile = {};
      private long toSkip;
      private @Nullable Boolean isValidText; // Null until this split needs the check.

      @Override
      public boolean hasNext() {
        return records.hasNext();
      }

      @Override
      public InternalRow next() {
        InternalRow record = records.next();
        if (cursor.advance()) {
          Layout layout = layouts.get(key(cursor.file()));
          require(
              layout != null,
              "%s: appeared while the folder was being read; try again",
              cursor.file());
          order = Objects.requireNonNull(layout).order();
          toSkip = cursor.isFirstSplit() ? layout.numSkipped() : 0;
          isValidText = null;
          ofFile = partitions.stream().map(name -> partitionValue(cursor.file(), name)).toArray();
        }
        int status = width + ofFile.length;
        Object[] fields = new Object[status + 1];
        System.arraycopy(ofFile, 0, fields, width, ofFile.length);
        for (int c = 0; c < width; c++) {
          fields[c] = record.getUTF8String(order.isEmpty() ? c : order.get(c));
        }
        String malformed = record.isNullAt(width) ? null : record.getString(width);
        boolean isSkipped = isEmpty(fields, malformed) || toSkip-- > 0 || repeatsHeader(fields);
        fields[status] = UTF8String.fromString(isSkipped ? "" : error(fields, malformed));
        if (hasReplacement(record)) {
          isValidText = isValidText == null ? encoding.isValid() : isValidText;
          if (!isValidText) {
            fields[status] = UTF8String.fromString(SplitEncoding.expected(encoding.charset()));
          }
        }
        return new GenericInternalRow(fields);
      }
    };
  }

  private boolean hasReplacement(InternalRow record) {
    for (int c = 0; c <= width; c++) {
      if (!record.isNullAt(c) && record.getUTF8String(c).contains(REPLACEMENT)) {
        return true;
      }
    }
    return false;
  }

  private static String text(@Nullable Object field) {
    return field == null ? "" : Cells.trim(field.toString());
  }

  private boolean isEmpty(Object[] fields, @Nullable String malformed) {
    for (int c = 0; c < width; c++) {
      if (!text(fields[c]).isEmpty()) {
        return false;
      }
    }
    return malformed == null || Cells.trim(malformed.replace(separator, "")).isEmpty();
  }

  private boolean repeatsHeader(Object[] fields) {
    for (int c = 0; c < header.size(); c++) {
      if (!header.get(c).equals(text(fields[c]))) {
        return false;
      }
    }
    return header.stream().anyMatch(name -> !name.isEmpty() && !Cells.isNumber(name));
  }

  private @Nullable String error(Object[] fields, @Nullable String malformed) {
    if (malformed != null) {
      String wayOut =
          StringUtils.countMatches(malformed, '"') % 2 == 1
              ? "close the quote, or set %s if fields contain line breaks"
                  .formatted(Setting.MULTILINE)
              : "repair the row, or check %s and %s"
                  .formatted(Setting.SEPARATOR, Setting.SKIP_ROWS);
      return "expected %s columns, got %s; %s"
          .formatted(width, InputNotes.quoted(malformed.strip()), wayOut);
    }
    for (int c = 0; c < width; c++) {
      if (fields[c] instanceof UTF8String field
          && field.contains(NEWLINE)
          && holdsRows(fields, c)) {
        return "expected a closing quote after %s, but the field contains the following rows; remove the stray quote%s"
            .formatted(
                InputNotes.quoted(text(field).lines().findFirst().orElse("")),
                trustsQuotes ? "" : ", or set " + Setting.MULTILINE + " if it is meant");
      }
    }
    return null;
  }

  /** Two stray quotes in one column swallow the rows between them, and keep the field count. */
  private boolean holdsRows(Object[] fields, int c) {
    List<String[]> lines =
        fields[c]
            .toString()
            .lines()
            .filter(line -> !line.isBlank())
            .map(line -> StringUtils.splitByWholeSeparatorPreserveAllTokens(line, separator))
            .toList();
    if (width == 1 || lines.size() < 2) {
      return false;
    }
    List<String[]> later = lines.subList(1, lines.size());
    if (c == width - 1
        && later.stream().allMatch(cells -> cells.length >= width)
        && (width > 3 || lines.size() > 5)) {
      return true;
    }
    String[] last = lines.get(lines.size() - 1);
    if (trustsQuotes
        || lines.get(0).length != width - c
        || last.length != c + 1
        || !later.stream().limit(later.size() - 1L).allMatch(cells -> cells.length == width)) {
      return false;
    }
    // Two lines contain no whole row, so the cells around their break must be known values.
    IntFunction<String> cell = j -> Cells.trim(j < c ? last[j] : lines.get(0)[j - c]);
    if (lines.size() == 2
        && categories.entrySet().stream()
            .anyMatch(
                each ->
                    each.getKey() != c && !each.getValue().contains(cell.apply(each.getKey())))) {
      return false;
    }
    // Prose can have the same number of separators, but not the same kinds of cell between them.
    boolean resemblesRow =
        IntStream.range(1, width - c).allMatch(j -> resembles(lines.get(0)[j], fields[c + j]));
    return resemblesRow
        && later.stream()
            .allMatch(
                cells ->
                    IntStream.range(0, cells.length)
                        .allMatch(j -> j == c || resembles(cells[j], fields[j])))
        && !isProse(fields, lines);
  }

  private static boolean resembles(String cell, @Nullable Object field) {
    String text = Cells.trim(cell);
    return !Cells.isNumber(text(field))
        || Cells.isNumber(text)
        || Cells.MISSING.contains(text.toLowerCase(Locale.ROOT));
  }

  /** Without any number to go by, a space after every separator shows punctuation. */
  private boolean isProse(Object[] fields, List<String[]> lines) {
    return IntStream.range(0, width).noneMatch(j -> Cells.isNumber(text(fields[j])))
        && !separator.equals("\t")
        && lines.stream()
            .flatMap(cells -> Arrays.stream(cells).skip(1))
            .allMatch(cell -> cell.isEmpty() || cell.startsWith(" "));
  }
}
