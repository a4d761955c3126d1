package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.experiment.Mode.GOSSIP;
import static dev.triptych.experiment.Mode.SYNC;
import static dev.triptych.experiment.Scope.Role.VARIANTS;

import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.train.Durability;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Suggestion;
import dev.triptych.core.training.RunSettings;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.train.GossipGraph;
import dev.triptych.gossip.train.GossipSettings;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options of the decentralized mode. */
public final class GossipOptions extends OptionGroup {
  static final String DEFAULT_TOPOLOGY = "exponential";

  public static final String TOPOLOGIES =
      "ring, path, star, torus[:AxB], hypercube, exponential, one-peer-exponential,"
          + " base-k[:K] (at most K neighbors per round, K = 1), complete, binary-tree,"
          + " directed-ring, random-regular[:DEGREE[:SEED]], erdos-renyi[:P[:SEED]],"
          + " small-world[:DEGREE[:P[:SEED]]], or an edge-list file";

  @Scope(modes = GOSSIP, param = "topology")
  @Option(
      names = "--topology",
      paramLabel = "NAME|FILE",
      description =
          TOPOLOGIES
              + " (default: one-peer-exponential for replicas, ${DEFAULT-VALUE} for workers).")
  public String topology = DEFAULT_TOPOLOGY;

  @Scope(modes = GOSSIP, algorithm = Scope.ROUNDS, param = "mixing")
  @Option(
      names = "--mixing",
      paramLabel = "NAME",
      description =
          "Mixing weights: metropolis, uniform, uniform-without-self, lazy-metropolis,"
              + " lazy-uniform, symmetrized, fastest, column-stochastic or file (default: file"
              + " for weighted edge lists, uniform on directed and exponential graphs, otherwise"
              + " metropolis; column-stochastic for push-sum on directed graphs, symmetrized if"
              + " the algorithm requires it).")
  @Nullable String mixing;

  @Scope(role = VARIANTS, modes = GOSSIP, param = "gossipAlgorithm")
  @Option(
      names = "--gossip-algorithm",
      split = ",",
      paramLabel = "NAME",
      defaultValue = "gradient-tracking",
      description =
          "One or more of dpsgd (average, then step), dpsgd-atc (step, then average),"
              + " ad-psgd (asynchronous pairwise averaging), gradient-tracking, extra and d2"
              + " (unbiased on non-IID data), push-sum (directed graphs), choco (compressed"
              + " messages) or quasi-global-momentum (default: dpsgd-atc for replicas, ${DEFAULT-VALUE} for workers).")
  public List<String> algorithmNames = List.of("gradient-tracking");

  @Scope(modes = GOSSIP, algorithm = "choco", commandLineOnly = true)
  @Option(
      names = "--gossip-compression",
      paramLabel = "NAME",
      description =
          "Message compression for --gossip-algorithm choco: top-k[:FRACTION],"
              + " random-k[:FRACTION], sign or int8 (default: top-k:0.1).")
  @Nullable String compression;

  @Scope(modes = GOSSIP, algorithm = "choco", commandLineOnly = true)
  @Option(
      names = "--consensus-step-size",
      paramLabel = "GAMMA",
      description =
          "Consensus step size for choco, at most 1 (default: depends on the compression).")
  @Nullable Double consensusStepSize;

  @Scope(modes = GOSSIP, algorithm = "quasi-global-momentum", commandLineOnly = true)
  @Option(
      names = "--gossip-momentum",
      paramLabel = "BETA",
      description = "Momentum of --gossip-algorithm quasi-global-momentum (default: 0.9).")
  @Nullable Double momentum;

  @Scope(
      modes = {SYNC, GOSSIP},
      algorithm = Scope.ROUNDS,
      commandLineOnly = true)
  @Option(
      names = "--local-steps",
      paramLabel = "H",
      description =
          "Local steps between averaging rounds, for gossip and --sync-algorithm local-sgd"
              + " (default: ${DEFAULT-VALUE}).")
  int localSteps = 1;

  @Scope(modes = GOSSIP, algorithm = Scope.ROUNDS, commandLineOnly = true)
  @Option(
      names = "--global-average-every",
      paramLabel = "ROUNDS",
      description = "Rounds between global averages over all nodes (Gossip-PGA).")
  @Nullable Integer globalAverageEvery;

