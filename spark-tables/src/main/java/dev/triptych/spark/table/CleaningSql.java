package dev.triptych.spark.table;

import dev.triptych.spark.read.Cells;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.ml.feature.SQLTransformer;

/**
 * SQL that normalizes raw cells. It is saved with the model, so it uses only built-in functions and
 * gives the same result whether a column arrives as text or with an inferred type. It must not
 * depend on ANSI mode or the JVM's locale, as CAST and lower() do.
 */
final class CleaningSql {
  private CleaningSql() {}

  /** Refers to a column with any name, or to a field within it. */
  static String identifier(List<String> path) {
    String quoted =
        path.stream()
            .map(name -> "`" + name.replace("`", "``") + "`")
            .collect(Collectors.joining("."));
    // Spark substitutes ${...}, and SQLTransformer __THIS__, even between backticks.
    return quoted.contains("${") || quoted.contains("__THIS__")
        ? "IDENTIFIER(" + literal(quoted) + ")"
        : quoted;
  }

  static SQLTransformer select(String expressions) {
    return new SQLTransformer().setStatement("SELECT " + expressions + " FROM __THIS__");
  }

  static String replace(String text, String regex, String replacement) {
    return "regexp_replace(%s, %s, %s)".formatted(text, literal(regex), literal(replacement));
  }

  /** Avoids local times, which repeat when daylight saving time ends. */
  static String utc(String column) {
    return """
        if(typeof(%1$s) = 'timestamp', string(TIMESTAMP_NTZ'1970-01-01 00:00:00' \
        + make_dt_interval(0, 0, 0, 0.000001) * unix_micros(try_cast(%1$s AS TIMESTAMP_LTZ))), string(%1$s))"""
        .formatted(column);
  }

  /** In a Turkish locale lower() treats the letter I differently. No default marker has one. */
  static String lowerCase(String column, Cells cells) {
    return cells.markers().equals(Cells.MISSING)
        ? "lower(" + trimmed(column) + ")"
        : lowerCaseInAnyLocale(column);
  }

  static String lowerCaseInAnyLocale(String column) {
    return "lower(replace(replace(%s, 'I', 'i'), %s, %s))"
        .formatted(trimmed(column), literal("İ"), literal("İ".toLowerCase(Locale.ROOT)));
  }

  static String trimmed(String column) {
    return "btrim(string(%s), %s)".formatted(column, literal(Cells.PADDING));
  }

  static String markers(Cells cells) {
    return literals(markerTexts(cells));
  }

  static String literals(List<String> texts) {
    return texts.stream().map(CleaningSql::literal).collect(Collectors.joining(", "));
  }

  /** Returns the lowercase texts that stand for a missing value. */
  static List<String> markerTexts(Cells cells) {
    return Stream.concat(
            cells.markers().stream(), cells.numericMarkers().stream().map(String::valueOf))
        .toList();
  }

  /** Writes any text so that no parser setting or substitution can change it. */
  static String literal(String text) {
    return text.matches("[a-z0-9 ?#/<>.-]*")
        ? "'" + text + "'"
        : "string(X'" + HexFormat.of().formatHex(text.getBytes(StandardCharsets.UTF_8)) + "')";
  }
}
