package dev.triptych.experiment;

import java.util.function.DoubleSupplier;
import java.util.function.DoubleUnaryOperator;

/** Repeats short untimed runs until the JIT compiler no longer makes them faster. */
final class WarmUp {
  /** The code of a message is compiled only after thousands of them. */
  private static final double SECONDS_PER_RUN = 0.7;

  private static final double MAX_GROWTH = 16;
  private static final double SETTLED_SPEEDUP = 1.1;
  private static final int SETTLED_RUNS = 2;

  private WarmUp() {}

  /**
   * Returns the training seconds per epoch of the fastest run. The first run always takes place.
   *
   * @param train runs for some epochs and returns its training seconds per epoch
   * @param secondsLeft wall-clock time that the warm-up may still take
   */
  static double run(
      DoubleUnaryOperator train, double firstEpochs, double maxEpochs, DoubleSupplier secondsLeft) {
    double epochs = Math.min(firstEpochs, maxEpochs);
    double best = Double.POSITIVE_INFINITY;
    int settled = 0;
    while (true) {
      double before = secondsLeft.getAsDouble();
      double perEpoch = train.applyAsDouble(epochs);
      boolean isLongEnough = epochs >= maxEpochs || perEpoch * epochs >= SECONDS_PER_RUN / 2;
      settled = isLongEnough && best <= SETTLED_SPEEDUP * perEpoch ? settled + 1 : 0;
      best = Math.min(best, perEpoch);
      double left = secondsLeft.getAsDouble();
      if (settled == SETTLED_RUNS || left <= (before - left) / 2) {
        return best;
      }
      epochs =
          Math.min(
              maxEpochs,
              Math.max(
                  epochs,
                  Math.min(MAX_GROWTH * epochs, Math.min(SECONDS_PER_RUN, left / 2) / perEpoch)));
    }
  }
}
