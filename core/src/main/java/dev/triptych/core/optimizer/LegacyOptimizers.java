package dev.triptych.core.optimizer;

import java.util.List;

/** Resolves optimizers as state format 2 stored them: a name and a list of constants. */
public final class LegacyOptimizers {
  private LegacyOptimizers() {}

  /**
   * Returns the optimizer with this name and these constants.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static Optimizer of(String name, List<Double> constants) {
    return switch (name + "/" + constants.size()) {
      case "sgd/0" -> new Sgd();
      case "momentum/1" -> new Momentum(constants.get(0));
      case "nesterov/1" -> new Momentum(constants.get(0), true);
      case "adagrad/0" -> new AdaGrad();
      case "adam/2" -> new Adam(constants.get(0), constants.get(1));
      case "ftrl/3" -> new Ftrl(constants.get(0), constants.get(1), constants.get(2));
      default -> throw new IllegalArgumentException("unknown optimizer " + name + constants);
    };
  }
}
