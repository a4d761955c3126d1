package dev.triptych.spark.table;

import dev.triptych.spark.table.FeatureColumn.Kind;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.DoubleUnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/**
 * Fits, checks and reads dates that are numbers. The unit of Unix times is one of {@link #UNITS},
 * and that of digits such as 20240131 is a prefix of {@link #DIGIT_PATTERN}. A spreadsheet's dates
 * have the unit {@link #SERIAL}.
 */
final class NumericDates {
  private static final List<String> UNITS = List.of("s", "ms", "us", "ns");

  // The years 1995 and 2040.
  private static final double EARLIEST = 7.9e8;
  private static final double LATEST = 2.2e9;
  private static final String SERIAL = "days since 1899-12-30";
  private static final double SERIAL_OF_1970 = 25_569;
  private static final double LAST_SERIAL = 2_958_466; // The end of the year 9999.
  private static final double SECONDS_PER_DAY = 86_400;

  /** Postal codes and salaries have the size of serial dates, so only a clear name shows those. */
  private static final Pattern NAME_OF_SERIAL =
      Pattern.compile("(?i:(.*[-_ .])?date([-_ .].*)?)|.*[a-z]Date");

  private static final double HOURS_PER_MONTH = 730.5;

  private static final Pattern NAME =
      Pattern.compile(
          "(?i)(.*[-_ .])?(ts|at|dt|epoch|unix|utc|created|updated|modified)|.*(time|stamp|date)([-_ .].*)?");

  private static final String DIGIT_PATTERN = "yyyyMMddHHmmss";
  private static final String DEFAULT_DIGITS = "00000101000000";
  private static final Pattern DIGITS = Pattern.compile("(19|20)(\\d\\d){2,6}");

  /** Fewer codes might all be dates by chance. */
  private static final int MIN_VALUES_OF_DIGITS = 6;

  private NumericDates() {}

  /** Returns the largest unit in which all Unix times are before about the year 5000. */
  static String unit(ColumnProfile.Numbers numbers) {
    double largest = Math.max(-numbers.min, numbers.max);
    return UNITS.stream().filter(unit -> largest / perSecond(unit) < 1e11).findFirst().orElse("ns");
  }

  private static double perSecond(String unit) {
    return Math.pow(1000, UNITS.indexOf(unit));
  }

  private static boolean isDigits(String unit) {
    return DIGIT_PATTERN.startsWith(unit);
  }

  private static long seconds(double number, String unit) {
    if (unit.equals(SERIAL)) {
      return Math.round((number - SERIAL_OF_1970) * SECONDS_PER_DAY);
    }
    return isDigits(unit)
        ? Objects.requireNonNull(ofDigits(number))
        : (long) (number / perSecond(unit));
  }

  static boolean mayBeUnixTimes(ColumnProfile.Numbers numbers) {
    return areRecent(numbers, unit(numbers));
  }

  private static boolean areRecent(ColumnProfile.Numbers numbers, String unit) {
    return numbers.invalid.count == 0
        && numbers.count > 0
        && seconds(numbers.min, unit) >= EARLIEST
        && seconds(numbers.max, unit) <= LATEST;
  }

  /**
   * Returns the unit of a column's dates, or null if it holds other numbers. Amounts can have the
   * size of Unix times, so those also need a name, whole minutes, or a cycle in the label.
   */
  static @Nullable String detect(ProfiledColumn column, SampleFit fit) {
    double[] sampled = sampled(column);
    int length = Markers.plain(sampled[0]).length();
    if (Arrays.stream(sampled).distinct().limit(MIN_VALUES_OF_DIGITS).count()
            == MIN_VALUES_OF_DIGITS
        && Arrays.stream(sampled).allMatch(each -> spellsDate(each, length))) {
      return DIGIT_PATTERN.substring(0, length);
    }
    if (!column.profile().unit().isEmpty()) {
      return null;
    } else if (!mayBeUnixTimes(column.numbers())) {
      return NAME_OF_SERIAL.matcher(column.name()).matches() && areRecent(column.numbers(), SERIAL)
          ? SERIAL
          : null;
    }
    String unit = unit(column.numbers());
    double[] hours =
        Arrays.stream(fit.column(column)).map(x -> x / perSecond(unit) / 3600).toArray();
    boolean areTimes =
        NAME.matcher(column.name()).matches()
            || Arrays.stream(sampled).allMatch(x -> x % (60 * perSecond(unit)) == 0)
            || Stream.<DoubleUnaryOperator>of(
                    h -> h % 24, h -> h / 24 % 7, h -> h / HOURS_PER_MONTH % 12)
                .map(cycle -> Arrays.stream(hours).map(cycle).map(Math::floor).toArray())
                .anyMatch(cycle -> fit.gainOfCategories(cycle) > 0);
    return areTimes ? unit : null;
  }

