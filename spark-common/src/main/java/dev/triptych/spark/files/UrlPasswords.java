package dev.triptych.spark.files;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Hides passwords and tokens in front of a URL's host. */
public final class UrlPasswords {
  /** Digits up to a slash are a port instead. */
  private static final Pattern IN_URL =
      Pattern.compile("(https?://(?=[^\\s/]*@)|://[^\\s/:@]*:(?!\\d+/))\\S*@");

  private UrlPasswords() {}

  /** What is to be logged, as text with {@code (hidden)} in their place. */
  public static String hidden(@Nullable Object logged) {
    return IN_URL.matcher(String.valueOf(logged)).replaceAll("$1(hidden)@");
  }
}
