package dev.triptych.gossip.algorithm;

import static dev.triptych.core.InvalidInputException.require;
import static java.util.Objects.requireNonNullElse;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.topology.Topology;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The algorithms by name. A new algorithm is a new record and one line here. */
public final class GossipAlgorithms {
  private static final String COMPRESSION = "top-k";
  private static final double MOMENTUM = 0.9;

  private GossipAlgorithms() {}

  private static List<GossipAlgorithm> all(
      @Nullable String compression, @Nullable Double consensusStepSize, @Nullable Double momentum) {
    Compressor compressor = Compressor.byName(requireNonNullElse(compression, COMPRESSION));
    double gamma = requireNonNullElse(consensusStepSize, compressor.consensusStepSize());
    double beta = requireNonNullElse(momentum, MOMENTUM);
    require(
        gamma > 0 && gamma <= 1,
        "%s: expected a number above 0 and at most 1, got %s",
        Setting.CONSENSUS_STEP_SIZE,
        gamma);
    require(
        beta >= 0 && beta < 1,
        "%s: expected a number from 0 to below 1, got %s",
        Setting.GOSSIP_MOMENTUM,
        beta);
    return List.of(
        new CombineThenAdapt("dpsgd"),
        new AdaptThenCombine("dpsgd-atc"),
        new PairwiseAveraging("ad-psgd"),
        new GradientTracking("gradient-tracking"),
        new Extra("extra"),
        new DSquared("d2"),
        new PushSum("push-sum"),
        new Choco("choco", compressor, gamma),
        new QuasiGlobalMomentum("quasi-global-momentum", beta));
  }

  /** Names in the order of the documentation. */
  public static List<String> names() {
    return all(null, null, null).stream().map(GossipAlgorithm::name).toList();
  }

  /** The algorithm called {@code name} with its usual parameters. */
  public static GossipAlgorithm byName(String name) {
    return byName(name, null, null, null);
  }

  /**
   * The algorithm called {@code name}. A parameter that is null has its usual value.
   *
   * @param compression of {@code choco}, such as {@code top-k:0.01} or {@code sign}
   * @param consensusStepSize γ of {@code choco}, in (0, 1]
   * @param momentum β of {@code quasi-global-momentum}, in [0, 1)
   * @throws InvalidInputException if there is none, or a parameter is out of its range
   */
  public static GossipAlgorithm byName(
      String name,
      @Nullable String compression,
      @Nullable Double consensusStepSize,
      @Nullable Double momentum) {
    for (GossipAlgorithm algorithm : all(compression, consensusStepSize, momentum)) {
      if (algorithm.name().equals(name)) {
        return algorithm;
      }
    }
    throw new InvalidInputException(
        "unknown gossip algorithm '%s': expected one of %s"
            .formatted(name, String.join(", ", names())));
  }

  /**
   * AD-PSGD (Lian, Zhang, Zhang, Liu: "Asynchronous Decentralized Parallel Stochastic Gradient
   * Descent", ICML 2018): a node computes a gradient, averages with one random neighbour meanwhile,
   * x_i, x_j ← (x_i + x_j)/2, and applies the gradient to its own weights. There are no rounds, and
   * a slow node holds nobody up. The package {@code pairing} has its state machine.
   */
  record PairwiseAveraging(String name) implements GossipAlgorithm {
    /** None: whatever the weights on the graph, an average of two treats both alike. */
    @Override
    public @Nullable String obstacle(Topology topology, MixingSequence mixing) {
      return null;
    }
  }
}
