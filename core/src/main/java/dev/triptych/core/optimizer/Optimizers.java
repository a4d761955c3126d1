package dev.triptych.core.optimizer;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The optimizers, with their customary constants. A new optimizer is a new record and one entry
 * here, at the end: messages name it by the place of its class.
 */
public final class Optimizers {
  private static final List<Optimizer> ALL =
      List.of(
          new Sgd(),
          new Momentum(0.9),
          new Momentum(0.9, true),
          new AdaGrad(),
          AveragedAdaGrad.of(1),
          new Adam(0.9, 0.999),
          new Ftrl(1, 0, 0),
          new DampedAdaGrad(AveragedAdaGrad.of(1), 0, 1, 1),
          new SmoothedAdaGrad(AveragedAdaGrad.of(1), 0),
          new AveragedRmsProp(AveragedAdaGrad.of(1), 0),
          new OuterStep());

  private Optimizers() {}

  /** The records that optimizers are, for messages. */
  public static List<? extends Class<? extends Optimizer>> classes() {
    return ALL.stream().map(Optimizer::getClass).distinct().toList();
  }

  /** Of those that a user may choose, in the order of the documentation. */
  public static List<String> names() {
    return chosenByName().map(Optimizer::name).toList();
  }

  /** The optimizer called {@code name}. */
  public static Optional<Optimizer> byName(String name) {
    return chosenByName().filter(optimizer -> optimizer.name().equals(name)).findFirst();
  }

  /** Who does not choose gets one that averages. */
  private static Stream<Optimizer> chosenByName() {
    return ALL.stream().filter(optimizer -> !optimizer.averages());
  }
}
