package dev.triptych.spark.read;

import com.univocity.parsers.common.TextParsingException;
import com.univocity.parsers.csv.CsvParser;
import com.univocity.parsers.csv.CsvParserSettings;
import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.read.RawTable.Notation;
import java.io.StringReader;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How delimited text is split into fields.
 *
 * @param separator a space stands for any run of spaces and tabs
 */
record CsvDialect(String separator, char quote, char escape) {
  /** In order of preference: commas and spaces also occur inside fields. */
  private static final List<String> SEPARATORS = List.of("\t", ";", "::", "|", "\1", ",", " ");

  private static final int SAMPLED_ROWS = 200;
  private static final Pattern EXCEL_HINT = Pattern.compile("sep=(.)\n");

  /** A field that is itself several: padded for alignment, or three numbers. */
  private static final Pattern ALIGNED = Pattern.compile("  |^[-\\d.]++ [-\\d.]++ [-\\d.]++$");

  private static final Pattern BLANKS_OR_QUOTED = Pattern.compile("(\"[^\"]*+\")|[ \t]++");

  /** Chooses the separator that splits the most rows into the same number of fields. */
  static CsvDialect detect(String name, String sample, @Nullable String requested) {
    Matcher hint = EXCEL_HINT.matcher(sample);
    if (requested != null || hint.lookingAt()) {
      return withQuoting(requested == null ? hint.group(1) : requested, sample);
    }
    CsvDialect best = withQuoting(",", sample);
    List<List<String>> bestRows = List.of();
    for (String separator : SEPARATORS) {
      if (!sample.contains(separator)
          || (separator.equals(" ") && score(bestRows) >= 0.5 && !best.isAligned(bestRows))) {
        continue;
      }
      CsvDialect dialect = withQuoting(separator, sample);
      List<List<String>> rows = dialect.parse(name, sample, SAMPLED_ROWS);
      if (usualWidth(rows) > 1 && score(rows) > score(bestRows)) {
        best = dialect;
        bestRows = rows;
      }
    }
    return best;
  }

  /** Returns the share of the rows that have the usual width. */
  private static double score(List<List<String>> rows) {
    int width = usualWidth(rows);
    // The share of numbers breaks a tie such as 0,5;1,5 against a|b,1,2.
    return share(rows.stream(), row -> row.size() == width)
        + 0.001 * share(rows.stream().flatMap(row -> row.stream().limit(100)), Cells::isNumber);
  }

  private static <T> double share(Stream<T> all, Predicate<T> condition) {
    return all.mapToInt(each -> condition.test(each) ? 1 : 0).average().orElse(0);
  }

  /** Returns whether tabs are only some of the blanks between the columns. */
  private boolean isAligned(List<List<String>> rows) {
    return separator.equals("\t")
        && share(rows.stream(), row -> row.stream().anyMatch(ALIGNED.asPredicate())) > 0.5;
  }

  /** Returns the separator of the training data, unless this one fits its columns better. */
  CsvDialect orTrained(String name, String sample, Notation trained, Collection<String> columns) {
    CsvDialect earlier = withQuoting(trained.separator(), sample);
    List<List<String>> own = parse(name, sample, SAMPLED_ROWS);
    List<List<String>> rows = earlier.parse(name, sample, SAMPLED_ROWS);
    long lead = numNames(rows, columns) - numNames(own, columns);
    // The label may be absent. Spaces also separate the words of a single column.
    IntPredicate fits = width -> width == columns.size() || width == columns.size() - 1;
    boolean isBetter =
        fits.test(usualWidth(rows))
            && (isWhitespace()
                || (usualWidth(rows) > 1
                    && (!fits.test(usualWidth(own)) || score(rows) >= score(own))));
    return lead > 0 || (lead == 0 && isBetter) ? earlier : this;
  }

  /** Counts the known names in the first row of the usual width. */
  private static long numNames(List<List<String>> rows, Collection<String> names) {
    Set<String> known = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    known.addAll(names);
    int width = usualWidth(rows);
    return rows.stream()
        .filter(row -> row.size() == width)
        .limit(1)
        .flatMap(List::stream)
        .filter(known::contains)
        .count();
  }

  private static CsvDialect withQuoting(String separator, String sample) {
    char quote = !sample.contains("\"") && sample.contains("'" + separator + "'") ? '\'' : '"';
    // Spark's own writer escapes quotes with a backslash, whereas RFC 4180 doubles them.
    boolean hasBackslashes =
        Pattern.compile("\\\\\"(?!\"|\n|$|" + Pattern.quote(separator) + ")")
            .matcher(sample)
            .find();
    return new CsvDialect(separator, quote, hasBackslashes ? '\\' : quote);
  }

  /** Returns the most frequent number of fields; a tie goes to the earlier row. */
  static int usualWidth(List<List<String>> rows) {
    Map<Integer, Integer> counts = new LinkedHashMap<>();
    rows.forEach(row -> counts.merge(row.size(), 1, Integer::sum));
    return counts.entrySet().stream()
        .max(Map.Entry.comparingByValue())
        .map(Map.Entry::getKey)
        .orElse(0);
  }

  boolean isWhitespace() {
    return separator.equals(" ");
  }

  /** Reduces the blanks between the fields of an aligned line to single spaces. */
  static String collapseBlanks(String line) {
    return BLANKS_OR_QUOTED
        .matcher(line.strip())
        .replaceAll(match -> match.group(1) == null ? " " : "$1");
  }

  /** Splits the first non-blank rows into trimmed cells, with the parser that Spark uses. */
  List<List<String>> parse(String name, String sample, int maxRows) {
    return split(name, sample, maxRows).stream()
        .map(row -> Arrays.stream(row).map(Cells::trim).toList())
        .toList();
  }

  boolean hasLineBreaksInFields(String name, String sample) {
    return sample.indexOf(quote) >= 0
        && split(name, sample, Integer.MAX_VALUE).stream()
            .flatMap(Arrays::stream)
            .anyMatch(cell -> cell != null && cell.contains("\n"));
  }

  private List<String[]> split(String name, String sample, int maxRows) {
    CsvParserSettings settings = new CsvParserSettings();
    settings.getFormat().setDelimiter(separator);
    settings.getFormat().setQuote(quote);
    settings.getFormat().setQuoteEscape(escape);
    settings.getFormat().setLineSeparator("\n");
    settings.setCommentProcessingEnabled(false);
    settings.setReadInputOnSeparateThread(false);
    settings.setMaxCharsPerColumn(-1);
    settings.setMaxColumns(RawTable.MAX_COLUMNS);
    settings.setNumberOfRecordsToRead(maxRows);
    String text =
        sample
            .lines()
            .filter(line -> !line.isBlank())
            .map(line -> isWhitespace() ? collapseBlanks(line) : line)
            .collect(Collectors.joining("\n"));
    try {
      return new CsvParser(settings).parseAll(new StringReader(text));
    } catch (TextParsingException e) {
      throw new InvalidInputException(RawTable.tooManyColumns(name), e);
    }
  }

  /** Names the separator for the summary. */
  String description() {
    return "separator "
        + switch (separator) {
          case "\t" -> "tab";
          case " " -> "space";
          default -> InputNotes.quoted(separator);
        };
  }
}
