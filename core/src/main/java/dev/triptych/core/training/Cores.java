package dev.triptych.core.training;

import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Runs the independent parts of a computation. Results must not depend on who runs which part. */
@FunctionalInterface
public interface Cores {
  /** The caller runs all parts. */
  Cores ONE = (numParts, part) -> IntStream.range(0, numParts).forEach(part);

  /** Runs parts 0 to {@code numParts - 1}, and returns when all have ended. */
  void run(int numParts, IntConsumer part);
}
