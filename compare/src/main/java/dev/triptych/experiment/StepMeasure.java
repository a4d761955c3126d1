package dev.triptych.experiment;

import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.experiment.ResultSink.Trained;
import dev.triptych.experiment.RunLimits.HeldOutUse;
import dev.triptych.experiment.Scheduler.Need;
import dev.triptych.experiment.Scheduler.Round;
import dev.triptych.ml.training.Training;
import dev.triptych.report.Contest;
import dev.triptych.report.Contest.Entry;
import dev.triptych.report.Level;
import dev.triptych.report.RunsFile;
import dev.triptych.report.RunsFile.Protocol;
import dev.triptych.report.RunsFile.Question;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.report.RunsFile.Slowdown;
import dev.triptych.report.Verdict;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.evaluate.TestMetric;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.commons.lang3.ObjectUtils;
import org.jspecify.annotations.Nullable;

/**
 * Times the training steps of each variant on rows that they share, until a level of quality or for
 * some epochs.
 */
final class StepMeasure implements Trials.Measure {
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

  /**
   * The same after whole fits, whose sample can be so small that starting jobs takes most of a run.
   */
  private static final double OVERHEAD_AFTER_FITS = 4;

  /** Work is cancelled when it takes this many times its share. */
  private static final double MAX_OVERRUN = 2;

  /** Besides the two fastest, variants within this ratio of the fastest may still win. */
  private static final double CONTENDING_RATIO = 2;

  /** Starting and evaluating weigh more in a short run. */
  private static final double SHORT_RUN_COST = 2;

  private final Trials trials;
  private final TimeBudget budget;
  private final Experiment experiment;
  private final LoadedProblem problem;
  private final RunLog log;
  private final VariantTrainer trainer;
  private final List<Variant> variants;
  private final Recipes recipes;
  private final RunsFile.Problem facts;
  private final @Nullable Goal goal;
  private final RunLimits limits;
  private final Scheduler scheduler;
  private final boolean followsFits;

  // The settings from which a verdict learns what to compare.
  private final Map<String, String> terms = new LinkedHashMap<>();

  // By label, whether the model that a mode keeps is from a deep run.
  private final Map<String, Boolean> hasDeepModel = new HashMap<>();
  private int numRounds;

  /** Plans the runs of some variants, or with null those of the whole experiment. */
  StepMeasure(
      Trials trials,
      LoadedProblem problem,
      VariantTrainer trainer,
      @Nullable List<Variant> chosen) {
    this.trials = trials;
    this.budget = trials.budget;
    this.experiment = trials.experiment;
    this.problem = problem;
    this.log = trials.log;
    this.trainer = trainer;
    this.followsFits = chosen != null;
    Double constant = trials.prepare(problem::constantObjective);
    RunsFile.Problem known = problem.problem().withConstant(constant, null);
    this.goal = !experiment.hasTarget() ? goal(known) : null;
    this.variants = (chosen != null ? chosen : lineup()).stream().filter(this::canPlan).toList();
    if (variants.isEmpty()) {
      throw trials.noResult();
    }
    log.expect(variants);
    List<Training> plans =
        variants.stream()
            .filter(each -> experiment.isPlannedRace() && each.mode() != Mode.MLLIB)
            .map(trainer::preview)
            .toList();
    HeldOutUse heldOut = trials.prepare(() -> heldOutUse(plans));
    this.facts =
        heldOut == HeldOutUse.NONE
            ? known
            : known.withConstant(constant, trials.prepare(plans.get(0)::heldOutLossOfConstant));
    addTerms(
        heldOut,
        trials.prepare(
            () ->
                heldOut == HeldOutUse.NONE
                    ? testMetricOfConstant()
                    : plans.get(0).heldOutMetricOfConstant()));
    this.limits = new RunLimits(experiment, problem, goal, heldOut);
    this.recipes = Recipes.of(experiment, problem, trials.runner.spark());
    boolean hasLevels =
        chosen == null && goal != null && !goal.isApproximate() && heldOut != HeldOutUse.RANKING;
    this.scheduler = new Scheduler(variants, hasLevels);
  }

  private @Nullable Goal goal(RunsFile.Problem known) {
    double seconds = OPTIMUM_SHARE * budget.trainingSecondsLeft();
    try (Progress.Step step = trials.runner.progress().begin("reference optimum", false)) {
      return trials.within(
          MAX_OVERRUN * seconds,
          () -> Goal.of(experiment, problem, known, trainer.session, seconds, step));
    } catch (TimeBudget.Expired e) {
      return null;
    }
  }

  private List<Variant> lineup() {
    List<Variant> own = problem.variants(experiment).stream().filter(this::canPlan).toList();
    return Lineup.of(experiment, own, each -> canPlan(each) ? trainer.preview(each).plan() : null);
  }

