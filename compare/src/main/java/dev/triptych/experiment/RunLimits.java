package dev.triptych.experiment;

import dev.triptych.core.training.Budget;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.report.Level;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Decides when each run of an experiment ends. Not thread-safe. */
final class RunLimits {
  /** Ends races that never reach their level. */
  static final double MAX_EPOCHS = 200;

  private static final double MAX_SIMULATED_EPOCHS = 30;

  /** How many times as long as the fastest mode the others may take. */
  private static final double PATIENCE = 10;

  private static final double MIN_SECONDS = 1;

  // Each trace point costs a pass over the data.
  private static final int SNAPSHOTS_OF_LARGE_DATA = 10;
  private static final int SNAPSHOTS_OF_REPEATED_RUNS = 16;

  private final Experiment experiment;
  private final @Nullable Goal goal;
  private final boolean isLarge;
  // Time of the fastest run to the headline's level, without and with stragglers.
  private final Map<Boolean, Double> fastestSeconds = new HashMap<>();

  RunLimits(Experiment experiment, @Nullable Goal goal, boolean isLarge) {
    this.experiment = experiment;
    this.goal = goal;
    this.isLarge = isLarge;
  }

  /** Returns the user's target or the objective at a level; null if neither is known. */
  @Nullable Double objectiveAt(double share) {
    return goal == null ? experiment.run().target() : (Double) goal.objective(share);
  }

  /** Returns the end of a run that may take {@code maxSeconds} of training time, or infinity. */
  Budget of(Variant variant, boolean isDeep, double maxSeconds) {
    Budget asked = experiment.run().settings().budget();
    Double end = objectiveAt(isDeep ? Level.FINEST : Level.HEADLINE);
    boolean races = experiment.isRace() && end != null;
    boolean isSimulated = experiment.simulated() != null;
    Double fastest = fastestSeconds.get(variant.slowed());
    double seconds =
        races && fastest != null
            ? Math.min(maxSeconds, Math.max(isSimulated ? 0 : MIN_SECONDS, PATIENCE * fastest))
            : maxSeconds;
    return new Budget(
        races ? (isSimulated ? MAX_SIMULATED_EPOCHS : MAX_EPOCHS) : asked.epochs(),
        races ? end : asked.target(),
        Double.isFinite(seconds) ? (Double) seconds : null,
        snapshots(asked));
  }

  private int snapshots(Budget asked) {
    if (experiment.run().snapshots() != null) {
      return asked.snapshots();
    }
    if (isLarge && (!experiment.compares() || experiment.isRace() || experiment.budget() != null)) {
      return SNAPSHOTS_OF_LARGE_DATA;
    }
    return experiment.isAdaptive() ? SNAPSHOTS_OF_REPEATED_RUNS : asked.snapshots();
  }

  void record(Variant variant, TrainingRun run) {
    Double level = objectiveAt(Level.HEADLINE);
    Double seconds = level == null ? null : run.secondsTo(level);
    if (seconds != null && variant.mode() != Mode.MLLIB) {
      fastestSeconds.merge(variant.slowed(), seconds, Math::min);
    }
  }
}
