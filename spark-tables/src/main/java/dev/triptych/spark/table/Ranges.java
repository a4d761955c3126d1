package dev.triptych.spark.table;

import dev.triptych.spark.read.DecimalMark;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Reads a cell such as 190 - 200 as its midpoint. */
final class Ranges {
  private static final int MAX_LENGTH = 50;
  private static final Pattern DASH = Pattern.compile("(?<=\\d)\\h?(?:[-–]|to)\\h?(?=[-−]?\\d)");

  private Ranges() {}

  /** Returns NaN unless a trimmed cell is two ascending numbers. */
  static double midpoint(String text, DecimalMark decimal) {
    if (text.length() > MAX_LENGTH || !Units.startsLikeNumber(text)) {
      return Double.NaN;
    }
    String[] ends = DASH.split(text);
    return ends.length == 2 && decimal.parse(ends[0]) < decimal.parse(ends[1])
        ? (decimal.parse(ends[0]) + decimal.parse(ends[1])) / 2
        : Double.NaN;
  }

  /** Returns SQL for the midpoint or null, given the SQL that parses a number. */
  static String sql(String text, UnaryOperator<String> parse) {
    return """
        transform(array(transform(split(%s, %s), e -> %s)), \
        r -> if(size(r) = 2 AND get(r, 0) < get(r, 1), (get(r, 0) + get(r, 1)) / 2, NULL))[0]"""
        .formatted(text, CleaningSql.literal(DASH.pattern()), parse.apply("e"));
  }
}