  /** Plans a variant of a race, which prepares its data. Other experiments plan as they go. */
  private boolean canPlan(Variant variant) {
    if (experiment.isPlannedRace() && variant.mode() != Mode.MLLIB && !log.hasFailed(variant)) {
      try {
        budget.within(
            budget.trainingSecondsLeft(),
            trials.runner.spark().sparkContext(),
            () -> trainer.preview(variant));
      } catch (TimeBudget.Expired e) {
        throw budget.endedEarly(Trials.BEFORE_ANY_RUN);
      } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
        log.fail(variant, e);
      }
    }
    return !log.hasFailed(variant);
  }

  /** A user's objective always ranks; otherwise validation rows do, and test rows do not. */
  private HeldOutUse heldOutUse(List<Training> plans) {
    if (plans.isEmpty() || !plans.stream().allMatch(Training::hasHeldOutRows)) {
      return HeldOutUse.NONE;
    }
    return plans.get(0).isValidated() && experiment.target().objective() == null
        ? HeldOutUse.RANKING
        : HeldOutUse.CURVES;
  }

  /** Returns NaN if it is unknown. */
  private double testMetricOfConstant() {
    String tested = TestMetric.of(problem.objective().model().labelKind()).fieldName();
    return problem.constantMetrics().entrySet().stream()
        .filter(each -> each.getKey().fieldName.equals(tested))
        .map(Map.Entry::getValue)
        .findFirst()
        .orElse(Double.NaN);
  }

  private void addTerms(HeldOutUse heldOut, double metricOfConstant) {
    if (heldOut != HeldOutUse.NONE) {
      terms.put(Run.HELD_OUT_METRIC, ModelFamily.metricOf(problem.objective().model()).label);
    }
    if (Double.isFinite(metricOfConstant)) {
      terms.put(
          Run.CONSTANT_METRIC,
          Recipes.plain(new BigDecimal(metricOfConstant, new MathContext(4)).doubleValue()));
    }
    if (heldOut == HeldOutUse.RANKING) {
      terms.put(Run.RANKED_BY, Objects.toString(experiment.target().quality(), Run.NEAR_BEST));
    }
  }

  @Override
  public List<Variant> warmUp() {
    Set<String> labels = new HashSet<>();
    List<Variant> cold =
        variants.stream()
            .filter(each -> experiment.simulated() == null)
            .filter(each -> each.mode() != Mode.MLLIB && labels.add(each.label()))
            .toList();
    double kept =
        experiment.isAdaptive()
            ? (1 - MAX_WARM_UP_SHARE / (followsFits ? 2 : 1)) * budget.trainingSecondsLeft()
            : 0;
    double most = experiment.isRace() ? MAX_WARM_UP_SECONDS : MAX_FIXED_WARM_UP_SECONDS;
    for (Variant variant : cold) {
      // The search for the optimum has already run most of the code of full passes.
      double share = goal != null && trainer.takesFullPasses(variant) ? 0.25 : 1;
      double seconds =
          share * Math.min(most, WARM_UP_SHARE * budget.trainingSecondsLeft() / cold.size());
      untimed(variant, cold.size(), kept, step -> trainer.warmUp(variant, seconds, step));
    }
    if (experiment.isAdaptive()
        && !followsFits) { // The first run that stops to evaluate takes new paths, which discards
      // compiled code. Whole fits have taken them.
      for (Variant variant : cold) {
        Budget end =
            limits.of(variant, false, REHEARSAL_SHARE * budget.trainingSecondsLeft() / cold.size());
        untimed(variant, cold.size(), kept, step -> trainer.rehearse(variant, end, step));
      }
    }
    return variants;
  }

  /** Cancels the work after one mode's share of the budget, or when only {@code kept} is left. */
  private void untimed(
      Variant variant, int numModes, double kept, Consumer<ProgressListener> work) {
    double left = budget.trainingSecondsLeft();
    trials.attempt(
        variant,
        variant.label() + ", warm-up",
        false,
        Math.min(left / (1 + numModes), left - kept),
        step -> {
          work.accept(step);
          return true;
        });
  }

  @Override
  public @Nullable Round next() {
    Map<Variant, Need> needs = new LinkedHashMap<>();
    if (variants.stream().anyMatch(this::hasRun)) {
      budget.overrun(0); // Only the first round may end late.
      Verdict verdict = Verdict.of(log.file(Protocol.INTERRUPTED));
      verdict.contests().forEach(contest -> addNeeds(needs, contest));
      // With an optimum, runs go on so that the objective can rank them too.
      Level level = verdict.level();
      if (numRounds == 1
          && goal == null
          && level != null
          && level.objective() == null
          && !experiment.hasTarget()) {
        trainer.stopAt(level.value());
        verdict.contests().stream()
            .flatMap(each -> each.entries().stream())
            .forEach(this::expectShorterRuns);
      }
    }
    numRounds++;
    Round round = scheduler.next(needs, budget.trainingSecondsLeft(), budget.trainingSecondsLeft());
    if (round == null && scheduler.isOutOfTime()) {
      trials.cutShort();
    }
    return round;
  }

  /** MLlib is not repeated beside other modes, and nothing is if no variant can win. */
  private void addNeeds(Map<Variant, Need> needs, Contest contest) {
    List<Entry> ranked = contest.first().isEmpty() ? List.of() : contest.contenders();
    double second =
        ranked.stream()
            .mapToDouble(contest::leastRatio)
            .filter(Double::isFinite)
            .sorted()
            .limit(2)
            .max()
            .orElse(1);
    for (Entry entry : ranked) {
      boolean isClose = contest.leastRatio(entry) <= Math.max(CONTENDING_RATIO, second);
      Need need =
          entry.settled()
              ? (isClose ? Need.CLOSE : Need.NONE)
              : (isClose ? Need.DECISIVE : Need.OPEN);
      if (!log.hasFailed(log.variantAt(entry.run()))) {
        needs.merge(log.variantAt(entry.run()), need, ObjectUtils::min);
      }
    }
  }

  /** A variant's later runs end at the level, which its first run has gone beyond. */
  private void expectShorterRuns(Entry entry) {
    Variant variant = log.variantAt(entry.run());
    if (entry.seconds() != null) {
      double share = Math.min(1, SHORT_RUN_COST * entry.seconds() / entry.typical().trainSeconds());
      scheduler.expect(variant, share * scheduler.cost(List.of(variant)));
    }
  }

  private boolean hasRun(Variant variant) {
    return log.indexOf(variant) >= 0;
  }

  @Override
  public void time(Variant variant, Round round) {
    // Repetitions were planned to fit; an equal share could cut a slow mode short.
    int numWaiting =
        hasRun(variant) ? 1 : round.variants().size() - round.variants().indexOf(variant);
    double wallSeconds =
        (numRounds == 1 ? FIRST_ROUND_SHARE : 1) * budget.trainingSecondsLeft() / numWaiting;
    double maxSeconds =
        hasRun(variant)
            ? Double.POSITIVE_INFINITY
            : wallSeconds
                / (trainer.takesFullPasses(variant)
                    ? 1
                    : followsFits ? OVERHEAD_AFTER_FITS : EVALUATION_OVERHEAD);
    Budget end = limits.of(variant, round.isDeep(), maxSeconds);
    Boolean isDeep = hasDeepModel.get(variant.label());
    boolean keep = !variant.isExtra() && (isDeep == null || (!isDeep && round.isDeep()));
    int repetition = round.repetition();
    long start = System.nanoTime();
    Trained trained =
        trials.attempt(
            variant,
            variant.title(experiment, repetition),
            true,
            MAX_OVERRUN * wallSeconds,
            step -> {
              Trained result = trainer.train(variant, repetition, end, keep, step);
              step.end(result.run());
              return result;
            });
    if (!round.isDeep()) {
      scheduler.expect(variant, (double) (System.nanoTime() - start) / 1e9);
    }
    if (trained == null) {
      return;
    }
    limits.record(variant, trained.run());
    if (trained.run().stopReason() == StopReason.OUT_OF_TIME
        && Double.valueOf(maxSeconds).equals(end.maxSeconds())) {
      trials.cutShort();
    }
    RunLog.Entry entry = record(variant, repetition, trained);
    if (keep) {
      hasDeepModel.put(variant.label(), round.isDeep());
      log.keep(entry, true);
    }
    // Runs of a fixed number can be long, so each is tested and saved at once.
    if (!experiment.isAdaptive() && !variant.isExtra()) {
      trials.addTestMetrics(entry);
    }
    log.publish();
    if (!experiment.isAdaptive() && keep) {
      log.handOver();
    }
  }

  private RunLog.Entry record(Variant variant, int repetition, Trained trained) {
    boolean asksBoth = variants.stream().anyMatch(each -> each.question() != Question.BEST_EFFORT);
    TrainingRun run = trained.run();
    run = asksBoth ? run.withSetting(Question.SETTING, variant.question().optionName()) : run;
    for (Map.Entry<String, String> term : terms.entrySet()) {
      run = run.withSetting(term.getKey(), term.getValue());
    }
    log.describe(facts, goal, !asksBoth ? recipes.likeForLike() : null);
    return log.add(
        variant,
        trained.with(run),
        Slowdown.of(trainer.stragglers(variant, repetition)),
        !variant.isExtra() ? recipes.of(variant, run) : null);
  }
}
