package dev.triptych.gossip.topology;

import dev.triptych.core.InvalidInputException;
import java.util.Arrays;
import java.util.List;
import org.apache.commons.lang3.math.NumberUtils;

/**
 * A graph's name with its arguments, {@code name:argument:argument}, as on the command line.
 *
 * @param text the whole
 * @param name what stands before the first colon
 * @param arguments the rest; an argument that is left out has a default
 */
public record GraphName(String text, String name, List<String> arguments) {
  /** Splits at the colons. */
  public static GraphName parse(String text) {
    String[] parts = text.split(":", -1);
    return new GraphName(text, parts[0], List.of(parts).subList(1, parts.length));
  }

  /**
   * This name, unless it has more arguments than its form.
   *
   * @param form how the name is written, such as {@code torus[:AxB]}
   */
  public GraphName checked(String form) {
    if (arguments.size() > form.chars().filter(c -> c == ':').count()) {
      throw expected(form);
    }
    return this;
  }

  /** A whole number between two limits, or {@code otherwise} if it was left out. */
  public int count(int index, String what, int least, int most, int otherwise) {
    return index < arguments.size() ? number(arguments.get(index), what, least, most) : otherwise;
  }

  /** A seed, 1 if it was left out. */
  long seed(int index) {
    return count(index, "seed", 0, Integer.MAX_VALUE, 1);
  }

  /** A number in [0, 1], or {@code otherwise} if it was left out. */
  double probability(int index, double otherwise) {
    if (index >= arguments.size()) {
      return otherwise;
    }
    String argument = arguments.get(index);
    double value = NumberUtils.toDouble(argument, Double.NaN);
    if (!(value >= 0 && value <= 1)) {
      throw expected("a probability in [0, 1], got '" + argument + "'");
    }
    return value;
  }

  /** Two whole numbers {@code AxB}. */
  int[] grid(int index) {
    String[] sides = arguments.get(index).split("x", -1);
    if (sides.length != 2) {
      throw expected("a grid like 4x8, got '" + arguments.get(index) + "'");
    }
    return Arrays.stream(sides)
        .mapToInt(side -> number(side, "side", 1, Topology.MAX_NODES))
        .toArray();
  }

  private int number(String argument, String what, int least, int most) {
    int value = NumberUtils.toInt(argument, least - 1);
    if (value < least || value > most) {
      throw expected("a %s of %d to %d, got '%s'".formatted(what, least, most, argument));
    }
    return value;
  }

  /** Says in one line what was expected of this name. */
  InvalidInputException expected(String what) {
    return new InvalidInputException("topology " + text + ": expected " + what);
  }
}
