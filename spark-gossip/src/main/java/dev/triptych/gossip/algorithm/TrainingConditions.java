package dev.triptych.gossip.algorithm;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.SettingMessage;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.mixing.Obstacles;
import dev.triptych.gossip.topology.Topology;

/** What must hold before nodes train. Says so in the graph doctor's words. */
public final class TrainingConditions {
  private TrainingConditions() {}

  /**
   * Refuses weights that the algorithm cannot use, and graphs that cannot reach consensus.
   *
   * @param allowDisconnected train although the graph cannot reach consensus
   * @throws InvalidInputException with the reason
   */
  public static void checkGraph(
      GossipAlgorithm algorithm,
      Topology topology,
      MixingSequence mixing,
      boolean allowDisconnected) {
    String unusable = algorithm.obstacle(topology, mixing);
    if (unusable != null) {
      throw new InvalidInputException(algorithm.name() + " cannot train here: " + unusable);
    }
    String disconnected = Obstacles.disconnected(topology, mixing);
    if (disconnected != null && !allowDisconnected) {
      throw InvalidInputException.of(
          null,
          "gossip cannot reach consensus: %s%s",
          disconnected,
          new SettingMessage(" (%s trains anyway)", Setting.ALLOW_DISCONNECTED));
    }
  }

  /**
   * Refuses an optimizer that cannot gossip, or that the algorithm would not use.
   *
   * @throws InvalidInputException with what to use
   */
  public static void checkOptimizer(GossipAlgorithm algorithm, Optimizer optimizer) {
    require(
        !optimizer.ownsWeights(),
        "%s %s: gossip averages weights, which this optimizer derives from its accumulators; choose another one, or train sync or async",
        Setting.OPTIMIZER,
        optimizer.name());
    require(
        algorithm.usesOptimizer() || optimizer instanceof Sgd,
        "%s %s takes plain gradient steps: expected %s sgd, got %s",
        Setting.GOSSIP_ALGORITHM,
        algorithm.name(),
        Setting.OPTIMIZER,
        optimizer.name());
  }
}
