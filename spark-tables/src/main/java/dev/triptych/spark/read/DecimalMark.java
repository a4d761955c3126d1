package dev.triptych.spark.read;

import dev.triptych.core.OptionName;
import dev.triptych.core.data.Decimals;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/** How numbers are written in text. Digit grouping is optional. */
public enum DecimalMark implements OptionName {
  /** 1,234.5 */
  POINT('.', "[, \u00a0\u202f']"),
  /** 1.234,5 */
  COMMA(',', "[. \u00a0\u202f']");

  private final char mark;
  private final Pattern grouping;
  private final Pattern grouped;

  DecimalMark(char mark, String grouping) {
    this.mark = mark;
    this.grouping = Pattern.compile(grouping);
    this.grouped =
        Pattern.compile(
            "^[-+−]?[1-9]\\d{0,2}(?:" + grouping + "\\d{3}){1,9}(?:[" + mark + "]\\d*)?$");
  }

  public char mark() {
    return mark;
  }

  /** Returns a regular expression for one grouping character. */
  public String groupingRegex() {
    return grouping.pattern();
  }

  /** Returns a regular expression for a number with grouped digits. */
  public String groupedRegex() {
    return grouped.pattern();
  }

  /** Parses a trimmed cell, or returns NaN if it is not a number. True is 1 and false is 0. */
  public double parse(String text) {
    if (text.isEmpty() || Character.isLetter(text.charAt(0))) {
      return text.equalsIgnoreCase("true") ? 1 : text.equalsIgnoreCase("false") ? 0 : Double.NaN;
    }
    double value = parseUngrouped(text);
    return Double.isNaN(value) && grouped.matcher(text).matches()
        ? parseUngrouped(grouping.matcher(text).replaceAll(""))
        : value;
  }

  private double parseUngrouped(String text) {
    if (this == COMMA && text.indexOf('.') >= 0) {
      return Double.NaN;
    }
    byte[] bytes = text.replace(mark, '.').replace('−', '-').getBytes(StandardCharsets.ISO_8859_1);
    return Decimals.parse(bytes, 0, bytes.length);
  }
}
