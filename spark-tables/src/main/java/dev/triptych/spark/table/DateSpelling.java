package dev.triptych.spark.table;

import dev.triptych.spark.read.ReadOptions.DateOrder;
import java.time.LocalDate;
import java.time.YearMonth;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the usual spellings of dates and times as seconds since 1970. A list of rewrites brings
 * them into one form. Java and SQL apply the same regular expressions, so that a saved pipeline
 * reads exactly the cells that were checked.
 */
final class DateSpelling {
  private static final List<String> MONTHS =
      List.of("jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec");
  private static final String MONTH =
      "(" + String.join("|", MONTHS) + ")(?:uary|ruary|ch|il|e|y|ust|t|tember|ober|ember)?\\.?";
  private static final String DAY = "(\\d\\d?)(?:st|nd|rd|th|\\.)?";
  private static final String YEAR = "(\\d{4}|\\d\\d)(?![\\d:])";

  /** Two-digit years start here unless the user says otherwise, as in POSIX. */
  private static final int FIRST_YEAR = 1969;

  /** From this year on, two digits are as likely to mean the century before. */
  private static final int FIRST_DOUBTFUL_YEAR = 2040;

  /** The result of a rewrite starts with "=", so that no later one matches it. */
  private static final List<Rewrite> REWRITES =
      List.of(
          new Rewrite("\\h+", " "),
          new Rewrite("^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*\\.?,? ", ""),
          new Rewrite("^(\\d{4})[-/.年](\\d\\d?)[-/.月](\\d\\d?)日?", "=$1 $2 $3"),
          new Rewrite("^(\\d{8})[t ]?(\\d\\d)(\\d\\d)(\\d\\d)?(?!\\d)", "$1 $2:$3:$4"),
          new Rewrite("^((?:19|20)\\d\\d)(\\d\\d)(\\d\\d)(?!\\d)", "=$1 $2 $3"),
          new Rewrite("^(\\d{4})-(\\d\\d)$", "=$1 $2 1"),
          new Rewrite("^" + MONTH + "[- ](\\d{4})$", "=$2 $1 1"),
          new Rewrite("^" + MONTH + " (\\d\\d?) (\\d\\d?:.*) (\\d{4})$", "=$4 $1 $2 $3"),
          new Rewrite("^" + DAY + "[-/ ]?(?:of )?" + MONTH + "[-/, ]*" + YEAR, "=$3 $2 $1"),
          new Rewrite("^" + MONTH + "[-/ ]" + DAY + "[-/, ]+" + YEAR, "=$3 $1 $2"),
          new Rewrite("^(\\d\\d?)\\. ?(\\d\\d?)\\. ?(\\d{4})", "=$3 $2 $1"),
          new Rewrite("^(\\d\\d)\\.(\\d\\d)\\.(\\d\\d)(?!\\d)", "=$3 $2 $1"),
          new Rewrite("^(?=\\d{1,3}:\\d\\d)", "=1970 1 1 "));

  private static final String ORDERED = "^(\\d\\d?)[-/](\\d\\d?)[-/]" + YEAR;
  private static final Rewrite DAY_FIRST = new Rewrite(ORDERED, "=$3 $2 $1");
  private static final Rewrite MONTH_FIRST = new Rewrite(ORDERED, "=$3 $1 $2");

  /**
   * Year, month, day, hour, minute, second, a or p, zone name, and the offset's sign, hours and
   * minutes. A time without a date may be a duration, which can exceed a day.
   */
  private static final Pattern FIELDS =
      Pattern.compile(
          "(?i)^=([1-9]\\d{3}|\\d\\d) (\\d\\d?|[a-z]{3}) (\\d\\d?)"
              + "(?:(?:t|,? (?:at )?)([01]?\\d|2[0-3]|(?<=1970 1 1 )\\d{2,3})"
              + ":([0-5]\\d)(?::([0-5]\\d)?(?:[.,]\\d+)?)?"
              + " ?(?:([ap])\\.?m\\.?)? ?([a-z]{1,4})? ?(?:([-+])([01]?\\d):?([0-5]\\d)?)?)?$");

  private record Rewrite(Pattern from, String to) {
    Rewrite(String from, String to) {
      this(Pattern.compile("(?i)" + from), to);
    }

    String apply(String text) {
      return from.matcher(text).replaceAll(to);
    }

    String sql(String text) {
      return CleaningSql.replace(text, from.pattern(), to);
    }
  }

  /** What a cell says about its time zone. */
  enum Zone {
    NONE,
    /** An offset from UTC, or UTC itself, which makes the cell an instant. */
    OFFSET,
    /** An abbreviation such as PST. Many are ambiguous, so the time is read as written. */
    NAME
  }

  /** A cell's seconds in either order of day and month; null where it is no date in that order. */
  record Reading(
      @Nullable Long dayFirst,
      @Nullable Long monthFirst,
      boolean needsOrder,
      boolean needsCentury,
      Zone zone) {}

