package dev.triptych.spark.table;

import dev.triptych.spark.read.Cells;
import dev.triptych.spark.read.DecimalMark;
import dev.triptych.spark.read.ReadOptions.DateOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * SQL that normalizes raw cells. It is saved with the model, so it uses only built-in functions and
 * gives the same result whether a column arrives as text or with an inferred type. It must not
 * depend on ANSI mode or the JVM's locale, as CAST and lower() do.
 */
final class CleaningSql {
  /** The category of all missing values. */
  static final String MISSING_CATEGORY = "(missing)";

  /** What a column must hold if {@link FeatureColumn#refusesInstants}. */
  static final String AS_WRITTEN = "the times as written, in text or timestamp_ntz";

  static final String CODES_AS_TEXT =
      "text, because codes such as 1.1 and 1.10, or 7 and 007, differ";

  private CleaningSql() {}

  /** Reads a column as {@link DecimalMark#parse} does. Text that is not a number fails the job. */
  static String number(
      String column, DecimalMark decimal, Cells cells, String unit, boolean readsRanges) {
    String text = lowerCase(column, cells);
    String digits = unit.isEmpty() ? trimmed(column) : Units.stripSql(trimmed(column), unit);
    UnaryOperator<String> parse =
        cell ->
            "try_cast(translate(if(%1$s RLIKE %2$s, regexp_replace(%1$s, %3$s, ''), %1$s), %4$s, '.-') AS DOUBLE)"
                .formatted(
                    cell,
                    literal(decimal.groupedRegex()),
                    literal(decimal.groupingRegex()),
                    literal(decimal.mark() + "−"));
    String parsed = parse.apply(digits) + (readsRanges ? ", " + Ranges.sql(digits, parse) : "");
    String value =
        """
        CASE WHEN typeof(%1$s) NOT LIKE 'string%%' THEN nanvl(try_cast(%1$s AS DOUBLE), NULL) \
        WHEN %1$s IS NULL OR %2$s IN (%3$s) THEN NULL WHEN %2$s = 'true' THEN 1 WHEN %2$s = 'false' THEN 0 \
        ELSE coalesce(%4$s, raise_error('expected a number, got ' || %2$s)) END"""
            .formatted(column, text, markers(cells), parsed);
    return without(value, cells.numericMarkers());
  }

  /** Replaces these numbers by null. */
  static String without(String number, List<Double> markers) {
    return markers.isEmpty()
        ? number
        : "if(%1$s IN (%2$s), NULL, %1$s)"
            .formatted(
                number,
                markers.stream().map(marker -> marker + "D").collect(Collectors.joining(", ")));
  }

  /** Reads a column of numbers or nulls with less SQL than {@link #number}. Other cells fail. */
  static String plainNumber(String column) {
    // The optimizer removes the check from columns that are not text.
    return """
        nanvl(coalesce(try_cast(%1$s AS DOUBLE), if(typeof(%1$s) LIKE 'string%%' AND %1$s IS NOT NULL, \
        raise_error('expected a number, got ' || string(%1$s)), NULL)), NULL)"""
        .formatted(column);
  }

  /**
   * Reads a column as non-null text, in which 7, 7.0 and 007 are the same value.
   *
   * @param inUtc whether timestamps are written in UTC instead of the session's time zone
   */
  static String category(String column, Cells cells, boolean inUtc) {
    return Spellings.BY_VALUE.sql(written(column, cells, inUtc));
  }

  /** Reads a feature's categories. Numbers fail the job if they cannot tell those apart. */
  static String category(String column, Cells cells, FeatureColumn feature) {
    String category =
        feature
            .rules()
            .categorySql(
                Spellings.of(feature.categories()).sql(written(column, cells, feature.inUtc())));
    return !feature.keepsSpelling()
        ? category
        : "if(typeof(%1$s) RLIKE '%4$s' AND string(%1$s) != 'NaN', raise_error(%2$s), %3$s)"
            .formatted(
                column,
                literal("column %s: expected %s".formatted(feature.name(), CODES_AS_TEXT)),
                category,
                Spellings.of(feature.categories()).lossyTypes());
  }

