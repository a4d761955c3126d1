package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.OptionName;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses and checks the values of options. */
public final class OptionValues {
  private static final Pattern DURATION = Pattern.compile("(\\d+(?:\\.\\d+)?)(us|ms|s|min|m|h)");

  private OptionValues() {}

  /** Reads {@code 5ms}, {@code 2.5s}, {@code 3m}, {@code 3min} or {@code 1h}. */
  public static Duration duration(String text) {
    Matcher matcher = DURATION.matcher(text);
    require(matcher.matches(), "expected a duration such as 5ms, 2s or 1min, got \"%s\"", text);
    double unitNanos =
        switch (matcher.group(2)) {
          case "us" -> 1e3;
          case "ms" -> 1e6;
          case "s" -> 1e9;
          case "h" -> 3600e9;
          default -> 60e9;
        };
    return Duration.ofNanos(Math.round(Double.parseDouble(matcher.group(1)) * unitNanos));
  }

  /** Refuses a number that is given and not positive, or not finite. */
  public static void requirePositive(String option, @Nullable Double value) {
    require(
        value == null || (value > 0 && value <= Double.MAX_VALUE),
        "%s: expected a positive number, got %s",
        option,
        value);
  }

  public static void requireDistinct(String option, List<?> values) {
    Set<Object> known = new HashSet<>();
    for (Object value : values) {
      String name = value instanceof OptionName constant ? constant.optionName() : value.toString();
      require(known.add(value), "%s: %s is named twice", option, name);
    }
  }
}
