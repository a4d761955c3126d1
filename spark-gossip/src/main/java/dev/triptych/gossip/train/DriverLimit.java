package dev.triptych.gossip.train;

import dev.triptych.core.model.Objective;
import dev.triptych.core.training.RunSettings;

/** Decides what is small enough to send to the driver, where it also survives lost executors. */
final class DriverLimit {
  private static final long MAX_BYTES = 16L << 20;
  // Gradient tracking with float32 messages and an averaging optimizer.
  private static final int VECTORS_PER_STATE = 8;

  private DriverLimit() {}

  static boolean allowsStates(Objective objective, RunSettings run) {
    // Moving the states of replicas would cost more than all their rounds.
    return !run.steps().local().sendsChanges() && allowsVectors(objective, run, VECTORS_PER_STATE);
  }

  static boolean allowsVectors(Objective objective, RunSettings run, int vectorsPerNode) {
    long numValues = (long) objective.model().numParameters() * run.numWorkers();
    return numValues * vectorsPerNode <= MAX_BYTES / Double.BYTES;
  }
}
