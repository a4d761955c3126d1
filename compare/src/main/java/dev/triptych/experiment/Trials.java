package dev.triptych.experiment;

import dev.triptych.core.model.Model;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunStoppedException;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.training.Training;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.report.Protocol;
import dev.triptych.report.RunsFile;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.evaluate.TestMetric;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One execution of an experiment: the reference optimum, the warm-up and the timed runs. */
final class Trials {
  // Shares of the remaining budget.
  private static final double OPTIMUM_SHARE = 0.18;
  private static final double WARM_UP_SHARE = 0.28;
  private static final double REHEARSAL_SHARE = 0.02;
  private static final double MAX_WARM_UP_SHARE = 0.4;
  private static final double FIRST_ROUND_SHARE = 0.8;

  // Warm-up of one mode. A fixed number of epochs is usually long enough to amortize the rest.
  private static final double MAX_WARM_UP_SECONDS = 10;
  private static final double MAX_FIXED_WARM_UP_SECONDS = 0.5;

  /** Wall-clock time over training time, where the trace needs passes of its own. */
  private static final double EVALUATION_OVERHEAD = 2;

  /** Work is cancelled when it takes this many times its share. */
  private static final double MAX_OVERRUN = 2;

  static final String BEFORE_ANY_RUN = "before any run had finished";

  private static final Logger LOG = LoggerFactory.getLogger(Trials.class);

  private final ExperimentRunner runner;
  private final TimeBudget budget;
  private final Experiment experiment;
  private final LoadedProblem problem;
  private final TrainingSession session;
  private final ResultSink sink;
  private final VariantTrainer trainer;
  private final List<Variant> variants;
  private final Set<String> warm = new HashSet<>();
  private final Map<String, Kept> kept = new LinkedHashMap<>();
  private final ModeFailures failures;
  private final @Nullable Goal goal;
  private final RunLimits limits;
  private final RunLog log;
  private final RoundPlanner planner;
  private final double secondsLeftAfterWarmUp;
  private boolean isCutShort;

  /** The run whose model a mode keeps, with its position in the log. */
  private record Kept(
      int position, TrainingRun run, Model model, @Nullable SparseWeights sparse, boolean isDeep) {}

  /** Prepares the runs of some variants, or with null those of the whole experiment. */
  Trials(
      ExperimentRunner runner,
      Experiment experiment,
      LoadedProblem problem,
      TrainingSession session,
      ResultSink sink,
      @Nullable List<Variant> chosen) {
    this.runner = runner;
    this.budget = runner.budget();
    this.experiment = experiment;
    this.problem = problem;
    this.session = session;
    this.sink = sink;
    this.trainer = new VariantTrainer(experiment, problem, session, sink);

    Double constant =
        experiment.compares() ? runner.prepare(BEFORE_ANY_RUN, problem::constantObjective) : null;
    RunsFile.Problem facts = problem.problem().withConstant(constant, null);
    this.goal = experiment.compares() && !experiment.run().hasTarget() ? goal(facts) : null;
    this.failures = new ModeFailures(experiment, sink);
    this.variants = (chosen != null ? chosen : lineup()).stream().filter(this::canPlan).toList();
    if (variants.isEmpty()) {
      throw noResult();
    }
    failures.reasons().keySet().forEach(label -> failures.warn(label, variants));
    RunLimits.HeldOutUse heldOut = runner.prepare(BEFORE_ANY_RUN, this::heldOutUse);
    if (heldOut != RunLimits.HeldOutUse.NONE) {
      facts =
          facts.withConstant(
              constant,
              runner.prepare(BEFORE_ANY_RUN, () -> previews().get(0).heldOutLossOfConstant()));
    }
    this.secondsLeftAfterWarmUp = (1 - MAX_WARM_UP_SHARE) * budget.trainingSecondsLeft();
    this.limits =
        new RunLimits(experiment, goal, CostModel.isLongPass(problem.data().numStored()), heldOut);
    this.log =
        new RunLog(
            experiment,
            problem,
            facts,
            goal,
            variants,
            heldOut,
            experiment.compares()
                ? runner.prepare(BEFORE_ANY_RUN, () -> metricOfConstant(heldOut))
                : null,
            Recipes.of(experiment, problem, runner.spark()),
            failures.reasons());
    boolean hasLevels =
        chosen == null
            && goal != null
            && !goal.isApproximate()
            && heldOut != RunLimits.HeldOutUse.RANKING;
    this.planner = new RoundPlanner(variants, hasLevels);
  }

  private List<Variant> lineup() {
    // Alternating least squares has no aggregation to vary.
    List<Variant> own =
        Variant.all(experiment).stream()
            .filter(each -> !problem.alternates(each) || each.label().equals("sync"))
            .filter(this::canPlan)
            .toList();
    return Lineup.of(experiment, own, each -> canPlan(each) ? trainer.preview(each).plan() : null);
  }

