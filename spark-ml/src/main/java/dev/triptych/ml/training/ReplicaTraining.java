package dev.triptych.ml.training;

import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Planner;
import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.MergeRule;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.train.GossipGraph;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.checkpoint.Checkpoints;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Connects the replicas of a plan to checkpoints and trainers, for all front ends. Internal. */
public final class ReplicaTraining {

  private ReplicaTraining() {}

  /**
   * Returns null if a checkpoint of workers rules out replicas.
   *
   * @param count null unless the user has set it
   * @param manifest empty unless the run resumes a checkpoint
   */
  public static @Nullable ReplicaRequest request(
      @Nullable Integer count, Map<String, String> manifest) {
    Choice<Integer> asked = count == null ? null : new Choice<>(count, Choice.SET);
    if (!manifest.containsKey(LocalSteps.CORES)) {
      return manifest.isEmpty() ? new ReplicaRequest(asked, null) : null;
    }
    return new ReplicaRequest(
        asked != null
            ? asked
            : new Choice<>(Integer.valueOf(manifest.get(Checkpoints.WORKERS)), Planner.RESUMED),
        new ReplicaRequest.Saved(
            Integer.parseInt(manifest.get(LocalSteps.CORES)),
            Integer.parseInt(manifest.get(LocalSteps.COUNT)),
            Double.parseDouble(manifest.get(LocalSteps.GAIN)),
            MergeRule.of(manifest)));
  }

  /** Returns the graph on which this many replicas gossip. */
  public static GossipGraph graph(int count) {
    return GossipGraph.of(ReplicaPlan.TOPOLOGY, count, null);
  }

  /** Replaces the defaults of workers by those that {@link ReplicaPlan} assumes. */
  static TrainingMethod method(TrainingMethod given) {
    if (given instanceof TrainingMethod.Async async) {
      return new TrainingMethod.Async(
          async.trainer(),
          async
              .settings()
              .andThen(each -> each.withTraffic(each.traffic().withValues(ValueFormat.INT8))));
    } else if (given instanceof TrainingMethod.Gossip gossip) {
      GossipAlgorithm algorithm =
          GossipAlgorithms.byName(ReplicaPlan.GOSSIP_ALGORITHM).inSinglePrecision();
      return new TrainingMethod.Gossip(
          gossip.trainer(),
          gossip
              .settings()
              .andThen(
                  each ->
                      new GossipSettings(
                          each.run(),
                          graph(each.run().numWorkers()),
                          algorithm,
                          false,
                          each.checkpoints(),
                          each.resumeFrom())));
    }
    return given;
  }
}
