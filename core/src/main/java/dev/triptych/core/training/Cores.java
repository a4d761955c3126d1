package dev.triptych.core.training;

import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/** Runs the independent parts of a computation. Results must not depend on who runs which part. */
@FunctionalInterface
public interface Cores {
  /** The caller runs all parts. */
  Cores ONE = (numParts, part) -> IntStream.range(0, numParts).forEach(part);

  /** Runs parts 0 to {@code numParts - 1}, and returns when all have ended. */
  void run(int numParts, IntConsumer part);

  /** Runs independent jobs, of which there may be none. */
  default void runAll(List<Runnable> jobs) {
    if (!jobs.isEmpty()) {
      run(jobs.size(), k -> jobs.get(k).run());
    }
  }

  /** Runs an action on even parts of the range from 0 to the length. */
  default void runRanges(int numParts, int length, Range action) {
    run(
        numParts,
        part ->
            action.accept(
                (int) ((long) length * part / numParts),
                (int) ((long) length * (part + 1) / numParts)));
  }

  /** An action on the positions from..to. */
  @FunctionalInterface
  interface Range {
    void accept(int from, int to);
  }
}
