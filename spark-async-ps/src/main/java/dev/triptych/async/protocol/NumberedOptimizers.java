package dev.triptych.async.protocol;

import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Optimizers;
import java.nio.ByteBuffer;
import java.util.List;

/** Reads the optimizer of a shard state that identifies it by a number instead of its name. */
final class NumberedOptimizers {
  private NumberedOptimizers() {}

  /**
   * Reads the constants that follow the number.
   *
   * @throws IllegalArgumentException if there is no such optimizer
   */
  static Optimizer read(int number, ByteBuffer in) {
    return switch (number) {
      case 0 -> of("sgd");
      case 1 -> {
        double momentum = in.getDouble();
        yield of(in.get() != 0 ? "nesterov" : "momentum", momentum);
      }
      case 2 -> of("adagrad");
      case 3 -> of("averaged-adagrad", in.getDouble());
      case 4 -> of("adam", in.getDouble(), in.getDouble());
      case 5 -> of("ftrl", in.getDouble(), in.getDouble(), in.getDouble());
      case 6 ->
          of(
              "damped-adagrad",
              in.getDouble(),
              in.getDouble(),
              in.getDouble(),
              (double) in.getInt());
      case 7 -> of("smoothed-adagrad", in.getDouble(), in.getDouble());
      case 8 -> of("averaged-rmsprop", in.getDouble(), in.getDouble());
      case 9 -> of("outer-step");
      default -> throw new IllegalArgumentException("unknown optimizer " + number);
    };
  }

  private static Optimizer of(String name, Double... constants) {
    return Optimizers.of(name, List.of(constants));
  }
}
