package dev.triptych.sync;

import dev.triptych.spark.checkpoint.Checkpoints;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Decides when the next checkpoint is due. Time comes in as a number. Not thread-safe. */
final class CheckpointSchedule {
  private static final double ROUNDING = 1e-9;

  private final @Nullable Checkpoints settings;
  private double savedEpochs;
  private long savedNanos;

  CheckpointSchedule(@Nullable Checkpoints settings, double epochs, long nanos) {
    this.settings = settings;
    saved(epochs, nanos);
  }

  /** Every task of a run gets the same answer, because no clock is involved. */
  boolean isDueByEpochs(double epochs) {
    return settings != null
        && settings.every() == null
        && epochs - savedEpochs >= settings.everyEpochs() - ROUNDING;
  }

  boolean isDue(double epochs, long nanos) {
    Duration every = settings == null ? null : settings.every();
    return every == null ? isDueByEpochs(epochs) : nanos - savedNanos >= every.toNanos();
  }

  void saved(double epochs, long nanos) {
    savedEpochs = epochs;
    savedNanos = nanos;
  }
}
