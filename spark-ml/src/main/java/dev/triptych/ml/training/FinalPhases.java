package dev.triptych.ml.training;

import dev.triptych.core.OptionName;
import dev.triptych.core.Setting;
import dev.triptych.core.SettingMessage;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.Finish;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.ValidationPlan;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.training.TrainingRun.ExecutedPlan;
import dev.triptych.ml.stored.SavedPlan;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.data.PreparedRows;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncSettings.Aggregation;
import dev.triptych.sync.SyncTrainer;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes the {@link Finish} of a plan: refinement, the choice of the best weights, pruning, the
 * convergence check and the intercept.
 *
 * @param validated null without validation
 */
record FinalPhases(
    PlannedRun planned,
    RunSettings settings,
    ModeRunner mode,
    @Nullable ValidatedFit validated,
    ProgressListener progress,
    Consumer<SettingMessage> warnings) {
  /** A relative decrease of the objective. */
  private static final double WARN_ABOVE = 0.05;

  // Shares of the initial objective. They keep a nearly perfect fit from causing a warning.
  private static final double NEGLIGIBLE_FOR_CLASSES = 1e-2;
  private static final double NEGLIGIBLE_FOR_NUMBERS = 1e-4;

  /** Returns the run with its final weights, and warns if they are far from a stationary point. */
  TrainingRun after(TrainingRun main) {
    TrainingRun run = validated == null ? main : validated.annotate(main);
    boolean isLbfgs = plan().lbfgs() != null;
    if (run.stopReason() == StopReason.DIVERGED) {
      return plan().refinesAfterDivergence() && !run.trace().isEmpty()
          ? refine(backAtStart(run))
          : run;
    } else if (run.stopReason() == StopReason.TARGET_REACHED
        && settings.target() != null
        && run.weights() != null) {
      return finish(run); // The best validated weights can be from before the objective's target.
    } else if (run.stopReason() != StopReason.COMPLETED
        || (isLbfgs && hasConverged(run, settings.epochs()))) {
      return finish(select(run));
    } else if (plan().finish().refinement().value() && run.weights() != null) {
      return refine(select(run));
    }
    TrainingRun result = prune(select(run));
    if (validated != null) {
      validated.warnIfUnfinished(run, warnings);
    }
    check(result, isLbfgs);
    return finish(result);
  }

  private TrainingRun backAtStart(TrainingRun diverged) {
    double[] start =
        objective().initialWeights(settings.seed()).toArray(objective().model().numParameters());
    double epochs = diverged.last().epochs() - diverged.trace().get(0).epochs();
    return planned
        .append(diverged.discarded(), Phase.BEST_WEIGHTS, start, new Progress(1, 0, epochs, 0))
        .withSetting("discarded", "the mini-batches, which diverged");
  }

  /** Continues a refinement from its checkpoint, which has no trace of the main run. */
  TrainingRun resume() {
    progress.began(Phase.REFINEMENT);
    String from = Checkpoints.refinementDirectory(Objects.requireNonNull(mode.resumeFrom()));
    TrainingRun more = refinement(objective(), from);
    if (isSmoothed()) {
      more =
          planned.append(more, Phase.REFINEMENT, more.collectedWeights(), new Progress(1, 0, 0, 0));
    }
    TrainingRun.Description sync = more.description();
    String name = plan().request().method().name();
    String asked = name.substring(0, name.indexOf(','));
    ExecutedPlan executed =
        new ExecutedPlan(plan().decisions(), new TreeMap<>(Map.of(0L, Phase.REFINEMENT)));
    return refined(
        more.with(
            new TrainingRun.Description(
                asked, sync.algorithm(), sync.settings(), sync.seed(), sync.versions(), executed)),
        more);
  }

  private TrainingRun refine(TrainingRun run) {
    if (validated != null) {
      validated.validator().begin(Phase.REFINEMENT, ValidationPlan.LBFGS_PATIENCE);
    }
    progress.began(Phase.REFINEMENT);
    FitClock.begin(FitClock.Stage.REFINEMENT);
    TrainingRun more = refinement(objective().startingFrom(run.collectedWeights()), null);
    FitClock.begin(FitClock.Stage.FINISHING);
    Progress cost = more.last().progress();
    boolean hasStepped = more.stopReason() == StopReason.COMPLETED && more.updates() > 0;
    if (hasStepped && !isSmoothed()) {
      List<TracePoint> steps = more.trace().subList(1, more.trace().size());
      return refined(run.followedBy(Phase.REFINEMENT, more.collectedWeights(), steps), more);
    } else if (hasStepped) {
      // L-BFGS saw a smoothed loss, so its objectives do not belong in the trace.
      TrainingRun result = planned.append(run, Phase.REFINEMENT, more.collectedWeights(), cost);
      if (result.finalObjective() < run.finalObjective()) {
        return refined(result, more);
      }
    }
    Progress wasted = new Progress(1, cost.seconds(), cost.epochs(), cost.bytes());
    return refined(
        prune(planned.append(run, Phase.REFINEMENT, run.collectedWeights(), wasted)), more);
  }

  private TrainingRun refined(TrainingRun run, TrainingRun lbfgs) {
    TrainingRun result = select(run);
    if (result.updates() > run.updates()) {
      result = prune(result); // The best weights may be those of the main run.
    }
    if (!hasConverged(lbfgs, Finish.MAX_PASSES)) {
      check(result, false);
    }
    String passes = Math.round(lbfgs.last().epochs()) + " passes of synchronous L-BFGS";
    return finish(result).withSetting(PlannedRun.REFINEMENT, passes);
  }

  private TrainingRun select(TrainingRun run) {
    return validated == null ? run : validated.select(run);
  }

  private TrainingRun prune(TrainingRun run) {
    return plan().finish().prunes() && mayChange(run) ? L1Pruning.apply(planned, run) : run;
  }

  private TrainingRun finish(TrainingRun run) {
    TrainingRun result =
        plan().finish().fitsIntercept() && mayChange(run) ? InterceptFit.apply(planned, run) : run;
    if (validated == null) {
      return result;
    } else if (plan().finish().selectsRank() && result.weights() != null) {
      result = validated.withBestRank(result);
    } else if (plan().finish().triesLinear() && mayChange(result)) {
      result = validated.atLeastLinear(result, settings.seed());
    }
    boolean keepsWeights = plan().transform().hasTrainedStart() || !mayChange(run);
    result = validated.withFinalResult(validated.atLeastConstant(result, keepsWeights, warnings));
    return validated.withCheckedTarget(result, settings.target());
  }

  /** Weights that have reached the user's target are final, because a change could miss it. */
  private boolean mayChange(TrainingRun run) {
    return run.weights() != null
        && run.stopReason() != StopReason.TARGET_REACHED
        && (validated == null || !validated.validator().hasReachedTarget());
  }

  private void check(TrainingRun run, boolean isLbfgs) {
    double recent =
        run.trace().get(3 * (run.trace().size() - 1) / 4).objective() - run.finalObjective();
    if (validated != null) {
      return; // A lower objective could mean a worse model.
    } else if (!plan().family().needsConvergence()) {
      return;
    } else if (plan().hasConvexReplicas() && !plan().finish().checksByLbfgs()) {
      warnings.accept(
          new SettingMessage(
              "convergence was not checked: replicas can level off above the optimum, and the driver cannot run L-BFGS on so many weights; use mode sync for the optimum"));
    } else if (run.weights() == null || !plan().finish().checksByLbfgs()) {
      warn(run, "at the end, the objective still fell by", recent, run.finalObjective() + recent);
    } else if (!isLbfgs || run.updates() == 0 || isLarge(recent, Finish.MIN_GAIN, run)) {
      int passes = Finish.CHECK_PASSES;
      SyncSettings probe = lbfgs(Budget.of(passes, 4), new StopRule(passes, 0));
      Objective start = objective().startingFrom(run.collectedWeights());
      double lowest = train(start, planned.data(), probe, ProgressListener.SILENT).finalObjective();
      double reached = run.finalObjective();
      warn(run, "the objective can be lowered by at least", reached - lowest, reached);
    }
  }

  private void warn(TrainingRun run, String evidence, double decrease, double before) {
    // The result of replicas depends on the cluster, so a smaller gap is worth knowing.
    if (!isLarge(decrease, plan().hasConvexReplicas() ? Finish.MIN_GAIN : WARN_ABOVE, run)) {
      return;
    }
    boolean isFar = isLarge(decrease, WARN_ABOVE, run);
    Request.StepSettings steps = plan().request().steps();
    warnings.accept(
        new SettingMessage(
            "training stopped %s: %s; increase %s%s",
            isFar ? "far from a stationary point" : "short of the optimum",
            String.format(
                Locale.ROOT,
                isFar ? "%s %.0f %%" : "%s %.1f %%",
                evidence,
                100 * decrease / Math.abs(before)),
            Setting.EPOCHS,
            steps.optimizer() == null && steps.stepSize() == null
                ? ""
                : new SettingMessage(
                    ", or leave %s and %s unset for automatic scaling and steps",
                    Setting.OPTIMIZER, Setting.STEP_SIZE)));
  }

  private boolean isLarge(double decrease, double share, TrainingRun run) {
    double negligible =
        switch (objective().model().labelKind()) {
          case BINARY, CLASS -> NEGLIGIBLE_FOR_CLASSES;
          case REAL, COUNT -> NEGLIGIBLE_FOR_NUMBERS;
        };
    negligible *= plan().hasConvexReplicas() ? share / WARN_ABOVE : 1;
    return decrease > share * Math.abs(run.finalObjective())
        && decrease > negligible * Math.abs(run.trace().get(0).objective());
  }

  private boolean hasConverged(TrainingRun lbfgs, double maxPasses) {
    return lbfgs.updates() < plan().main().lbfgs().maxIterations()
        && lbfgs.last().epochs() < Math.floor(maxPasses);
  }

  /** Runs L-BFGS as a phase, with checkpoints and validation. */
  private TrainingRun refinement(Objective start, @Nullable String resumeFrom) {
    Checkpoints given = mode.checkpoints();
    Checkpoints saving =
        given == null
            ? null
            : given
                .in(Checkpoints.refinementDirectory(given.directory()))
                .withPlan(SavedPlan.words(plan(), planned.data()));
    Budget.Checks checks = validated == null ? Budget.Checks.NONE : Budget.Checks.EPOCHS;
    SyncSettings sync =
        lbfgs(new Budget(Finish.MAX_PASSES, null, null, 4, 0, checks), plan().main().lbfgs());
    boolean isCopy = plan().finish().transposes();
    TrainingData rows = isCopy ? PreparedRows.inColumnOrder(planned.data()) : planned.data();
    try {
      TrainingRun run = train(start, rows, sync.withDurability(saving, resumeFrom), progress);
      return validated == null ? run : validated.annotate(run);
    } finally {
      if (isCopy) {
        rows.release();
      }
    }
  }

  private SyncSettings lbfgs(Budget budget, StopRule stop) {
    RunSettings run =
        settings
            .withWorkers(planned.data().numWorkers())
            .with(budget)
            .with(settings.steps().inner())
            .with(Stragglers.none());
    return new SyncSettings(run, SyncSettings.Algorithm.LBFGS, stop)
        .with(OptionName.parse(Aggregation.class, plan().finish().aggregation().value()));
  }

  private TrainingRun train(
      Objective start, TrainingData rows, SyncSettings sync, ProgressListener listener) {
    Model rounded = plan().family().smoothed();
    Objective smooth = rounded == null ? start : start.withModel(rounded);
    return new SyncTrainer().train(smooth, rows, sync, listener);
  }

  private Plan plan() {
    return planned.plan();
  }

  private Objective objective() {
    return plan().transform().objective();
  }

  private boolean isSmoothed() {
    return plan().family().smoothed() != null;
  }
}