  /** Reads a column as non-null text, in which numbers keep their spelling. */
  static String written(String column, Cells cells, boolean inUtc) {
    String value = inUtc ? utc(column) : column;
    // Without ANSI mode, a decimal below 1e-6 is cast to a string with an exponent, such as 0E-15.
    return """
        CASE WHEN %1$s IS NULL OR %3$s IN (%4$s) THEN '%5$s' WHEN %3$s IN ('true', 'false') THEN %3$s \
        ELSE coalesce(CASE \
        WHEN typeof(%1$s) IN ('double', 'float') THEN format_number(try_cast(%2$s AS DECIMAL(38, 15)), '%6$s') \
        WHEN typeof(%1$s) LIKE 'decimal%%' THEN format_number(try_cast(%2$s AS DECIMAL(38, 38)), '%6$s') \
        END, %2$s) END"""
        .formatted(
            column,
            trimmed(value),
            lowerCase(value, cells),
            markers(cells),
            MISSING_CATEGORY,
            "0." + "#".repeat(38));
  }

  /** Reads a column as seconds since 1970; see {@link DateSpelling#sql}. */
  static String date(String column, @Nullable DateOrder order, boolean inUtc) {
    return DateSpelling.sql(trimmed(inUtc ? utc(column) : column), order);
  }

  /** Reads a feature's dates. A value of a type that cannot hold them fails the job. */
  static String servedDate(FeatureColumn feature) {
    String column = identifier(feature);
    String complaint =
        "column %s: expected %s, got the type "
            .formatted(
                feature.name(),
                feature.refusesInstants() ? AS_WRITTEN : "dates as text, date or timestamp");
    // pandas fills an empty column with NaN.
    return """
        if(typeof(%1$s) RLIKE '^(string|char|varchar|binary|date|time%2$s)' OR coalesce(string(%1$s), 'NaN') = 'NaN', %3$s, \
        raise_error(%4$s || typeof(%1$s)))"""
        .formatted(
            column,
            feature.refusesInstants() ? "(?!stamp$)" : "",
            date(column, feature.date().trainedOrder(), feature.inUtc()),
            literal(complaint));
  }

  /** Reads a column as non-null text for the tokenizer. */
  static String words(String column) {
    return WordFeatures.sql(lowerCaseInAnyLocale(column));
  }

  static String identifier(FeatureColumn feature) {
    return feature.path().isEmpty()
        ? identifier(feature.name())
        : identifier(feature.path().toArray(String[]::new));
  }

  /** Refers to a column with any name, or to a field within it. */
  static String identifier(String... path) {
    String quoted =
        Arrays.stream(path)
            .map(name -> "`" + name.replace("`", "``") + "`")
            .collect(Collectors.joining("."));
    // Spark substitutes ${...}, and SQLTransformer __THIS__, even between backticks.
    return quoted.contains("${") || quoted.contains("__THIS__")
        ? "IDENTIFIER(" + literal(quoted) + ")"
        : quoted;
  }

  /** Avoids local times, which repeat when daylight saving time ends. */
  static String utc(String column) {
    return """
        if(typeof(%1$s) = 'timestamp', string(TIMESTAMP_NTZ'1970-01-01 00:00:00' \
        + make_dt_interval(0, 0, 0, 0.000001) * unix_micros(try_cast(%1$s AS TIMESTAMP_LTZ))), string(%1$s))"""
        .formatted(column);
  }

  /** In a Turkish locale lower() treats the letter I differently. No default marker has one. */
  private static String lowerCase(String column, Cells cells) {
    return cells.markers().equals(Cells.MISSING)
        ? "lower(" + trimmed(column) + ")"
        : lowerCaseInAnyLocale(column);
  }

  static String lowerCaseInAnyLocale(String column) {
    return "lower(replace(replace(%s, 'I', 'i'), %s, %s))"
        .formatted(trimmed(column), literal("İ"), literal("İ".toLowerCase(Locale.ROOT)));
  }

  private static String trimmed(String column) {
    return "btrim(string(%s), %s)".formatted(column, literal(Cells.PADDING));
  }

  private static String markers(Cells cells) {
    return markerTexts(cells).stream().map(CleaningSql::literal).collect(Collectors.joining(", "));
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
