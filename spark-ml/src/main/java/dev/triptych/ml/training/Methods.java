package dev.triptych.ml.training;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.train.Transport;
import dev.triptych.core.plan.Method;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.sync.SyncSettings;

/** Describes each mode's algorithms to the planner. */
public final class Methods {
  private Methods() {}

  public static Method sync(SyncSettings.Algorithm algorithm, boolean isModelParallel) {
    Method.Family family =
        switch (algorithm) {
          case LBFGS -> Method.Family.LBFGS;
          case GD_LINE_SEARCH -> Method.Family.LINE_SEARCH;
          case GD -> Method.Family.GRADIENT_DESCENT;
          case SGD -> Method.Family.SGD;
          case LOCAL_SGD -> Method.Family.LOCAL_SGD;
          case SVRG -> Method.Family.SVRG;
        };
    return new Method(
        family,
        "sync, " + algorithm.optionName() + (isModelParallel ? ", model-parallel" : ""),
        isModelParallel,
        1);
  }

  public static Method async(Consistency consistency, Transport transport, int pushEvery) {
    String name = "async, " + consistency.kind().optionName();
    if (transport != Transport.SOCKET) {
      return new Method(Method.Family.SHARED_MEMORY, name + ", shared memory", false, 1);
    }
    return new Method(
        consistency.averagesClocks() ? Method.Family.BSP_SERVER : Method.Family.SERVER,
        name,
        false,
        pushEvery);
  }

  public static Method gossip(GossipAlgorithm algorithm) {
    Method.Family family =
        algorithm.tracksGradients() ? Method.Family.GRADIENT_TRACKING : Method.Family.GOSSIP;
    if (!algorithm.usesOptimizer()) {
      family = Method.Family.PLAIN_GOSSIP;
    } else if (!(algorithm instanceof RoundAlgorithm)) {
      family = Method.Family.PAIRWISE_GOSSIP;
    }
    return new Method(family, "gossip, " + algorithm.name(), false, 1);
  }
}
