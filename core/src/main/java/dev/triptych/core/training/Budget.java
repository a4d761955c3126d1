package dev.triptych.core.training;

import static dev.triptych.core.Arguments.check;

import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/**
 * When a run ends, and how often somebody looks at it until then.
 *
 * @param epochs passes over the data in all, counted in examples processed by all workers together
 * @param target stop when F(w) ≤ target; null to run all epochs
 * @param maxSeconds stop when the training clock shows more; null for no such bound
 * @param snapshots how many trace points to aim at
 * @param tolerance of the {@link PlateauRule} that ends async and gossip runs; 0 for none
 * @param validates whether the run pauses for the checks of {@link EarlyStopping}
 */
public record Budget(
    double epochs,
    @Nullable Double target,
    @Nullable Double maxSeconds,
    int snapshots,
    double tolerance,
    boolean validates)
    implements Serializable {
  /** A budget without validation. */
  public Budget(
      double epochs,
      @Nullable Double target,
      @Nullable Double maxSeconds,
      int snapshots,
      double tolerance) {
    this(epochs, target, maxSeconds, snapshots, tolerance, false);
  }

  /** A budget without a convergence test. */
  public Budget(
      double epochs, @Nullable Double target, @Nullable Double maxSeconds, int snapshots) {
    this(epochs, target, maxSeconds, snapshots, 0);
  }

  public Budget {
    check(epochs > 0 && !Double.isInfinite(epochs), "epochs must be positive, got %s", epochs);
    check(target == null || Double.isFinite(target), "target must be a number, got %s", target);
    check(snapshots >= 4, "at least 4 snapshots, got %s", snapshots);
  }

  /** All epochs, whatever F is and however long they take. */
  public static Budget of(double epochs, int snapshots) {
    return new Budget(epochs, null, null, snapshots);
  }

  /** Whether more than the epochs decides when the run ends. */
  boolean mayEndSooner() {
    return target != null || maxSeconds != null;
  }
}
