package dev.triptych.spark.table;

import java.util.Arrays;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads numbers such as 20240131 as dates. Their unit is a prefix of {@link #PATTERN}. */
final class DigitDates {
  private static final String PATTERN = "yyyyMMddHHmmss";
  private static final String DEFAULTS = "00000101000000";

  private static final Pattern DIGITS = Pattern.compile("(19|20)(\\d\\d){2,6}");

  /** Fewer codes might all be dates by chance. */
  private static final int MIN_VALUES = 6;

  private DigitDates() {}

  /** Returns the unit in which all these numbers are dates from 1900 to 2099, or null. */
  static @Nullable String unit(double[] numbers) {
    int length = Markers.plain(numbers[0]).length();
    boolean areDates =
        Arrays.stream(numbers).distinct().limit(MIN_VALUES).count() == MIN_VALUES
            && Arrays.stream(numbers).allMatch(each -> isDate(each, length));
    return areDates ? PATTERN.substring(0, length) : null;
  }

  private static boolean isDate(double number, int length) {
    String digits = Markers.plain(number);
    return digits.length() == length && DIGITS.matcher(digits).matches() && seconds(number) != null;
  }

  static boolean isUnit(String unit) {
    return unit.startsWith("yyyy");
  }

  static @Nullable Long seconds(double number) {
    String digits = Long.toString((long) number);
    return DateSpelling.read(digits + DEFAULTS.substring(digits.length())).dayFirst();
  }

  /** Returns SQL for the seconds, or null if the number is no date. */
  static String sql(String number, String unit) {
    return DateSpelling.sql(
        "(string(try_cast(%s AS BIGINT)) || '%s')"
            .formatted(number, DEFAULTS.substring(unit.length())),
        null);
  }
}
