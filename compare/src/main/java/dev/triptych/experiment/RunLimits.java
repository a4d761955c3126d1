package dev.triptych.experiment;

import dev.triptych.core.plan.CostModel;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.settings.Keys;
import dev.triptych.report.Level;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Decides when each run of an experiment ends. Not thread-safe. */
final class RunLimits {
  /** Ends races that never reach their level. */
  static final double MAX_EPOCHS = 200;

  private static final double MAX_SIMULATED_EPOCHS = 30;
  private static final double MAX_VALIDATED_EPOCHS = 100;

  /** How many times as long as the fastest mode the others may take. */
  private static final double PATIENCE = 10;

  private static final double MIN_SECONDS = 1;

  /** Each trace point costs a pass over the data. */
  private static final int FEW_SNAPSHOTS = 10;

  private final Experiment experiment;
  private final @Nullable Goal goal;
  private final boolean isLarge;
  private final HeldOutUse heldOut;
  // Time of the fastest run to the headline's level.
  private final Map<Field, Double> fastestSeconds = new HashMap<>();

  // Fewest epochs to that level, by label. Pausing before them would only cost Spark jobs.
  private final Map<String, Double> leastEpochs = new HashMap<>();

  /** The variants that compete with each other. */
  private record Field(boolean isExtra, boolean slowed) {
    static Field of(Variant variant) {
      return new Field(variant.isExtra(), variant.slowed());
    }
  }

  /** What a race does with held-out rows. */
  enum HeldOutUse {
    NONE,
    /** Their loss is only shown. */
    CURVES,
    RANKING
  }

  RunLimits(Experiment experiment, LoadedProblem problem, @Nullable Goal goal, HeldOutUse heldOut) {
    this.heldOut = heldOut;
    this.experiment = experiment;
    this.goal = goal;
    this.isLarge = CostModel.isLongPass(problem.data().numStored());
  }

  /** Returns the user's target or the objective at a level; null if neither is known. */
  @Nullable Double objectiveAt(double share) {
    return goal == null ? experiment.target().objective() : (Double) goal.objective(share);
  }

  /** Returns the end of a run that may take {@code maxSeconds} of training time, or infinity. */
  Budget of(Variant variant, boolean isDeep, double maxSeconds) {
    Budget asked = experiment.run().budget();
    boolean ranksHeldOut = heldOut == HeldOutUse.RANKING;
    Double end = objectiveAt(isDeep || ranksHeldOut ? Level.FINEST : Level.HEADLINE);
    boolean races = experiment.isRace() && (end != null || ranksHeldOut);
    boolean isSimulated = experiment.simulated() != null;
    Double fastest = fastestSeconds.get(Field.of(variant));
    double seconds =
        races && fastest != null
            ? Math.min(maxSeconds, Math.max(isSimulated ? 0 : MIN_SECONDS, PATIENCE * fastest))
            : maxSeconds;
    double maxEpochs =
        isSimulated ? MAX_SIMULATED_EPOCHS : end == null ? MAX_VALIDATED_EPOCHS : MAX_EPOCHS;
    return new Budget(
            races ? maxEpochs : asked.epochs(),
            races ? end : asked.target(),
            Double.isFinite(seconds) ? (Double) seconds : null,
            snapshots(asked),
            0,
            heldOut == HeldOutUse.NONE ? Budget.Checks.NONE : Budget.Checks.TRACE)
        .withFirstStop(leastEpochs.getOrDefault(variant.label(), 0.0));
  }

  private int snapshots(Budget asked) {
    if (experiment.settings().isSet(Keys.SNAPSHOTS)) {
      return asked.snapshots();
    } else if (!experiment.compares() && experiment.epochs() == null && !experiment.hasTarget()) {
      return Budget.MIN_SNAPSHOTS; // As an estimator's fit.
    }
    boolean isCostly =
        isLarge && (!experiment.compares() || experiment.isRace() || experiment.budget() != null);
    return isCostly || experiment.isAdaptive() || heldOut != HeldOutUse.NONE
        ? FEW_SNAPSHOTS
        : asked.snapshots();
  }

  void record(Variant variant, TrainingRun run) {
    Double level = objectiveAt(Level.HEADLINE);
    Double seconds = level == null ? null : run.secondsTo(level);
    if (heldOut == HeldOutUse.RANKING) {
      boolean stopsEarly = level == null && !experiment.hasTarget();
      boolean hasSucceeded =
          run.stopReason() == StopReason.TARGET_REACHED
              || (stopsEarly && run.stopReason() == StopReason.COMPLETED);
      seconds = hasSucceeded ? (Double) run.trainSeconds() : null;
    } else if (seconds != null && experiment.isPlannedRace()) {
      double epochs = run.trace().get(TracePoint.firstAtOrBelow(level, run.trace())).epochs();
      leastEpochs.merge(variant.label(), epochs, Math::min);
    }
    if (seconds != null && variant.mode() != Mode.MLLIB) {
      fastestSeconds.merge(Field.of(variant), seconds, Math::min);
    }
  }
}
