package dev.triptych.core.virtual;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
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
}
