package dev.triptych.async.train;

import dev.triptych.async.worker.MiniBatch;
import dev.triptych.core.model.Interleaving;
import java.util.Objects;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Presents a worker's mini-batches in the order of the weights on the shards. Not thread-safe. */
final class InterleavedBatches implements LongFunction<MiniBatch> {

  private final LongFunction<MiniBatch> source;
  private final Interleaving interleaving;
  // Shared by all dense mini-batches.
  private @Nullable Buffers dense;

  /** Returns the source itself if the weights are in their own order. */
  static LongFunction<MiniBatch> of(LongFunction<MiniBatch> source, @Nullable Interleaving order) {
    return order == null ? source : new InterleavedBatches(source, order);
  }

  private InterleavedBatches(LongFunction<MiniBatch> source, Interleaving interleaving) {
    this.source = source;
    this.interleaving = interleaving;
  }

  @Override
  public MiniBatch apply(long step) {
    MiniBatch batch = source.apply(step);
    int[] keys = batch.keys();
    if (keys == null && dense == null) {
      dense = new Buffers(interleaving.order(IntStream.range(0, batch.weights().length).toArray()));
    }
    Buffers own =
        keys == null ? Objects.requireNonNull(dense) : new Buffers(interleaving.order(keys));
    return new MiniBatch(
        step,
        batch.numExamples(),
        keys == null ? null : own.order.positions(),
        own.weights,
        () -> {
          own.order.scatter(own.weights, batch.weights());
          return own.gathered(batch.gradient());
        });
  }

  private static final class Buffers {
    final Interleaving.Order order;
    final double[] weights;
    // Allocated late, because a worker prepares a mini-batch ahead.
    private double[] gradient = {};

    Buffers(Interleaving.Order order) {
      this.order = order;
      weights = new double[order.sources().length];
    }

    double[] gathered(double[] byParameter) {
      gradient = gradient.length == 0 ? new double[weights.length] : gradient;
      order.gather(byParameter, gradient);
      return gradient;
    }
  }
}
