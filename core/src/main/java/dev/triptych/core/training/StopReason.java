package dev.triptych.core.training;

import dev.triptych.core.OptionName;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Why a run ended. */
public enum StopReason implements OptionName {
  /** All epochs were done. */
  COMPLETED,
  /** The target objective was reached. */
  TARGET_REACHED,
  /** The training clock showed more than the run may take. */
  OUT_OF_TIME,
  /** Weights or gradients became infinite or NaN, or the objective grew far beyond its start. */
  DIVERGED;

  /** Returns why a run stops early, or null; the arguments are in order of precedence. */
  public static @Nullable StopReason of(
      boolean hasDiverged, boolean isReached, BooleanSupplier isOutOfTime) {
    if (hasDiverged || isReached) {
      return hasDiverged ? DIVERGED : TARGET_REACHED;
    }
    return isOutOfTime.getAsBoolean() ? OUT_OF_TIME : null;
  }
}
