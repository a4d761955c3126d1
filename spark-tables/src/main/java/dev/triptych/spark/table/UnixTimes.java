package dev.triptych.spark.table;

import static dev.triptych.core.InvalidInputException.require;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.DoubleUnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads numbers as the time since 1970, or as {@link DigitDates}. */
final class UnixTimes {
  private static final List<String> UNITS = List.of("s", "ms", "us", "ns");

  // The years 1995 and 2040.
  private static final double EARLIEST = 7.9e8;
  private static final double LATEST = 2.2e9;
  private static final double HOURS_PER_MONTH = 730.5;

  private static final Pattern NAME =
      Pattern.compile(
          "(?i)(.*[-_ .])?(ts|at|dt|epoch|unix|utc|created|updated|modified)|.*(time|stamp|date)([-_ .].*)?");

  private UnixTimes() {}

  /** Returns the largest unit in which all times are before about the year 5000. */
  static String unit(ColumnProfile.Numbers numbers) {
    double largest = Math.max(-numbers.min, numbers.max);
    return UNITS.stream().filter(unit -> largest / perSecond(unit) < 1e11).findFirst().orElse("ns");
  }

  static double perSecond(String unit) {
    return Math.pow(1000, UNITS.indexOf(unit));
  }

  static boolean arePlausible(ColumnProfile.Numbers numbers) {
    double perSecond = perSecond(unit(numbers));
    return numbers.invalid.count == 0
        && numbers.count > 0
        && numbers.min >= EARLIEST * perSecond
        && numbers.max <= LATEST * perSecond;
  }

  /**
   * Returns the unit of a column's dates, or null if it holds other numbers. Amounts can have the
   * size of Unix times, so those also need a name, whole minutes, or a cycle in the label.
   */
  static @Nullable String detect(ProfiledTable table, SampleFit fit, int c) {
    double[] sampled = sampled(table, c);
    String digits = DigitDates.unit(sampled);
    if (digits != null || !arePlausible(table.numbers(c)) || !table.column(c).unit().isEmpty()) {
      return digits;
    }
    String unit = unit(table.numbers(c));
    double[] hours = Arrays.stream(fit.column(c)).map(x -> x / perSecond(unit) / 3600).toArray();
    boolean areTimes =
        NAME.matcher(table.raw().names().get(c)).matches()
            || Arrays.stream(sampled).allMatch(x -> x % (60 * perSecond(unit)) == 0)
            || Stream.<DoubleUnaryOperator>of(
                    h -> h % 24, h -> h / 24 % 7, h -> h / HOURS_PER_MONTH % 12)
                .map(cycle -> Arrays.stream(hours).map(cycle).map(Math::floor).toArray())
                .anyMatch(cycle -> fit.gainOfCategories(cycle) > 0);
    return areTimes ? unit : null;
  }

  /** Returns the column's extremes and its sampled numbers. */
  private static double[] sampled(ProfiledTable table, int c) {
    return DoubleStream.concat(
            DoubleStream.of(table.numbers(c).min, table.numbers(c).max),
            table.profile().sample.rows().stream().mapToDouble(row -> table.number(row, c)))
        .filter(Double::isFinite)
        .toArray();
  }

  /** Returns the feature, with the parts that vary in the table's sample. */
  static FeatureColumn feature(ProfiledTable table, int c, String unit) {
    table.requireNumbers(c, "repair the cell; dates in other spellings need no option");
    ColumnProfile.Numbers numbers = table.numbers(c);
    table.requireType(c, Math.max(-numbers.min, numbers.max) < 1e20, "Unix times below 1e20");
    boolean areDigits = DigitDates.isUnit(unit);
    DateParts parts =
        DateProfile.partsOf(
            Arrays.stream(sampled(table, c))
                .mapToLong(
                    x ->
                        areDigits
                            ? Objects.requireNonNull(DigitDates.seconds(x))
                            : (long) (x / perSecond(unit))));
    return FeatureColumn.ofDates(table.raw().names().get(c), parts, unit, !areDigits, false);
  }

  static String description(String unit) {
    return (DigitDates.isUnit(unit) ? "digits as " : "Unix times in ") + unit;
  }

  /** Checks a column to predict, in which another unit would silently give other dates. */
  static void check(ProfiledTable table, int c, FeatureColumn feature) {
    table.requireNumbers(c, "use " + description(feature.unit()) + " as in the training data");
    ColumnProfile.Numbers numbers = table.numbers(c);
    boolean fits =
        DigitDates.isUnit(feature.unit())
            ? numbers.count == 0 || Markers.plain(numbers.max).length() == feature.unit().length()
            : !arePlausible(numbers) || unit(numbers).equals(feature.unit());
    require(
        fits,
        "%s: column %s: expected %s as in the training data, got %s; convert them",
        table.raw().name(),
        table.raw().shownName(c),
        description(feature.unit()),
        DigitDates.isUnit(feature.unit()) ? "other numbers" : unit(numbers));
  }

  /** Returns SQL for the seconds of a served column, given SQL for its numbers. */
  static String sql(FeatureColumn feature, String number) {
    return "if(typeof(%s) RLIKE '^(date|time)', raise_error(%s), %s)"
        .formatted(
            CleaningSql.identifier(feature),
            CleaningSql.literal(
                "column %s: expected %s".formatted(feature.name(), description(feature.unit()))),
            DigitDates.isUnit(feature.unit())
                ? DigitDates.sql(number, feature.unit())
                : "(%s) / %sD".formatted(number, perSecond(feature.unit())));
  }
}
