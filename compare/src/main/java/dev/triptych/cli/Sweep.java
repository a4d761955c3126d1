package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.virtual.Costs;
import dev.triptych.experiment.Experiment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * One thing that changes from one comparison to the next, such as {@code workers=4..4096}.
 *
 * @param values in the order in which they run
 */
record Sweep(Axis axis, List<Double> values) {
  private static final double FACTOR = 4;

  /** What can change. */
  enum Axis implements OptionName {
    /** N. */
    WORKERS("workers"),
    /** Copies of the model that take local steps. */
    REPLICAS("replicas"),
    /** Times that the last worker is slower. */
    SLOWNESS("straggler slowdown factor"),
    /** Of each host. */
    BANDWIDTH("bandwidth (Mbit/s)"),
    /** One way. */
    LATENCY("latency (ms)");

    final String words;

    Axis(String words) {
      this.words = words;
    }

    boolean isCount() {
      return this == WORKERS || this == REPLICAS;
    }

    private boolean accepts(double value) {
      return switch (this) {
        case WORKERS, REPLICAS ->
            value >= 1 && value <= RunSettings.MAX_WORKERS && value == Math.rint(value);
        case SLOWNESS -> value >= 1 && value < 1e9;
        case BANDWIDTH, LATENCY -> value > 0 && value < 1e9;
      };
    }

    /** Returns the experiment at a value, on one kind of workers. */
    Experiment apply(Experiment base, double value) {
      Experiment plain = base.withOnlyStragglers(base.stragglers().factors());
      return switch (this) {
        case WORKERS, REPLICAS -> {
          require(
              plain.stragglers().factors().keySet().stream().allMatch(worker -> worker < value),
              "--slow-worker: expected a worker below %d, the fewest in --sweep",
              (int) value);
          yield plain.withWorkers((int) value);
        }
        case SLOWNESS ->
            base.withOnlyStragglers(value == 1 ? Map.of() : Map.of(base.workers() - 1, value));
        case BANDWIDTH ->
            plain.withNetwork(
                old ->
                    new Costs.Network(
                        old.latency(), value * 1e6 / Byte.SIZE, old.workersPerHost()));
        case LATENCY ->
            plain.withNetwork(
                old -> new Costs.Network(value / 1e3, old.bandwidth(), old.workersPerHost()));
      };
    }
  }

  /**
   * Reads {@code workers=4,8,16} or {@code workers=4..4096}, which goes in steps of four times.
   *
   * @throws InvalidInputException if it cannot
   */
  static Sweep parse(String text) {
    int equals = text.indexOf('=');
    require(equals > 0, "expected NAME=FROM..TO such as workers=4..4096, got \"%s\"", text);
    Axis axis = OptionName.parse(Axis.class, text.substring(0, equals));
    String given = text.substring(equals + 1);
    List<Double> values = new ArrayList<>();
    try {
      if (given.contains("..")) {
        double to = Double.parseDouble(given.substring(given.indexOf("..") + 2));
        double from = Double.parseDouble(given.substring(0, given.indexOf("..")));
        for (double next = from; from > 0 && next <= to * 1.001; next *= FACTOR) {
          values.add(next);
        }
      } else {
        for (String value : given.split(",")) {
          values.add(Double.valueOf(value));
        }
      }
    } catch (NumberFormatException e) {
      throw new InvalidInputException("expected numbers, got \"" + given + "\"", e);
    }
    require(
        !values.isEmpty() && values.stream().allMatch(axis::accepts),
        "expected %s, got \"%s\"",
        axis.isCount()
            ? "positive integers up to " + RunSettings.MAX_WORKERS
            : "positive numbers (at least 1 for slowness)",
        given);
    return new Sweep(axis, List.copyOf(values));
  }
}
