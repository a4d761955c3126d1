package dev.triptych.report;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Numbers and lists as an English sentence wants them. */
final class Words {
  private static final String[] SMALL = {
    "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"
  };

  private Words() {}

  /** Such as {@code 850 ms}, {@code 1.23 s}, {@code 4.5 min}. */
  static String seconds(double seconds) {
    if (seconds >= 120) {
      return significant(seconds / 60, 3) + " min";
    }
    if (seconds > 0 && seconds < 1) {
      return significant(seconds * 1e3, 3) + " ms";
    }
    return significant(seconds, 3) + " s";
  }

  /** Such as {@code 4.8 kB} or {@code 120 MB}. */
  static String bytes(double count) {
    List<String> units = List.of("bytes", "kB", "MB", "GB", "TB");
    int unit = (int) Math.max(0, Math.min(units.size() - 1, Math.log10(count) / 3));
    return significant(count / Math.pow(1000, unit), 2) + " " + units.get(unit);
  }

  /** An objective, to five digits. */
  static String objective(double objective) {
    return significant(objective, 5);
  }

  /** Such as {@code 88.7%}. */
  static String percent(double fraction) {
    return significant(fraction * 100, 3) + "%";
  }

  /** Such as {@code five times} or {@code 2.5 times}. */
  static String times(double factor) {
    boolean hasWord = factor == Math.rint(factor) && factor >= 2 && factor < 2 + SMALL.length;
    return (hasWord ? SMALL[(int) factor - 2] : significant(factor, factor < 100 ? 2 : 3))
        + " times";
  }

  /** To so many significant digits, without trailing zeros; very small and large ones with e. */
  static String significant(double value, int digits) {
    double size = Math.abs(value);
    if (size != 0 && (size < 1e-3 || size >= 1e7)) {
      String text = String.format(Locale.ROOT, "%." + (digits - 1) + "e", value);
      int exponent = text.indexOf('e');
      String mantissa =
          new BigDecimal(text.substring(0, exponent)).stripTrailingZeros().toPlainString();
      return mantissa + "e" + Integer.parseInt(text.substring(exponent + 1));
    }
    return new BigDecimal(value)
        .round(new MathContext(digits))
        .stripTrailingZeros()
        .toPlainString();
  }

  static String capitalized(String text) {
    return Character.toUpperCase(text.charAt(0)) + text.substring(1);
  }

  /** {@code a}, {@code a and b}, {@code a, b and c}. */
  static String and(List<String> items) {
    return list(items, " and ");
  }

  /** {@code a}, {@code a or b}, {@code a, b or c}. */
  static String or(List<String> items) {
    return list(items, " or ");
  }

  /** Joins the texts that are not empty. */
  static String joined(String separator, String... texts) {
    return Arrays.stream(texts)
        .filter(text -> !text.isEmpty())
        .collect(Collectors.joining(separator));
  }

  private static String list(List<String> items, String beforeLast) {
    int last = items.size() - 1;
    return last < 1
        ? String.join("", items)
        : String.join(", ", items.subList(0, last)) + beforeLast + items.get(last);
  }
}
