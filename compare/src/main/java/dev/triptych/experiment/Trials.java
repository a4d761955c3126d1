package dev.triptych.experiment;

import static dev.triptych.experiment.RunLog.BEFORE_ANY_RUN;

import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.training.Training;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.report.Question;
import dev.triptych.report.RunsFile;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.report.RunsFile.Slowdown;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.evaluate.TestMetric;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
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
  private final Recipes recipes;
  private final @Nullable Goal goal;
  private final RunLimits.HeldOutUse heldOut;
  private final @Nullable Double metricOfConstant;
  private final RunLimits limits;
  private final RunLog log;
  private final RoundPlanner planner;
  private final double secondsLeftAfterWarmUp;
  private boolean isCutShort;

  /** The run whose model a mode keeps, with its position in the log. */
  private record Kept(int position, Trained trained, boolean isDeep) {}

  /** Prepares the runs of some variants, or with null those of the whole experiment. */
  Trials(
      ExperimentRunner runner,
      Experiment experiment,
      LoadedProblem problem,
      TrainingSession session,
      ResultSink sink,
      RunLog log,
      @Nullable List<Variant> chosen) {
    this.runner = runner;
    this.budget = runner.budget();
    this.experiment = experiment;
    this.problem = problem;
    this.session = session;
    this.sink = sink;
    this.log = log;
    this.trainer = new VariantTrainer(experiment, problem, session, sink);

    Double constant =
        experiment.compares() ? runner.prepare(BEFORE_ANY_RUN, problem::constantObjective) : null;
    RunsFile.Problem facts = problem.problem().withConstant(constant, null);
    this.goal = experiment.compares() && !experiment.hasTarget() ? goal(facts) : null;
    this.variants = (chosen != null ? chosen : lineup()).stream().filter(this::canPlan).toList();
    if (variants.isEmpty()) {
      throw log.noResult();
    }
    log.reportFailures();
    this.heldOut = runner.prepare(BEFORE_ANY_RUN, this::heldOutUse);
    if (heldOut != RunLimits.HeldOutUse.NONE) {
      facts =
          facts.withConstant(
              constant,
              runner.prepare(BEFORE_ANY_RUN, () -> previews().get(0).heldOutLossOfConstant()));
    }
    this.secondsLeftAfterWarmUp = (1 - MAX_WARM_UP_SHARE) * budget.trainingSecondsLeft();
    this.limits =
        new RunLimits(experiment, goal, CostModel.isLongPass(problem.data().numStored()), heldOut);
    this.metricOfConstant =
        experiment.compares() ? runner.prepare(BEFORE_ANY_RUN, this::metricOfConstant) : null;
    this.recipes = Recipes.of(experiment, problem, runner.spark());
    log.expect(variants);
    log.describe(
        facts, goal, !experiment.compares() || asksBothQuestions() ? null : recipes.likeForLike());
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
    if (experiment.isPlannedRace() && variant.mode() != Mode.MLLIB && !log.hasFailed(variant)) {
      try {
        budget.within(
            budget.trainingSecondsLeft(),
            runner.spark().sparkContext(),
            () -> trainer.preview(variant));
      } catch (TimeBudget.Expired e) {
        throw budget.endedEarly(BEFORE_ANY_RUN);
      } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
        log.fail(variant.label(), e);
      }
    }
    return !log.hasFailed(variant);
  }

  private void fail(Variant variant, Exception failure) {
    log.fail(variant.label(), failure);
    if (!variants.stream().allMatch(log::hasFailed)) {
      log.reportFailures();
    }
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
    return plans.get(0).isValidated() && experiment.target().objective() == null
        ? RunLimits.HeldOutUse.RANKING
        : RunLimits.HeldOutUse.CURVES;
  }

  private @Nullable Double metricOfConstant() {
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

  /** Returns false if the budget allowed fewer runs than were needed or requested. */
  boolean run() {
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
      throw log.noResult();
    }
    return !isCutShort && !planner.isOutOfTime();
  }

  private void runFixedSeeds() {
    int seeds = Objects.requireNonNull(experiment.settings().find(ComparisonKeys.SEEDS));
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
    if (log.hasFailed(variant)) {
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
      fail(variant, e);
    }
  }

  /** Makes one timed run in about {@code wallSeconds} at most, and records it if it finishes. */
  private void time(Variant variant, Round round, double wallSeconds) {
    if (log.hasFailed(variant)) {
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
      Trained trained;
      try {
        trained =
            within(
                MAX_OVERRUN * wallSeconds,
                () -> trainer.train(variant, round.repetition(), end, keep, step));
      } catch (TimeBudget.Expired e) {
        isCutShort = true;
        return;
      } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
        fail(variant, e);
        return;
      }
      TrainingRun run = trained.run();
      step.end(run);
      limits.record(variant, run);
      isCutShort |=
          run.stopReason() == StopReason.OUT_OF_TIME
              && Double.valueOf(maxSeconds).equals(end.maxSeconds());
      trained = trained.with(withTerms(variant, run));
      Slowdown slowdown = Slowdown.of(trainer.stragglers(variant, round.repetition()));
      Recipe recipe = experiment.compares() && !variant.isExtra() ? recipes.of(variant, run) : null;
      int position = log.add(variant, log.entry(variant, trained.run(), slowdown, recipe));
      Kept result =
          new Kept(keep ? log.moveToFront(position) : position, trained, round.isDeep(variant));
      if (!experiment.isAdaptive() && !variant.isExtra()) {
        addTestMetrics(result);
      }
      log.publish();
      if (keep) {
        kept.put(variant.label(), result);
        if (!experiment.isAdaptive()) {
          handOver(variant.label(), result);
        }
      }
    }
  }

  /** Adds the settings from which a verdict learns what to compare. */
  private TrainingRun withTerms(Variant variant, TrainingRun run) {
    TrainingRun result =
        asksBothQuestions()
            ? run.withSetting(Question.SETTING, variant.question().optionName())
            : run;
    if (heldOut != RunLimits.HeldOutUse.NONE) {
      result =
          result.withSetting(
              Run.HELD_OUT_METRIC, ModelFamily.metricOf(problem.objective().model()).label);
    }
    if (metricOfConstant != null && Double.isFinite(metricOfConstant)) {
      result =
          result.withSetting(
              Run.CONSTANT_METRIC,
              Recipes.plain(new BigDecimal(metricOfConstant, new MathContext(4)).doubleValue()));
    }
    QualityTarget target = experiment.target().quality();
    return heldOut == RunLimits.HeldOutUse.RANKING
        ? result.withSetting(Run.RANKED_BY, target == null ? Run.NEAR_BEST : target.toString())
        : result;
  }

  private boolean asksBothQuestions() {
    return variants.stream().anyMatch(each -> each.question() != Question.BEST_EFFORT);
  }

  private void addTestMetrics(Kept model) {
    TestMetrics.ifWanted(
        runner, experiment, () -> log.addTestMetrics(model.position, model.trained));
  }

  private void handOver(String label, Kept model) {
    model.trained.handOver(sink, label, model.position);
  }

  private <T> T within(double seconds, Supplier<T> work) {
    return experiment.compares() ? runner.within(experiment, seconds, work) : work.get();
  }

  private String title(Variant variant, Round round) {
    return round.repetition() == 0
        ? variant.title()
        : variant.title() + ", seed " + (experiment.seed() + round.repetition());
  }
}
