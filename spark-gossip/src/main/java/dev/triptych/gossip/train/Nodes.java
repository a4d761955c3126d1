package dev.triptych.gossip.train;

import dev.triptych.core.stealing.WorkScheduler;
import dev.triptych.gossip.pairing.StepBudget;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Who trains the nodes of a run: Spark's tasks, or a simulation. */
interface Nodes {
  /**
   * Trains all nodes from one update to another, or to {@link SegmentResult#endedEarlyAt}.
   *
   * @param budget hands out the steps where there are no rounds, else null
   */
  SegmentResult train(Segment segment, @Nullable StepBudget budget);

  int numTasks();

  /** Returns null if the rows stay with their nodes. */
  WorkScheduler.@Nullable Tally stolen();

  /** Returns the time spent in abandoned jobs since the previous call. */
  default double takeLostSeconds() {
    return 0;
  }

  /** Returns the nodes without which the latest segment ended. */
  default List<Integer> absent() {
    return List.of();
  }

  /** Who was lost and came back, in words. */
  default List<String> membership() {
    return List.of();
  }

  /** Returns the decommissioned executors that nodes have moved away from. */
  default Set<String> executorsLeft() {
    return Set.of();
  }
}
