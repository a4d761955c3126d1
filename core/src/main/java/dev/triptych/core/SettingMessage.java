package dev.triptych.core;

import java.io.Serializable;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message whose {@link Setting} arguments each front end spells in its own way. All other text is
 * left alone. A message nested as an argument is optional advice, which is omitted if the front end
 * lacks one of its settings.
 */
public final class SettingMessage implements Serializable {
  private static final long serialVersionUID = 1L;

  private final String format;
  private final Object[] values;

  /** Takes the arguments of {@link String#format}, which need not be serializable. */
  public SettingMessage(String format, @Nullable Object... values) {
    this.format = format;
    this.values = Arrays.stream(values).map(SettingMessage::serializable).toArray();
  }

  private static Object serializable(@Nullable Object value) {
    return value instanceof Setting || value instanceof SettingMessage || value instanceof Number
        ? value
        : String.valueOf(value);
  }

  /** Formats the message for a front end that has the settings in {@code names}. */
  public String spelled(Map<Setting, String> names) {
    return String.format(
        Locale.ROOT, format, Arrays.stream(values).map(value -> spelled(value, names)).toArray());
  }

  private static Object spelled(Object value, Map<Setting, String> names) {
    if (value instanceof SettingMessage advice) {
      boolean isUnavailable =
          Arrays.stream(advice.values).anyMatch(v -> v instanceof Setting && !names.containsKey(v));
      return isUnavailable ? "" : advice.spelled(names);
    }
    return value instanceof Setting setting ? names.getOrDefault(setting, "" + setting) : value;
  }

  /** Formats the message with command-line flags. */
  @Override
  public String toString() {
    return String.format(Locale.ROOT, format, values);
  }

  /** An exception that carries such a message. */
  public interface Carrier {
    /** Returns an exception of the same kind whose message uses these names. */
    RuntimeException spelled(Map<Setting, String> names);
  }
}
