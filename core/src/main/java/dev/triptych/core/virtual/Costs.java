package dev.triptych.core.virtual;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What things take on a cluster: seconds, and bytes a second. The command {@code measure} finds it
 * out and writes it down; people may change it.
 */
public record Costs(
    Compute compute, Software software, Network network, @Nullable Calibration calibration) {
  /** Creates costs that are not calibrated on any problem. */
  public Costs(Compute compute, Software software, Network network) {
    this(compute, software, network, null);
  }

  /**
   * What a mini-batch takes: batch + value · v, where v counts the stored values of its examples,
   * each times the model's parameters for a feature.
   *
   * @param batch for a mini-batch of any size
   * @param value for each value
   * @param scatter how these times vary
   */
  public record Compute(double batch, double value, Scatter scatter) {
    /**
     * @throws InvalidInputException if a time is negative or not finite
     */
    public Compute {
      requireTime("compute.batch", batch);
      requireTime("compute.value", value);
    }
  }

  /**
   * What messages take besides the network: Spark, threads that wake up, copies.
   *
   * @param job a Spark job with a task for every worker, from one sum to the next
   * @param hop an all-reduce, from one task to the next one in the ring
   * @param push a worker's message to a parameter server, and the answer
   * @param apply what of it the server does for one worker after the other
   * @param gossip a message to a neighbour
   * @param value each number in any of these messages
   */
  public record Software(
      double job, double hop, double push, double apply, double gossip, double value) {
    /**
     * @throws InvalidInputException if a time is negative or not finite
     */
    public Software {
      requireTime("software.job", job);
      requireTime("software.hop", hop);
      requireTime("software.push", push);
      requireTime("software.apply", apply);
      requireTime("software.gossip", gossip);
      requireTime("software.value", value);
    }

    Software times(double factor) {
      return new Software(
          factor * job,
          factor * hop,
          factor * push,
          factor * apply,
          factor * gossip,
          factor * value);
    }
  }

  /**
   * Between two hosts.
   *
   * @param latency of a message, one way
   * @param bandwidth bytes a second that a host sends, and as many that it receives
   * @param workersPerHost workers that share a host and its link
   */
  public record Network(double latency, double bandwidth, int workersPerHost) {
    /**
     * @throws InvalidInputException if one of them cannot be
     */
    public Network {
      requireTime("network.latency", latency);
      require(
          bandwidth > 0, "network.bandwidth: expected bytes per second above 0, got %s", bandwidth);
      require(
          workersPerHost >= 1,
          "network.workersPerHost: expected at least 1, got %d",
          workersPerHost);
    }
  }

  /** The same cluster with another network. */
  public Costs with(Network other) {
    return new Costs(compute, software, other, calibration);
  }

  /** Returns the same cluster with another calibration, or none. */
  public Costs calibrated(@Nullable Calibration other) {
    return new Costs(compute, software, network, other);
  }

  static void requireTime(String field, double seconds) {
    require(
        seconds >= 0 && seconds < Double.POSITIVE_INFINITY,
        "%s: expected seconds, not negative, got %s",
        field,
        seconds);
  }

  /**
   * How the times of mini-batches vary. A factor of mean 1 is drawn for each, by seed, worker and
   * step alone.
   *
   * @param law of the factor
   * @param parameter α of {@link Law#PARETO}, the share of mini-batches of {@link Law#PAUSES}
   */
  public record Scatter(Law law, double parameter) {
    /** How long one of the {@link Law#PAUSES} is, in mini-batches. */
    private static final double PAUSE = 50;

    private static final Pattern TEXT = Pattern.compile("([a-z]+)(?::(\\d*\\.?\\d+))?");

    /** A distribution of mean 1. */
    public enum Law {
      /** Always 1. */
      CONSTANT,
      /** Exponential, as service times are in queueing theory. */
      EXPONENTIAL,
      /** Most are a little below 1, a few are very large: P(x) ∝ x^(−α−1). */
      PARETO,
      /** A share of the mini-batches takes 50 times as long, as when garbage is collected. */
      PAUSES
    }

    /** No variation. */
    public static final Scatter NONE = new Scatter(Law.CONSTANT, 0);

    /**
     * Reads {@code constant}, {@code exponential}, {@code pareto:2.5} or {@code pauses:0.01}.
     *
     * @throws InvalidInputException if it is none of them
     */
    public static Scatter parse(String text) {
      Matcher matcher = TEXT.matcher(text);
      if (matcher.matches()) {
        boolean hasNumber = matcher.group(2) != null;
        double number = hasNumber ? Double.parseDouble(matcher.group(2)) : 0;
        for (Law law : Law.values()) {
          boolean fits =
              switch (law) {
                case CONSTANT, EXPONENTIAL -> !hasNumber;
                case PARETO -> number > 1;
                case PAUSES -> number > 0 && number < 1;
              };
          if (law.name().equalsIgnoreCase(matcher.group(1)) && fits) {
            return new Scatter(law, number);
          }
        }
      }
      throw new InvalidInputException(
          "compute.scatter: expected constant, exponential, pareto:ALPHA with ALPHA above 1 or"
              + " pauses:SHARE with SHARE below 1, got \"%s\"".formatted(text));
    }

    /** The factor of a worker's mini-batch. */
    double factor(long seed, int worker, long step) {
      if (law == Law.CONSTANT) {
        return 1;
      }
      long hashedSeed = new SplittableRandom(seed).nextLong();
      double u =
          new SplittableRandom(hashedSeed + worker * 0xC2B2AE3D27D4EB4FL + step).nextDouble();
      return switch (law) {
        case CONSTANT -> 1;
        case EXPONENTIAL -> -Math.log1p(-u);
        case PARETO -> (parameter - 1) / parameter * Math.pow(1 - u, -1 / parameter);
        case PAUSES -> (u < parameter ? PAUSE : 1) / (1 + parameter * (PAUSE - 1));
      };
    }

    /** As {@link #parse} reads it. */
    @Override
    public String toString() {
      String name = law.name().toLowerCase(Locale.ROOT);
      return parameter == 0 ? name : name + ":" + parameter;
    }
  }
}