  @Scope(modes = GOSSIP, commandLineOnly = true)
  @Option(
      names = "--allow-disconnected",
      fallbackValue = "true",
      description = "Train even if the graph cannot reach consensus.")
  boolean allowDisconnected;

  /** The value of {@code --wire}, unless that is meant only for the async runs of a comparison. */
  public ValueFormat wire = ValueFormat.FLOAT64;

  /** Refuses what cannot work, before Spark starts. */
  public void check(RunOptions run, boolean used) {
    algorithmNames.forEach(
        name -> Suggestion.requireOneOf("--gossip-algorithm", name, GossipAlgorithms.names()));
    OptionValues.requireDistinct("--gossip-algorithm", algorithmNames);
    require(localSteps >= 1, "--local-steps: expected at least 1, got %d", localSteps);
    require(
        globalAverageEvery == null || globalAverageEvery >= 1,
        "--global-average-every: expected at least 1, got %d",
        globalAverageEvery);
    refuseUnlessChosen("--gossip-compression", compression, "choco");
    refuseUnlessChosen("--consensus-step-size", consensusStepSize, "choco");
    refuseUnlessChosen("--gossip-momentum", momentum, "quasi-global-momentum");
    List<GossipAlgorithm> algorithms = algorithms();
    if (!used) {
      return;
    }
    require(
        wire != ValueFormat.INT8,
        "--wire int8: gossip sends weights as float64 or float32; --gossip-algorithm"
            + " choco compresses more");

    if (algorithms.stream().noneMatch(RoundAlgorithm.class::isInstance)) {
      refuseWithoutRounds("--wire", wire != ValueFormat.FLOAT64);
      refuseWithoutRounds("--mixing", mixing != null);
      refuseWithoutRounds("--local-steps", localSteps != 1);
      refuseWithoutRounds("--global-average-every", globalAverageEvery != null);
    }
    for (GossipAlgorithm algorithm : algorithms) {
      if (run.optimizer != null) {
        algorithm.checkOptimizer(run.stochasticOptimizer());
      }
    }
    checkGraph(run.workers);
  }

  private void refuseUnlessChosen(String option, @Nullable Object value, String owner) {
    require(
        value == null || algorithmNames.contains(owner),
        "%s: requires --gossip-algorithm %s, got %s",
        option,
        owner,
        String.join(",", algorithmNames));
  }

  private void refuseWithoutRounds(String option, boolean given) {
    require(
        !given,
        "%s: --gossip-algorithm %s averages two nodes at a time and has no rounds",
        option,
        String.join(",", algorithmNames));
  }

  /** Each one is a variant of the mode. */
  List<GossipAlgorithm> algorithms() {
    return algorithmNames.stream().map(this::algorithm).toList();
  }

  GossipAlgorithm algorithm(String name) {
    GossipAlgorithm algorithm =
        GossipAlgorithms.byName(name, compression, consensusStepSize, momentum);
    return wire == ValueFormat.FLOAT32 ? algorithm.inSinglePrecision() : algorithm;
  }

  /** Throws {@link InvalidInputException} unless all algorithms can run on this many nodes. */
  void checkGraph(int numNodes) {
    for (GossipAlgorithm algorithm : algorithms()) {
      graph(numNodes, algorithm.name()).check(algorithm, allowDisconnected);
    }
  }

  GossipGraph graph(int numNodes, String algorithmName) {
    GossipGraph graph = GossipGraph.of(topology, numNodes, mixing, algorithm(algorithmName));
    MixingSequence weights = graph.mixing().withLocalSteps(localSteps);
    return new GossipGraph(
        graph.topology(),
        globalAverageEvery == null ? weights : weights.withGlobalAverage(globalAverageEvery));
  }

  GossipSettings settings(RunSettings run, String algorithmName, Durability durability) {
    return new GossipSettings(
        run,
        graph(run.numWorkers(), algorithmName),
        algorithm(algorithmName),
        allowDisconnected,
        durability.checkpoints(),
        durability.resumeFrom());
  }
}
