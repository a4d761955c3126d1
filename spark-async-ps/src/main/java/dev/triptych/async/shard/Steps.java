package dev.triptych.async.shard;

import dev.triptych.async.consistency.DelayRules;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request.Pull;
import dev.triptych.async.protocol.Request.Push;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.shard.TrainingRecord.Counter;
import dev.triptych.core.state.StateReader;
import dev.triptych.core.state.StateWriter;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Which step a gradient leads to, and when. This class takes a full step for each gradient on its
 * arrival; bsp and delay rules have their own.
 */
class Steps {
  final ShardSettings settings;
  final WorkerTable workers;
  final TrainingRecord record;

  Steps(ShardSettings settings, WorkerTable workers, TrainingRecord record) {
    this.settings = settings;
    this.workers = workers;
    this.record = record;
  }

  /** As the settings say. */
  static Steps of(ShardSettings settings, WorkerTable workers, TrainingRecord record) {
    if (settings.consistency().averagesClocks()) {
      return new MeanSteps(settings, workers, record);
    }
    return settings.delayRule().equals(DelayRules.none())
        ? new Steps(settings, workers, record)
        : new DelayedSteps(settings, workers, record);
  }

  /** The step to take now that this gradient is there, or null. */
  final @Nullable Step after(Push push, long now) {
    record.atLeast(Counter.CLOCK_GAP, workers.lead(push.worker()));
    if (record.hasDiverged()) {
      return null;
    }
    if (!push.gradient().isFinite()) {
      record.diverge(RequestCheck.infiniteValueOf(push));
      return null;
    }
    return stepAfter(push, now);
  }

  @Nullable Step stepAfter(Push push, long now) {
    record.addStaleness(push);
    return new Step(push.gradient(), record.stepSize(), push.numExamples());
  }

  /** The step for which only a worker was missing that has been removed or moved on, or null. */
  @Nullable Step afterRemoval() {
    return null;
  }

  /** With bsp, passes the clocks for which no worker will push here. */
  void skipEmptyClocks() {}

  /** A worker was sent these weights. */
  void sent(Pull pull, Answer.Weights weights) {}

  /** With bsp, after the first update, the weights before the last one; else null. */
  @Nullable PagedVector previousWeights() {
    return null;
  }

  /** Memory in bytes. */
  long allocatedBytes() {
    return 0;
  }

  void read(StateReader in) throws IOException {}

  void writeTo(StateWriter out) throws IOException {}

  /**
   * One step w ← w − α g.
   *
   * @param gradient g
   * @param size α
   * @param numExamples whose gradients are in g
   */
  record Step(Gradient gradient, double size, long numExamples) {}
}
