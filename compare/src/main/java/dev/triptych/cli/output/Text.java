package dev.triptych.cli.output;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Formats the command line's output. */
public final class Text {
  private Text() {}

  /** Formats independently of the default locale. */
  public static String text(String format, @Nullable Object... values) {
    return String.format(Locale.ROOT, format, values);
  }
}
