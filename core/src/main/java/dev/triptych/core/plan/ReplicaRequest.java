package dev.triptych.core.plan;

import org.jspecify.annotations.Nullable;

/**
 * Allows the planner to train one replica per executor instead of one worker per task slot.
 *
 * @param count of the replicas, or null to leave it to the planner
 * @param saved null unless the run resumes a checkpoint
 */
public record ReplicaRequest(@Nullable Choice<Integer> count, @Nullable Saved saved) {
  /** What a checkpoint fixes; see {@link dev.triptych.core.training.LocalSteps}. */
  public record Saved(int cores, int numSteps, double gain) {}
}
