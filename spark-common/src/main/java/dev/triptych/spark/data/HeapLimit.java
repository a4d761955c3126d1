package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import java.util.Locale;

/** Rejects a feature count whose arrays cannot fit in the driver, before they are allocated. */
public final class HeapLimit {
  private static final double GIB = 1 << 30;

  private HeapLimit() {}

  /**
   * Checks a lower bound on the memory needed.
   *
   * @param purpose such as "mode sync"
   * @throws InvalidInputException if it exceeds the heap
   */
  public static void check(String purpose, int numFeatures, double numBytes) {
    long heap = Runtime.getRuntime().maxMemory();
    if (numBytes > heap) {
      throw new InvalidInputException(
          String.format(
              Locale.ROOT,
              "%d features (the largest index): %s needs at least %.1f GiB of driver memory, got %.1f GiB; check the indices, or raise --driver-memory (TRIPTYCH_JAVA_OPTS=-Xmx... without spark-submit)",
              numFeatures,
              purpose,
              numBytes / GIB,
              heap / GIB));
    }
  }
}
