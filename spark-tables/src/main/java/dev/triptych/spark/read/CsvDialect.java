package dev.triptych.spark.read;

import com.univocity.parsers.common.TextParsingException;
import com.univocity.parsers.csv.CsvParser;
import com.univocity.parsers.csv.CsvParserSettings;
import dev.triptych.core.InvalidInputException;
import java.io.StringReader;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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

  private static final Pattern BLANKS_OR_QUOTED = Pattern.compile("(\"[^\"]*+\")|[ \t]++");

  /** Chooses the separator that splits the most rows into the same number of fields. */
  static CsvDialect detect(String name, String sample, @Nullable String requested) {
    Matcher hint = EXCEL_HINT.matcher(sample);
    if (requested != null || hint.lookingAt()) {
      return withQuoting(requested == null ? hint.group(1) : requested, sample);
    }
    CsvDialect best = withQuoting(",", sample);
    double bestScore = 0;
    for (String separator : SEPARATORS) {
      if (!sample.contains(separator) || (separator.equals(" ") && bestScore >= 0.5)) {
        continue;
      }
      CsvDialect dialect = withQuoting(separator, sample);
      List<List<String>> rows = dialect.parse(name, sample, SAMPLED_ROWS);
      int width = usualWidth(rows);
      double consistent =
          rows.stream().filter(row -> row.size() == width).count() / (double) rows.size();
      // The share of numbers breaks a tie such as 0,5;1,5 against a|b,1,2.
      double numeric =
          rows.stream()
              .flatMap(row -> row.stream().limit(100))
              .mapToInt(cell -> Cells.isNumber(cell) ? 1 : 0)
              .average()
              .orElse(0);
      double score = consistent + 0.001 * numeric;
      if (width > 1 && score > bestScore) {
        best = dialect;
        bestScore = score;
      }
    }
    return best;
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