  private DateSpelling() {}

  /** Takes the first year that two digits can mean, or 0. */
  static Reading read(String cell, int firstYear) {
    String text = cell;
    for (Rewrite rewrite : REWRITES) {
      text = rewrite.apply(text);
    }
    boolean needsOrder = DAY_FIRST.from.matcher(text).lookingAt();
    Matcher fields = FIELDS.matcher(needsOrder ? DAY_FIRST.apply(text) : text);
    if (!fields.matches()) {
      return new Reading(null, null, false, false, Zone.NONE);
    }
    Long dayFirst = seconds(fields, firstYear);
    Matcher swapped = FIELDS.matcher(MONTH_FIRST.apply(text));
    return new Reading(
        dayFirst,
        needsOrder && swapped.matches() ? seconds(swapped, firstYear) : dayFirst,
        needsOrder,
        firstYear == 0 && fields.group(1).length() == 2 && year(fields, 0) >= FIRST_DOUBTFUL_YEAR,
        zone(fields));
  }

  private static Zone zone(Matcher fields) {
    String name = fields.group(8);
    if (fields.group(9) != null || (name != null && name.matches("(?i)z|utc|gmt"))) {
      return Zone.OFFSET;
    }
    return name == null ? Zone.NONE : Zone.NAME;
  }

  private static int year(Matcher fields, int firstYear) {
    int first = firstYear == 0 ? FIRST_YEAR : firstYear;
    int year = number(fields, 1);
    return fields.group(1).length() > 2 ? year : first + Math.floorMod(year - first, 100);
  }

  private static @Nullable Long seconds(Matcher fields, int firstYear) {
    int year = year(fields, firstYear);
    int month =
        Character.isDigit(fields.group(2).charAt(0))
            ? number(fields, 2)
            : MONTHS.indexOf(fields.group(2).toLowerCase(Locale.ROOT)) + 1;
    if (month < 1 || month > 12 || !YearMonth.of(year, month).isValidDay(number(fields, 3))) {
      return null;
    }
    int hour = number(fields, 4);
    if (fields.group(7) != null) {
      hour = hour % 12 + (fields.group(7).equalsIgnoreCase("p") ? 12 : 0);
    }
    int offset =
        ("-".equals(fields.group(9)) ? -1 : 1) * (60 * number(fields, 10) + number(fields, 11));
    return 86_400 * LocalDate.of(year, month, number(fields, 3)).toEpochDay()
        + 3600L * hour
        + 60L * (number(fields, 5) - offset)
        + number(fields, 6);
  }

  private static int number(Matcher fields, int group) {
    return fields.group(group) == null ? 0 : Integer.parseInt(fields.group(group));
  }

  /**
   * Returns SQL for the seconds of trimmed text as a double, or null if it is no date. Without an
   * order, a cell that needs one fails the job.
   */
  static String sql(String cell, @Nullable DateOrder order, int firstYear) {
    String text = cell;
    for (Rewrite rewrite : REWRITES) {
      text = rewrite.sql(text);
    }
    // Each transform gives a name to a value, which SQL has no other way to do.
    String rewritten =
        order != null
            ? (order == DateOrder.DMY ? DAY_FIRST : MONTH_FIRST).sql(text)
            : """
            transform(array(%s), t -> if(t RLIKE %s, raise_error('expected an unambiguous date, got ' || t \
            || '; write it as year-month-day'), t))[0]"""
                .formatted(text, CleaningSql.literal(ORDERED));
    String fields =
        new Rewrite(FIELDS.pattern() + "|(?s)^.*\\z", "$1#$2#$3#$4#$5#$6#$7#$9#$10#$11")
            .sql(rewritten);
    String seconds =
        """
        86400D * unix_date(try_cast(concat_ws('-', \
        string(if(length(get(f, 0)) = 2, %1$s + pmod({0} - %1$s, 100), {0})), \
        string(coalesce(try_cast(get(f, 1) AS INT), array_position(array('%2$s'), lower(get(f, 1))))), \
        string({2})) AS DATE)) \
        + 3600 * if(get(f, 6) = '', {3}, pmod({3}, 12) + if(lower(get(f, 6)) = 'p', 12, 0)) \
        + 60 * ({4} - if(get(f, 7) = '-', -1, 1) * (60 * {8} + {9})) + {5}"""
            .formatted(firstYear == 0 ? FIRST_YEAR : firstYear, String.join("', '", MONTHS))
            // Casting an empty field would cost an exception in every row.
            .replaceAll("\\{(\\d)}", "coalesce(try_cast(nullif(get(f, $1), '') AS INT), 0)");
    return "transform(array(split(%s, '#')), f -> %s)[0]".formatted(fields, seconds);
  }
}
