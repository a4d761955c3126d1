package dev.triptych.cli;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats the command line's output. */
final class Text {
  private Text() {}

  /** Formats independently of the default locale. */
  static String text(String format, @Nullable Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
