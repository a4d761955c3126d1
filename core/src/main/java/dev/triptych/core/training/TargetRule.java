package dev.triptych.core.training;

import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** When a run has reached its target. Pure. */
public final class TargetRule {
  private TargetRule() {}

  /** Returns true if there is a target and the objective is at or below it. */
  public static boolean isReached(@Nullable Double target, double objective) {
    return target != null && objective <= target;
  }

  /** Returns why a run stops early, or null; the arguments are in order of precedence. */
  public static @Nullable StopReason stopReason(
      boolean hasDiverged, boolean isReached, BooleanSupplier isOutOfTime) {
    if (hasDiverged || isReached) {
      return hasDiverged ? StopReason.DIVERGED : StopReason.TARGET_REACHED;
    }
    return isOutOfTime.getAsBoolean() ? StopReason.OUT_OF_TIME : null;
  }

  /** Position of the first point with F(w) ≤ target, or −1 if there is none or no target. */
  public static int firstAtOrBelow(@Nullable Double target, List<TracePoint> trace) {
    for (int i = 0; i < trace.size(); i++) {
      if (isReached(target, trace.get(i).objective())) {
        return i;
      }
    }
    return -1;
  }
}
