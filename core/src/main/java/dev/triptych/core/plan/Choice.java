package dev.triptych.core.plan;

import dev.triptych.core.training.Decision;
import java.io.Serializable;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A planned value with its reason. */
public record Choice<T>(T value, String reason) implements Serializable {
  /** The reason of an explicit setting. */
  public static final String SET = "set explicitly";

  /** Formats the reason with {@link String#format}, independently of the locale. */
  public static <T> Choice<T> of(T value, String reason, Object... arguments) {
    return new Choice<>(value, text(reason, arguments));
  }

  /** Formats independently of the locale. */
  public static String text(String format, @Nullable Object... arguments) {
    return String.format(Locale.ROOT, format, arguments);
  }

  /** Keeps four significant digits. */
  public static String number(double value) {
    BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(4)).stripTrailingZeros();
    return value != 0 && Math.abs(value) < 1e-4
        ? text(
            "%se%d",
            rounded.movePointRight(rounded.scale() - rounded.precision() + 1).toPlainString(),
            rounded.precision() - rounded.scale() - 1)
        : rounded.toPlainString();
  }

  /** Returns the line of a plan that gives this reason. */
  public Decision line(String topic, String shown) {
    return new Decision(topic, shown, reason);
  }
}
