package dev.triptych.spark.table;

import dev.triptych.spark.read.Cells;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes a percent or currency sign before or after a number. */
final class Units {
  private static final int MAX_LENGTH = 50;
  private static final Pattern ANY = Pattern.compile(regex("[%\\p{Sc}]"));

  private Units() {}

  /** Returns the unit of a trimmed cell that is a number with one, else an empty string. */
  static String of(String text) {
    if (text.length() > MAX_LENGTH || text.chars().noneMatch(Units::isSign)) {
      return "";
    }
    Matcher unit = ANY.matcher(text);
    return unit.find() && Cells.isNumber(strip(text))
        ? Objects.requireNonNullElse(unit.group(2), unit.group(3))
        : "";
  }

  static String strip(String text) {
    return ANY.matcher(text).replaceFirst("$1");
  }

  /** Returns SQL that removes one given unit. */
  static String stripSql(String text, String unit) {
    return "regexp_replace(%s, %s, %s)"
        .formatted(
            text, CleaningSql.literal(regex(Pattern.quote(unit))), CleaningSql.literal("$1"));
  }

  private static boolean isSign(int character) {
    return character == '%' || Character.getType(character) == Character.CURRENCY_SYMBOL;
  }

  private static String regex(String sign) {
    return "^([-+−]?)(" + sign + ")\\h?(?=[-+−.,\\d])|(?<=[.,\\d])\\h?(" + sign + ")$";
  }
}