  /** Returns whether the digits of a number are a date from 1900 to 2099. */
  private static boolean spellsDate(double number, int length) {
    String digits = Markers.plain(number);
    return digits.length() == length
        && DIGITS.matcher(digits).matches()
        && ofDigits(number) != null;
  }

  private static @Nullable Long ofDigits(double number) {
    String digits = Long.toString((long) number);
    return DateSpelling.read(digits + DEFAULT_DIGITS.substring(digits.length())).dayFirst();
  }

  /** Returns the column's extremes and its sampled numbers. */
  private static double[] sampled(ProfiledColumn column) {
    return DoubleStream.concat(
            DoubleStream.of(column.numbers().min, column.numbers().max),
            column.table().profile().sample.rows().stream().mapToDouble(column::numberIn))
        .filter(Double::isFinite)
        .toArray();
  }

  /** Returns the feature, with the parts that vary in the table's sample. */
  static FeatureDraft fit(ProfiledColumn column, String unit) {
    column.requireNumbers(false, "repair the cell; dates in other spellings need no option");
    ColumnProfile.Numbers numbers = column.numbers();
    column.requireType(Math.max(-numbers.min, numbers.max) < 1e20, "Unix times below 1e20");
    FeatureDraft feature = new FeatureDraft(column, Kind.DATE);
    feature.date =
        DateProfile.partsOf(Arrays.stream(sampled(column)).mapToLong(x -> seconds(x, unit)));
    feature.unit = unit;
    feature.inUtc = UNITS.contains(unit);
    return feature;
  }

  static String description(String unit) {
    return (isDigits(unit) ? "digits as " : UNITS.contains(unit) ? "Unix times in " : "") + unit;
  }

  /** Checks a column to predict, in which another unit would silently give other dates. */
  static void check(ProfiledColumn column, String unit) {
    column.requireNumbers(false, "use %s as in the training data", description(unit));
    ColumnProfile.Numbers numbers = column.numbers();
    column.require(
        isDigits(unit)
            ? numbers.count == 0 || Markers.plain(numbers.max).length() == unit.length()
            : unit.equals(SERIAL)
                ? numbers.max < LAST_SERIAL
                : !mayBeUnixTimes(numbers) || unit(numbers).equals(unit),
        "expected %s as in the training data, got %s; convert them",
        description(unit),
        UNITS.contains(unit) ? unit(numbers) : "other numbers");
  }

  /** Returns the seconds since 1970 of a checked column. */
  static Column seconds(ProfiledColumn column, String unit) {
    return UNITS.contains(unit)
        ? column.number().divide(perSecond(unit))
        : functions.expr(secondsSql(column.numberSql(), unit));
  }

  /** Returns SQL for the seconds of a served column, given SQL for its numbers. */
  static String sql(FeatureColumn feature, String number) {
    String unit = feature.unit();
    return "if(typeof(%s) RLIKE '^(date|time)', raise_error(%s), %s)"
        .formatted(
            feature.identifier(),
            CleaningSql.literal(
                "column %s: expected %s".formatted(feature.name(), description(unit))),
            secondsSql(number, unit));
  }

  /** Returns SQL for the seconds, or null if the number is no date. */
  private static String secondsSql(String number, String unit) {
    if (unit.equals(SERIAL)) {
      return "round(((%s) - %sD) * %sD)".formatted(number, SERIAL_OF_1970, SECONDS_PER_DAY);
    } else if (!isDigits(unit)) {
      return "(%s) / %sD".formatted(number, perSecond(unit));
    }
    String rest = DEFAULT_DIGITS.substring(unit.length());
    return DateSpelling.sql(
        "(string(try_cast(%s AS BIGINT)) || '%s')".formatted(number, rest), null);
  }
}