  /** Plans a variant of a race, which prepares its data. Other experiments plan as they go. */
  private boolean canPlan(Variant variant) {
    if (experiment.isPlannedRace() && variant.mode() != Mode.MLLIB && !failures.has(variant)) {
      try {
        budget.within(
            budget.trainingSecondsLeft(),
            runner.spark().sparkContext(),
            () -> trainer.preview(variant));
      } catch (TimeBudget.Expired e) {
        throw nothingFinished(budget, BEFORE_ANY_RUN);
      } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
        failures.add(variant.label(), e);
      }
    }
    return !failures.has(variant);
  }

  private RuntimeException noResult() {
    return failures.firstOr(nothingFinished(budget, BEFORE_ANY_RUN));
  }

  /** A user's objective always ranks; otherwise validation rows do, and test rows do not. */
  private RunLimits.HeldOutUse heldOutUse() {
    if (!experiment.isPlannedRace()) {
      return RunLimits.HeldOutUse.NONE;
    }
    List<Training> plans = previews();
    if (plans.isEmpty() || !plans.stream().allMatch(Training::hasHeldOutRows)) {
      return RunLimits.HeldOutUse.NONE;
    }
    return plans.get(0).isValidated() && experiment.run().target() == null
        ? RunLimits.HeldOutUse.RANKING
        : RunLimits.HeldOutUse.CURVES;
  }

  private @Nullable Double metricOfConstant(RunLimits.HeldOutUse heldOut) {
    if (heldOut != RunLimits.HeldOutUse.NONE) {
      return previews().get(0).heldOutMetricOfConstant();
    }
    String tested = TestMetric.of(problem.objective().model().labelKind()).fieldName();
    return problem.constantMetrics().entrySet().stream()
        .filter(each -> each.getKey().fieldName.equals(tested))
        .map(Map.Entry::getValue)
        .findFirst()
        .orElse(null);
  }

  private List<Training> previews() {
    return variants.stream()
        .filter(each -> each.mode() != Mode.MLLIB)
        .map(trainer::preview)
        .toList();
  }

  static RunStoppedException nothingFinished(TimeBudget budget, String when) {
    return new RunStoppedException(
        budget.isStopped()
            ? "interrupted " + when
            : String.format(
                Locale.ROOT,
                "--budget: the limit of %.0f s ended %s; increase it",
                budget.totalSeconds(),
                when));
  }

  RunsFile run() {
    if (experiment.isAdaptive()) {
      // Metrics and saving compile much new code, which would disturb the short runs after them.
      try {
        runUntilSettled();
      } finally {
        kept.forEach(this::handOver);
      }
      kept.values().forEach(this::addTestMetrics);
    } else {
      runFixedSeeds();
    }
    if (log.isEmpty()) {
      throw noResult();
    }
    return log.file(
        budget.isStopped()
            ? Protocol.INTERRUPTED
            : isCutShort || planner.isOutOfTime() ? Protocol.OUT_OF_TIME : Protocol.COMPLETE);
  }

  private void runFixedSeeds() {
    int seeds = Objects.requireNonNull(experiment.run().seeds);
    int total = seeds * variants.size();
    int done = 0;
    for (int repetition = 0; repetition < seeds; repetition++) {
      Round round = Round.rotated(variants, repetition, variants);
      for (Variant variant : round.variants()) {
        warmUp(variant, total - done);
        if (total > 1) {
          runner
              .progress()
              .announce("%s: run %d of %d".formatted(title(variant, round), done + 1, total));
        }
        // Runs of the first seed take priority over later ones.
        int numWaiting = Math.max(1, variants.size() - done++);
        time(variant, round, budget.trainingSecondsLeft() / numWaiting);
      }
    }
  }

  private void runUntilSettled() {
    Round round = planner.next(Map.of(), budget.trainingSecondsLeft());
    List<Variant> cold =
        variants.stream()
            .filter(each -> each.slowed() == variants.get(0).slowed() || each.mode() == Mode.MLLIB)
            .toList();
    cold.forEach(variant -> warmUp(variant, cold.size()));
    cold.forEach(variant -> rehearse(variant, cold.size()));
    while (round != null && !budget.isStopped()) {
      runner.progress().announce(round.inWords());
      int numWaiting = round.variants().size();
      boolean isFirst = log.isEmpty();
      double share = isFirst ? FIRST_ROUND_SHARE : 1;
      for (Variant variant : round.variants()) {
        // Repetitions were planned to fit; an equal share could cut a slow mode short.
        double allowed = share * budget.trainingSecondsLeft() / (log.has(variant) ? 1 : numWaiting);
        numWaiting--;
        long start = System.nanoTime();
        time(variant, round, allowed);
        planner.record(variant, round.isDeep(variant), (double) (System.nanoTime() - start) / 1e9);
      }
      if (log.isEmpty()) {
        return;
      }
      // With an optimum, runs go on so that the objective can rank them too.
      Double level = isFirst && goal == null ? log.nearBestLoss() : null;
      if (level != null) {
        trainer.stopAt(level);
        log.sharesToLevel().forEach(planner::shorten);
      }
      round = planner.next(log.ranks(), budget.trainingSecondsLeft());
    }
  }

  private @Nullable Goal goal(RunsFile.Problem facts) {
    double seconds = OPTIMUM_SHARE * budget.trainingSecondsLeft();
    try (Progress.Step step = runner.progress().begin("reference optimum", false)) {
      return within(
          MAX_OVERRUN * seconds, () -> Goal.of(experiment, problem, facts, session, seconds, step));
    } catch (TimeBudget.Expired e) {
      return null;
    }
  }

  private void warmUp(Variant variant, int numModes) {
    if (!experiment.compares()
        || experiment.simulated() != null
        || variant.mode() == Mode.MLLIB
        || !warm.add(variant.label())) {
      return;
    }
    double left = budget.trainingSecondsLeft();
    double seconds =
        Math.min(
            experiment.isRace() ? MAX_WARM_UP_SECONDS : MAX_FIXED_WARM_UP_SECONDS,
            WARM_UP_SHARE * left / numModes);
    // The search for the optimum has already run most of the code of full passes.
    double share = goal != null && trainer.takesFullPasses(variant) ? 0.25 : 1;
    untimed(variant, numModes, step -> trainer.warmUp(variant, share * seconds, step));
  }

  /** The first run that stops to evaluate takes new paths, which discards compiled code. */
  private void rehearse(Variant variant, int numModes) {
    double left = budget.trainingSecondsLeft();
    Budget end = limits.of(variant, false, REHEARSAL_SHARE * left / numModes);
    untimed(variant, numModes, step -> trainer.rehearse(variant, end, step));
  }

  private void untimed(Variant variant, int numModes, Consumer<ProgressListener> work) {
    if (failures.has(variant)) {
      return;
    }
    double left = budget.trainingSecondsLeft();
    double maxSeconds = left / (1 + numModes);
    if (experiment.isAdaptive()) {
      maxSeconds = Math.min(maxSeconds, left - secondsLeftAfterWarmUp);
    }
    try (Progress.Step step = runner.progress().begin(variant.label() + ", warm-up", false)) {
      within(
          maxSeconds,
          () -> {
            work.accept(step);
            return true;
          });
    } catch (TimeBudget.Expired e) {
      LOG.debug("{}: the warm-up was cut short", variant.label());
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      failures.add(variant.label(), e);
      failures.warn(variant.label(), variants);
    }
  }

  /** Makes one timed run in about {@code wallSeconds} at most, and records it if it finishes. */
  private void time(Variant variant, Round round, double wallSeconds) {
    if (failures.has(variant)) {
      return;
    }
    double maxSeconds =
        log.has(variant)
            ? Double.POSITIVE_INFINITY
            : wallSeconds / (trainer.takesFullPasses(variant) ? 1 : EVALUATION_OVERHEAD);
    Budget end = limits.of(variant, round.isDeep(variant), maxSeconds);
    Kept earlier = kept.get(variant.label());
    boolean keep =
        !variant.isExtra() && (earlier == null || (!earlier.isDeep && round.isDeep(variant)));
    try (Progress.Step step = runner.progress().begin(title(variant, round), true)) {
      TrainingRun run;
      try {
        run =
            within(
                MAX_OVERRUN * wallSeconds,
                () -> trainer.train(variant, round.repetition(), end, keep, step));
      } catch (TimeBudget.Expired e) {
        isCutShort = true;
        return;
      } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
        failures.add(variant.label(), e);
        failures.warn(variant.label(), variants);
        return;
      }
      step.end(run);
      limits.record(variant, run);
      isCutShort |=
          run.stopReason() == StopReason.OUT_OF_TIME
              && Double.valueOf(maxSeconds).equals(end.maxSeconds());
      int position = log.add(variant, run, trainer.stragglers(variant, round.repetition()));
      Kept result =
          new Kept(
              keep ? log.moveToFront(position) : position,
              run,
              trainer.trainedModel(),
              trainer.sparseWeights(),
              round.isDeep(variant));
      if (!experiment.isAdaptive() && !variant.isExtra()) {
        addTestMetrics(result);
      }
      sink.update(log.file(Protocol.INTERRUPTED));
      if (keep) {
        kept.put(variant.label(), result);
        if (!experiment.isAdaptive()) {
          handOver(variant.label(), result);
        }
      }
    }
  }

  private void addTestMetrics(Kept model) {
    TestMetrics.ifWanted(
        runner,
        experiment,
        () ->
            log.replace(
                model.position, log.withTestMetrics(model.position, model.run, model.model)));
  }

  private void handOver(String label, Kept model) {
    sink.keep(label, model.position, model.model, model.run.weights());
    if (model.sparse != null) {
      sink.keepSparse(label, model.sparse);
    }
  }

  private <T> T within(double seconds, Supplier<T> work) {
    return experiment.compares() ? runner.within(experiment, seconds, work) : work.get();
  }

  private String title(Variant variant, Round round) {
    return round.repetition() == 0
        ? variant.title()
        : variant.title() + ", seed " + (experiment.run().seed + round.repetition());
  }
}
