package dev.triptych.core;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The user gave something that cannot be used: a file, an option, a label. The message is one
 * complete line that names file, line and field where there are any, and says what was expected;
 * the command line prints it and exits with status 2.
 */
public final class InvalidInputException extends IllegalArgumentException
    implements SettingMessage.Carrier {
  private static final int MAX_SHOWN = 40;

  private @Nullable SettingMessage text;

  public InvalidInputException(String message) {
    super(message);
  }

  public InvalidInputException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** Formats a message in which front ends spell the {@link Setting}s among the values. */
  public static InvalidInputException of(
      @Nullable Throwable cause, String format, @Nullable Object... values) {
    SettingMessage text = new SettingMessage(format, values);
    InvalidInputException e = new InvalidInputException(text.toString(), cause);
    e.text = text;
    return e;
  }

  @Override
  public InvalidInputException spelled(Map<Setting, String> names) {
    return text == null ? this : new InvalidInputException(text.spelled(names), getCause());
  }

  /**
   * Refuses input that breaks a condition.
   *
   * @param message for {@link String#format}; pass a {@link Setting} as a value to name it
   */
  public static void require(boolean condition, String message, @Nullable Object... values) {
    if (!condition) {
      throw of(null, message, values);
    }
  }

  /** {@code WHAT: } and the first line of the cause's message. */
  public static InvalidInputException because(String what, Throwable cause) {
    return new InvalidInputException(what + ": " + firstLine(cause), cause);
  }

  /** {@code PLACE: EXPECTED, got "GOT"}, with at most 40 printable characters of what was got. */
  public static InvalidInputException at(String place, String expected, String got) {
    String shown = got.length() > MAX_SHOWN ? got.substring(0, MAX_SHOWN) + "..." : got;
    return new InvalidInputException(
        place + ": " + expected + ", got \"" + shown.replaceAll("\\p{Cc}", "?") + "\"");
  }

  /** The first line of a message, or the name of an exception without one. */
  public static String firstLine(Throwable e) {
    String name = e.getClass().getSimpleName();
    return e.getMessage() == null ? name : e.getMessage().lines().findFirst().orElse(name);
  }
}
