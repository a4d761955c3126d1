package dev.triptych.cli;

import static dev.triptych.cli.OptionValues.text;
import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.training.RunSettings;
import java.util.ArrayList;
import java.util.List;

/**
 * One thing that changes from simulation to simulation, such as {@code workers=4..4096}.
 *
 * @param values in the order in which they are simulated
 */
record Sweep(Axis axis, List<Double> values) {
  private static final double FACTOR = 4;

  /** What can change. */
  enum Axis implements OptionName {
    /** N. */
    WORKERS("workers"),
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

    private boolean accepts(double value) {
      return switch (this) {
        case WORKERS -> value >= 1 && value <= RunSettings.MAX_WORKERS && value == Math.rint(value);
        case SLOWNESS -> value >= 1 && value < 1e9;
        case BANDWIDTH, LATENCY -> value > 0 && value < 1e9;
      };
    }

    /** Changes the options of the next simulation. */
    void set(double value, TrainingOptions options, SimulationOptions simulation) {
      options.noControl = true; // either even workers or one that is slow
      switch (this) {
        case WORKERS -> options.run.workers = (int) value;
        case SLOWNESS ->
            options.run.slowWorkers =
                value == 1 ? List.of() : List.of(text("%d:%sx", options.run.workers - 1, value));
        case BANDWIDTH -> simulation.bandwidth = value * 1e6 / Byte.SIZE;
        case LATENCY -> simulation.latency = value / 1e3;
      }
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
        axis == Axis.WORKERS
            ? "positive integers up to " + RunSettings.MAX_WORKERS
            : "positive numbers (at least 1 for slowness)",
        given);
    return new Sweep(axis, List.copyOf(values));
  }
}
