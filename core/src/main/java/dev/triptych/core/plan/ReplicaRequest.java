package dev.triptych.core.plan;

import dev.triptych.core.training.MergeRule;
import org.jspecify.annotations.Nullable;

/**
 * Allows the planner to train one replica per executor instead of one worker per task slot.
 *
 * @param count of the replicas, or null to leave it to the planner
 * @param saved null unless the run resumes a checkpoint
 * @param conflict null, or the setting or kind of run that needs workers instead
 * @param cores of each replica, or null to leave them to the planner; a checkpoint overrides them
 */
public record ReplicaRequest(
    @Nullable Choice<Integer> count,
    @Nullable Saved saved,
    @Nullable String conflict,
    @Nullable Choice<Integer> cores) {

  public ReplicaRequest(@Nullable Choice<Integer> count, @Nullable Saved saved) {
    this(count, saved, null, null);
  }

  /** Returns a request that keeps one worker per task slot, for a reason that the plan shows. */
  public static ReplicaRequest ruledOutBy(String conflict) {
    return new ReplicaRequest(null, null, conflict, null);
  }

  /** What a checkpoint fixes; see {@link dev.triptych.core.training.LocalSteps}. */
  public record Saved(int cores, int numSteps, double gain, MergeRule merge) {}
}
