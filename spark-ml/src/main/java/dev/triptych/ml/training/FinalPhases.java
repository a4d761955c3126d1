package dev.triptych.ml.training;

import dev.triptych.core.OptionName;
import dev.triptych.core.Setting;
import dev.triptych.core.SettingMessage;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.Finish;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.ValidationPlan;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.ExecutedPlan;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncTrainer;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes the {@link Finish} of a plan: refinement, the choice of the best weights, pruning, the
 * intercept and the convergence check.
 *
 * @param validated null without validation
 */
record FinalPhases(
    Plan plan,
    Phases phases,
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
  TrainingRun after(TrainingRun run) {
    boolean isLbfgs = plan.lbfgs() != null;
    boolean refines = plan.finish().refinement().value();
    if (isLbfgs && hasConverged(run, settings.epochs())) {
      return finish(select(run));
    } else if (refines && run.weights() != null) {
      return refine(select(run));
    }
    TrainingRun result = prune(select(run));
    if (validated != null) {
      validated.warnIfUnfinished(run, warnings);
    }
    check(result, isLbfgs);
    return finish(result);
  }

  /** Finishes a run that has reached its target, run out of time or diverged. */
  TrainingRun afterStop(TrainingRun run) {
    if (run.stopReason() == StopReason.DIVERGED) {
      return run;
    }
    // The best validated weights can be from before the objective reached its target.
    boolean keepsLast =
        run.stopReason() == StopReason.TARGET_REACHED
            && settings.budget().target() != null
            && run.weights() != null;
    return finish(keepsLast ? run : select(run));
  }

  private TrainingRun select(TrainingRun run) {
    return validated == null ? run : validated.select(run);
  }

  private TrainingRun finish(TrainingRun run) {
    TrainingRun result =
        plan.finish().fitsIntercept() && run.weights() != null && !isAtTarget(run)
            ? InterceptFit.apply(phases, run)
            : run;
    if (validated == null) {
      return result;
    }
    result =
        plan.finish().selectsRank() && result.weights() != null
            ? validated.withBestRank(result)
            : result;
    return validated.withFinalResult(
        validated.atLeastConstant(
            result, plan.transform().hasTrainedStart() || isAtTarget(run), warnings));
  }

  /** Weights that have reached the user's target are final, because a change could miss it. */
  private boolean isAtTarget(TrainingRun run) {
    return run.stopReason() == StopReason.TARGET_REACHED
        || (validated != null && validated.validator().hasReachedTarget());
  }

  /** Continues a refinement from its checkpoint, which has no trace of the main run. */
  TrainingRun resume() {
    String from = Checkpoints.refinementDirectory(Objects.requireNonNull(mode.resumeFrom()));
    progress.began(Phase.REFINEMENT);
    TrainingRun more = lbfgs(objective(), Finish.MAX_PASSES, plan.main().lbfgs(), from, true);
    if (isSmoothed()) {
      more =
          phases.append(more, Phase.REFINEMENT, more.collectedWeights(), new Progress(1, 0, 0, 0));
    }
    TrainingRun.Description sync = more.description();
    String name = plan.request().method().name();
    TrainingRun run =
        new TrainingRun(
            new TrainingRun.Description(
                name.substring(0, name.indexOf(',')),
                sync.algorithm(),
                sync.settings(),
                sync.seed(),
                sync.versions(),
                new ExecutedPlan(plan.decisions(), new TreeMap<>(Map.of(0L, Phase.REFINEMENT)))),
            more.stopReason(),
            more.divergedAtUpdate(),
            more.weights(),
            more.trace(),
            more.totals(),
            more.participants());
    return refined(run, more);
  }

  private TrainingRun refine(TrainingRun run) {
    if (validated != null) {
      validated.validator().begin(Phase.REFINEMENT, ValidationPlan.LBFGS_PATIENCE);
    }
    progress.began(Phase.REFINEMENT);
    FitClock.begin(FitClock.Stage.REFINEMENT);
    TrainingRun more =
        lbfgs(
            objective().startingFrom(run.collectedWeights()),
            Finish.MAX_PASSES,
            plan.main().lbfgs(),
            null,
            true);
    FitClock.begin(FitClock.Stage.FINISHING);
    Progress cost = Phases.last(more).progress();
    boolean hasStepped = more.stopReason() == StopReason.COMPLETED && more.updates() > 0;
    if (hasStepped && !isSmoothed()) {
      return refined(
          Phases.append(
              run,
              Phase.REFINEMENT,
              more.collectedWeights(),
              more.trace().subList(1, more.trace().size())),
          more);
    } else if (hasStepped) {
      // L-BFGS saw a smoothed loss, so its objectives do not belong in the trace.
      TrainingRun result = phases.append(run, Phase.REFINEMENT, more.collectedWeights(), cost);
      if (result.finalObjective() < run.finalObjective()) {
        return refined(result, more);
      }
    }
    Progress wasted = new Progress(1, cost.seconds(), cost.epochs(), cost.bytes());
    return refined(
        prune(phases.append(run, Phase.REFINEMENT, run.collectedWeights(), wasted)), more);
  }

  private TrainingRun refined(TrainingRun run, TrainingRun lbfgs) {
    TrainingRun result = select(run);
    if (result.updates() > run.updates()) {
      result = prune(result); // The best weights may be those of the main run.
    }
    if (!hasConverged(lbfgs, Finish.MAX_PASSES)) {
      check(result, false);
    }
    return finish(result)
        .withSetting(
            PlannedRun.REFINEMENT,
            Math.round(Phases.last(lbfgs).epochs()) + " passes of synchronous L-BFGS");
  }

  private TrainingRun prune(TrainingRun run) {
    long begin = System.nanoTime();
    double[] pruned =
        plan.finish().prunes() && !isAtTarget(run)
            ? L1Pruning.apply(objective(), phases.data(), run)
            : null;
    return pruned == null
        ? run
        : phases.append(
            run,
            Phase.PRUNING,
            pruned,
            new Progress(1, (double) (System.nanoTime() - begin) / 1e9, 1, 0));
  }

  private void check(TrainingRun run, boolean isLbfgs) {
    double recent =
        run.trace().get(3 * (run.trace().size() - 1) / 4).objective() - run.finalObjective();
    if (plan.finish().isBadlyScaled()) {
      warnings.accept(
          new SettingMessage(
              "training has probably not converged: some features have large values, and models with more than %d weights are not standardized automatically; center and scale the numeric columns",
              CostModel.MAX_COLLECTED_WEIGHTS));
    } else if (validated != null || plan.safeguards().skipsValidation()) {
      return; // A lower objective could mean a worse model.
    } else if (!plan.family().needsConvergence()) {
      return;
    } else if (plan.hasConvexReplicas() && !plan.finish().checksByLbfgs()) {
      warnings.accept(
          new SettingMessage(
              "convergence was not checked: replicas can level off above the optimum, and the driver cannot run L-BFGS on so many weights; use mode sync for the optimum"));
    } else if (run.weights() == null || !plan.finish().checksByLbfgs()) {
      warn(run, "at the end, the objective still fell by", recent, run.finalObjective() + recent);
    } else if (!isLbfgs || run.updates() == 0 || isLarge(recent, Finish.MIN_GAIN, run)) {
      int passes = Finish.CHECK_PASSES;
      TrainingRun probe =
          lbfgs(
              objective().startingFrom(run.collectedWeights()),
              passes,
              new StopRule(passes, 0),
              null,
              false);
      warn(
          run,
          "the objective can be lowered by at least",
          run.finalObjective() - probe.finalObjective(),
          run.finalObjective());
    }
  }

  private void warn(TrainingRun run, String evidence, double decrease, double before) {
    // The result of replicas depends on the cluster, so a smaller gap is worth knowing.
    if (!isLarge(decrease, plan.hasConvexReplicas() ? Finish.MIN_GAIN : WARN_ABOVE, run)) {
      return;
    }
    boolean isFar = isLarge(decrease, WARN_ABOVE, run);
    Request.StepSettings steps = plan.request().steps();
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
    negligible *= plan.hasConvexReplicas() ? share / WARN_ABOVE : 1;
    return decrease > share * Math.abs(run.finalObjective())
        && decrease > negligible * Math.abs(run.trace().get(0).objective());
  }

  private boolean hasConverged(TrainingRun lbfgs, double maxPasses) {
    return lbfgs.updates() < plan.main().lbfgs().maxIterations()
        && Phases.last(lbfgs).epochs() < Math.floor(maxPasses);
  }

  /** Runs L-BFGS; only a phase has checkpoints and reports its progress. */
  private TrainingRun lbfgs(
      Objective start, int maxPasses, StopRule stop, @Nullable String resumeFrom, boolean isPhase) {
    Model rounded = plan.family().smoothed();
    Objective smooth = rounded == null ? start : start.withModel(rounded);
    Checkpoints given = isPhase ? mode.checkpoints() : null;
    Checkpoints saving =
        given == null
            ? null
            : given
                .in(Checkpoints.refinementDirectory(given.directory()))
                .withPlan(SavedPlan.words(plan, phases.data()));
    Budget.Checks checks = isPhase && validated != null ? Budget.Checks.EPOCHS : Budget.Checks.NONE;
    TrainingRun run =
        new SyncTrainer()
            .train(
                smooth,
                phases.data(),
                new SyncSettings(
                        new RunSettings(
                            phases.data().numWorkers(),
                            new Budget(maxPasses, null, null, 4, 0, checks),
                            settings.steps().inner(),
                            settings.seed(),
                            Stragglers.none(),
                            settings.maxWait()),
                        SyncSettings.Algorithm.LBFGS,
                        stop)
                    .with(OptionName.parse(Aggregation.class, plan.finish().aggregation().value()))
                    .withDurability(saving, resumeFrom),
                isPhase ? progress : ProgressListener.SILENT);
    return isPhase && validated != null ? validated.annotate(run) : run;
  }

  private Objective objective() {
    return plan.transform().objective();
  }

  private boolean isSmoothed() {
    return plan.family().smoothed() != null;
  }
}
