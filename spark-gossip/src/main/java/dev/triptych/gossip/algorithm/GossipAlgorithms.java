package dev.triptych.gossip.algorithm;

import dev.triptych.core.InvalidInputException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The algorithms by name. A new algorithm is a new record and one line here. */
public final class GossipAlgorithms {
  private GossipAlgorithms() {}

  private static List<GossipAlgorithm> all(GossipParameters parameters) {
    return List.of(
        new CombineThenAdapt("dpsgd"),
        new AdaptThenCombine("dpsgd-atc"),
        new PairwiseAveraging("ad-psgd"),
        new GradientTracking("gradient-tracking"),
        new Extra("extra"),
        new DSquared("d2"),
        new PushSum("push-sum"),
        new Choco("choco", parameters.compressor(), parameters.gamma()),
        new QuasiGlobalMomentum("quasi-global-momentum", parameters.momentum()));
  }

  /** Names in the order of the documentation. */
  public static List<String> names() {
    return all(GossipParameters.DEFAULT).stream().map(GossipAlgorithm::name).toList();
  }

  /** The algorithm called {@code name} with its usual parameters. */
  public static GossipAlgorithm byName(String name) {
    return byName(name, GossipParameters.DEFAULT);
  }

  /**
   * The algorithm called {@code name}.
   *
   * @throws InvalidInputException if there is none
   */
  public static GossipAlgorithm byName(String name, GossipParameters parameters) {
    return all(parameters).stream()
        .filter(algorithm -> algorithm.name().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                new InvalidInputException(
                    "unknown gossip algorithm '%s': expected one of %s"
                        .formatted(name, String.join(", ", names()))));
  }

  /**
   * Parameters that single algorithms have.
   *
   * @param compressor of {@code choco}
   * @param consensusStepSize γ of {@code choco}, in (0, 1]; null for the compressor's own
   * @param momentum β of {@code quasi-global-momentum}, in [0, 1)
   */
  public record GossipParameters(
      Compressor compressor, @Nullable Double consensusStepSize, double momentum) {
    /** What holds when nothing is asked for. */
    public static final GossipParameters DEFAULT =
        new GossipParameters(Compressor.byName("top-k"), null, 0.9);

    /**
     * @throws InvalidInputException if a number is out of its range
     */
    public GossipParameters {
      if (consensusStepSize != null && !(consensusStepSize > 0 && consensusStepSize <= 1)) {
        throw new InvalidInputException(
            "--consensus-step-size: expected a number above 0 and at most 1, got "
                + consensusStepSize);
      }
      if (!(momentum >= 0 && momentum < 1)) {
        throw new InvalidInputException(
            "--gossip-momentum: expected a number from 0 to below 1, got " + momentum);
      }
    }

    /** γ. */
    double gamma() {
      return consensusStepSize == null ? compressor.consensusStepSize() : consensusStepSize;
    }
  }
}
