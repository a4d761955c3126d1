package dev.triptych.gossip.algorithm;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.mixing.Obstacles;
import dev.triptych.gossip.topology.Topology;
import java.io.Serializable;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A way for nodes to train together: in rounds ({@link RoundAlgorithm}) or, without any, in pairs
 * ({@link GossipAlgorithms.PairwiseAveraging}).
 */
public interface GossipAlgorithm extends Serializable {
  /** Name on the command line. */
  String name();

  /**
   * Why this algorithm cannot use these weights, connected or not, in one sentence; null if it can.
   */
  default @Nullable String obstacle(Topology topology, MixingSequence mixing) {
    String biased = Obstacles.biased(topology, mixing);
    return biased != null ? biased : obstacle(mixing);
  }

  /** Why this algorithm cannot use weights that keep the mean; null if it can. */
  default @Nullable String obstacle(MixingSequence mixing) {
    return null;
  }

  /** Whether steps are those of the node's optimizer; else they are plain gradient steps. */
  default boolean usesOptimizer() {
    return true;
  }

  /** Whether steps go along an estimate of the mean gradient instead of the node's own. */
  default boolean tracksGradients() {
    return false;
  }

  /** Parameters of its own, by their names on the command line. */
  default Map<String, String> inWords() {
    return Map.of();
  }

  /** Returns this algorithm with its dense messages rounded to floats, if it has rounds. */
  default GossipAlgorithm inSinglePrecision() {
    return this;
  }

  /** Refuses an optimizer that cannot gossip, or that this algorithm would not use. */
  default void checkOptimizer(Optimizer optimizer) {
    require(
        !optimizer.ownsWeights(),
        "%s %s: gossip averages weights, which this optimizer derives from its accumulators; choose another one, or train sync or async",
        Setting.OPTIMIZER,
        optimizer.name());
    require(
        usesOptimizer() || optimizer instanceof Sgd,
        "%s %s takes plain gradient steps: expected %s sgd, got %s",
        Setting.GOSSIP_ALGORITHM,
        name(),
        Setting.OPTIMIZER,
        optimizer.name());
  }
}
