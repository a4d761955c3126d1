package dev.triptych.sync;

import dev.triptych.core.training.StopReason;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A way to train whose every update waits for all {@link Workers}. */
interface Algorithm {
  /**
   * Trains until the epochs are used up or the observer wants it to stop.
   *
   * @param start not changed, unless the algorithm {@linkplain Workers#sharesMemory runs in a task}
   */
  Outcome run(double[] start, Observer observer);

  /** Continues from a state that this algorithm has offered to an {@link Observer}. */
  Outcome resume(RecoveryPoint from, Observer observer);

  /**
   * How a run ended.
   *
   * @param updates of the weights
   * @param weights the last finite ones
   */
  record Outcome(StopReason reason, long updates, double[] weights) {}

  /** Follows a run from outside: evaluates weights, keeps the trace, and says when to stop. */
  interface Observer {
    /**
     * Sees the weights after an update, or at the start.
     *
     * @param epochs examples processed so far / n
     * @param weights asked for where somebody needs them; valid during this call
     * @param objective F(w) where the algorithm knows it, else null
     * @param isLast whether the run ends here anyway
     * @return why to stop here, or null to go on
     */
    @Nullable StopReason see(
        long updates,
        double epochs,
        Supplier<double[]> weights,
        @Nullable Double objective,
        boolean isLast);

    /**
     * Is told after an update that the run could later resume from here.
     *
     * @param vectors those of a {@link RecoveryPoint}, valid during this call
     */
    default void offer(long updates, double epochs, Supplier<List<double[]>> vectors) {}
  }
}
