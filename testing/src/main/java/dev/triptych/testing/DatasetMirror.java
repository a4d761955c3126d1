package dev.triptych.testing;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * Optional public data sets, in the directory that {@code TRIPTYCH_DATASETS_MIRROR} names. Tests
 * must pass without them, so they begin with {@link #assumePresent()}.
 */
public final class DatasetMirror {
  private static final String VARIABLE = "TRIPTYCH_DATASETS_MIRROR";

  private DatasetMirror() {}

  /** Skips the test, with the reason, when the mirror is not there; else returns its folder. */
  public static Path assumePresent() {
    return folder().orElseGet(() -> Assumptions.abort(VARIABLE + " names no local directory"));
  }

  /** Skips the test, with the reason, when the file is not in the mirror; else returns its path. */
  public static Path assumePresent(String file) {
    Path path = assumePresent().resolve(file);
    Assumptions.assumeTrue(Files.exists(path), () -> "the mirror has no " + file);
    return path;
  }

  /** Returns the mirror's directory, or nothing if the variable is unset or an HTTP URL. */
  public static Optional<Path> folder() {
    return folder(System.getenv(VARIABLE));
  }

  static Optional<Path> folder(@Nullable String mirror) {
    if (mirror == null || mirror.isBlank() || mirror.matches("https?://.*")) {
      return Optional.empty();
    }
    Path folder = mirror.startsWith("file:/") ? Path.of(URI.create(mirror)) : Path.of(mirror);
    // Each module's tests have their own working directory, and a typo must not skip them.
    if (!folder.isAbsolute() || !Files.isDirectory(folder)) {
      throw new IllegalStateException(
          VARIABLE + ": expected the absolute path of a directory, got " + mirror);
    }
    return Optional.of(folder);
  }
}
