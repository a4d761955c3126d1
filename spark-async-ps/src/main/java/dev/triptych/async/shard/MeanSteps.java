package dev.triptych.async.shard;

import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request.Push;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.shard.Steps.Step;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * bsp: one step for the mean of a clock's gradients, summed in the order of the workers, once
 * whoever is there has pushed. What the dead had pushed before counts as well.
 */
final class MeanSteps extends Steps {

  private final Map<Integer, Push> pushes = new TreeMap<>();
  private @Nullable PagedVector previousWeights;

  MeanSteps(ShardSettings settings, WorkerTable workers, TrainingRecord record) {
    super(settings, workers, record);
  }

  @Override
  @Nullable Step stepAfter(Push push, long now) {
    pushes.put(push.worker(), push);
    return afterRemoval();
  }

  @Override
  @Nullable Step afterRemoval() {
    if (record.hasDiverged()
        || pushes.isEmpty()
        || workers.slowestClock() <= record.shard().version()) {
      return null;
    }
    pushes.values().forEach(record::addStaleness);
    long numExamples = pushes.values().stream().mapToLong(Push::numExamples).sum();
    Gradient mean =
        Gradient.mean(
            pushes.values().stream().map(Push::gradient).toList(), record.shard().length());
    pushes.clear();
    previousWeights = record.shard().weights().snapshot();
    return new Step(mean, record.stepSize(), numExamples);
  }

  /** Keeps the version equal to the slowest clock, and so equal on all shards. */
  @Override
  void skipEmptyClocks() {
    if (pushes.isEmpty() && workers.numPresent() > 0 && !record.hasDiverged()) {
      record.shard().skipTo(workers.slowestClock());
    }
  }

  @Override
  @Nullable PagedVector previousWeights() {
    return previousWeights;
  }

  @Override
  long allocatedBytes() {
    return previousWeights == null ? 0 : previousWeights.allocatedBytes();
  }

  @Override
  void read(StateReader in) throws IOException {
    int length = settings.length();
    previousWeights = in.readBoolean() ? PagedVector.read(in, length) : null;
    for (Push push : SavedRecords.readAll(Push.class, in, settings.numWorkers())) {
      SavedRecords.require(push.gradient().fits(length), "a gradient that does not fit");
      pushes.put(push.worker(), push);
    }
  }

  @Override
  void writeTo(StateWriter out) throws IOException {
    out.putBoolean(previousWeights != null);
    if (previousWeights != null) {
      previousWeights.writeTo(out);
    }
    SavedRecords.writeAll(pushes.values(), out);
  }
}
