package dev.triptych.core.optimizer;

import dev.triptych.core.BuiltIn;
import java.util.List;
import java.util.Optional;

/**
 * The optimizers by name. A new optimizer is a new record, a case in {@link #of} and, if users may
 * choose it, an entry with its customary constants. Checkpoints and messages hold these names, so
 * they never change.
 */
public final class Optimizers {
  private static final List<Optimizer> CHOICES =
      List.of(
          new Sgd(),
          new Momentum(0.9),
          new Momentum(0.9, true),
          new AdaGrad(),
          new Adam(0.9, 0.999),
          new Ftrl(1, 0, 0));

  private Optimizers() {}

  /**
   * Returns the optimizer with this name and these {@linkplain Optimizer#constants constants}.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static Optimizer of(String name, List<Double> constants) {
    double[] c = constants.stream().mapToDouble(Double::doubleValue).toArray();
    return switch (name + "/" + c.length) {
      case "sgd/0" -> new Sgd();
      case "momentum/1" -> new Momentum(c[0]);
      case "nesterov/1" -> new Momentum(c[0], true);
      case "adagrad/0" -> new AdaGrad();
      case "adam/2" -> new Adam(c[0], c[1]);
      case "ftrl/3" -> new Ftrl(c[0], c[1], c[2]);
      case "averaged-adagrad/1" -> new AveragedAdaGrad(c[0]);
      case "damped-adagrad/4" ->
          new DampedAdaGrad(new AveragedAdaGrad(c[0]), c[1], c[2], (int) c[3]);
      case "smoothed-adagrad/2" -> new SmoothedAdaGrad(new AveragedAdaGrad(c[0]), c[1], false);
      case "averaged-rmsprop/2" -> new SmoothedAdaGrad(new AveragedAdaGrad(c[0]), c[1], true);
      case "outer-step/0" -> new OuterStep();
      default -> throw new IllegalArgumentException("unknown optimizer " + name + constants);
    };
  }

  /**
   * Returns an optimizer as a checkpoint stores it, such as {@code adam[0.9, 0.999]}. A user's own
   * class is identified by its {@code toString}.
   */
  public static String text(Optimizer optimizer) {
    return BuiltIn.is(optimizer) ? optimizer.name() + optimizer.constants() : optimizer.toString();
  }

  /**
   * Reads the {@link #text} of an optimizer that {@link #of} knows.
   *
   * @throws IllegalArgumentException for any other text
   */
  public static Optimizer parse(String text) {
    List<String> words = List.of(text.split("\\[|, |]", -1));
    return of(
        words.get(0),
        words.stream().skip(1).filter(word -> !word.isEmpty()).map(Double::valueOf).toList());
  }

  /** Of those that a user may choose, in the order of the documentation. */
  public static List<String> names() {
    return CHOICES.stream().map(Optimizer::name).toList();
  }

  /** The optimizer called {@code name}. */
  public static Optional<Optimizer> byName(String name) {
    return CHOICES.stream().filter(optimizer -> optimizer.name().equals(name)).findFirst();
  }
}
