package dev.triptych.experiment;

import static dev.triptych.experiment.RunLog.BEFORE_ANY_RUN;

import dev.triptych.core.plan.Resources;
import dev.triptych.core.training.RunStoppedException;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.training.FitClock;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.report.Question;
import dev.triptych.report.RunsFile;
import dev.triptych.report.WholeFits;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.worker.NetworkMeasurement;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A comparison that times whole fits, and spends what is left of its budget on the runs with the
 * same optimizer. Each candidate warms up on most of the rows and is scored on the rest. Its timed
 * fits then have all rows and the user's seed, as the user's next fit does.
 */
final class FitTrials {
  private static final Logger LOG = LoggerFactory.getLogger(FitTrials.class);

  private static final double WARM_UP_ROWS = 0.8;

  /** If the first warm-up takes this share of the budget, all start over on fewer rows. */
  private static final double MAX_FIRST_SHARE = 0.6;

  private static final double FEWER_ROWS = 0.1;

  /** Fewer rows say nothing about a model's quality or time. */
  private static final int MIN_PART = 20;

  /** Of the budget; fits take from it only while the advice or its time is open. */
  private static final double RACE_SHARE = 0.5;

  /** How many times as long as the advised candidate a warm-up may take. */
  private static final double PATIENCE = 10;

  private static final double MIN_PATIENCE_SECONDS = 30;

  private final ExperimentRunner runner;
  private final TimeBudget budget;
  private final Experiment experiment;
  private final LoadedProblem problem;
  private final Fitter fitter;
  private final ResultSink sink;
  private final FitLog fits;
  private final RunLog log;
  private double warmUpShare = 1;

  private record Timed(Fitter.Result result, TrainingRun run, Map<String, Double> stages) {}

  FitTrials(
      ExperimentRunner runner,
      Experiment experiment,
      LoadedProblem problem,
      Fitter fitter,
      ResultSink sink) {
    this.runner = runner;
    this.budget = runner.budget();
    this.experiment = experiment;
    this.problem = problem;
    this.fitter = fitter;
    this.sink = sink;
    SparkContext spark = runner.spark().sparkContext();
    Resources resources = TaskSlots.resources(spark, TaskSlots.now(spark));
    this.fits =
        runner.prepare(
            BEFORE_ANY_RUN, () -> new FitLog(experiment, problem, resources, fitter.givenMode()));
    this.log = new RunLog(experiment, problem, budget, sink, fits);
  }

  RunsFile run() {
    double left = budget.trainingSecondsLeft();
    boolean hasRaced;
    try {
      warmUp();
      // If a candidate could not even warm up, the advice needs all the remaining time.
      boolean isShort =
          !fits.isEmpty()
              && fits.ranking().open().stream().anyMatch(each -> each.timings().isEmpty());
      repeat(isShort || raced().isEmpty() || Double.isInfinite(left) ? 0 : RACE_SHARE * left);
      if (fits.isEmpty()) {
        throw log.noResult();
      }
      fits.dropHopeless();
      hasRaced = race();
    } finally {
      fits.saveModels(sink);
    }
    fits.entries()
        .forEach(
            entry ->
                TestMetrics.ifWanted(runner, experiment, () -> fits.addTestMetrics(entry, log)));
    return log.end(hasRaced && (fits.ranking().open().isEmpty() || experiment.budget() == null));
  }

  private void warmUp() {
    runner.progress().announce("whole fits: warm-up");
    if (!runner.prepare(BEFORE_ANY_RUN, fitter::hasTestSet) && canSplit(1 - WARM_UP_ROWS)) {
      split(WARM_UP_ROWS);
    }
    Deque<FitLog.Entry> waiting = new ArrayDeque<>(fits.entries());
    while (!waiting.isEmpty()) {
      FitLog.Entry entry = waiting.remove();
      if (entry.setup.setsReplicas()
          && !FitRounds.affordsAnother(fits.ranking(), budget.trainingSecondsLeft())) {
        continue;
      }
      TrainingRun result =
          fits.isEmpty() ? firstWarmUp(entry) : fit(entry, 0, secondsForWarmUp(waiting.size() + 1));
      if (result != null) {
        fits.addOnAllExecutors(entry.setup, result).ifPresent(waiting::add);
      }
    }
  }

  private @Nullable TrainingRun firstWarmUp(FitLog.Entry entry) {
    if (warmUpShare > FEWER_ROWS && canSplit(FEWER_ROWS)) {
      TrainingRun result = fit(entry, 0, MAX_FIRST_SHARE * budget.trainingSecondsLeft());
      if (result != null || !fits.entries().contains(entry)) {
        return result;
      }
      split(FEWER_ROWS);
    }
    return fit(entry, 0, budget.trainingSecondsLeft());
  }

  /** Loading has already held out the test ratings of the command line. */
  private boolean canSplit(double smallerShare) {
    return problem.log() == null
        && smallerShare * (double) problem.facts().rows()
            >= Math.max(MIN_PART, experiment.workers());
  }

  private void split(double share) {
    warmUpShare =
        runner.prepare(
            BEFORE_ANY_RUN,
            () -> {
              fitter.splitWarmUp(share);
              return share;
            });
  }

  /** Leaves time for a warm fit of the leader, and does not cut a rival short of its time. */
  private double secondsForWarmUp(int numWaiting) {
    double leader = fits.ranking().advised().seconds();
    double left = budget.trainingSecondsLeft();
    return Double.isInfinite(left)
        ? left
        : Math.min(
            Math.max(MIN_PATIENCE_SECONDS, PATIENCE * leader),
            Math.max(leader, (left - leader) / numWaiting));
  }

  private void repeat(double secondsForRace) {
    Integer seeds = experiment.settings().find(ComparisonKeys.SEEDS);
    for (int round = 1; !fits.isEmpty() && (seeds == null || round <= seeds); round++) {
      double left = budget.trainingSecondsLeft();
      List<WholeFits.Candidate> next =
          seeds != null
              ? fits.ranking().candidates().stream().filter(each -> each.run() != null).toList()
              : FitRounds.next(fits.ranking(), round, left, left - secondsForRace);
      List<String> labels = next.stream().map(WholeFits.Candidate::label).toList();
      if (labels.isEmpty() || left <= 0) {
        return;
      }
      runner
          .progress()
          .announce("whole fits, round %d: %s".formatted(round, String.join(", ", labels)));
      for (String label : labels) {
        fit(fits.entry(label), round, budget.trainingSecondsLeft());
      }
    }
  }

  /** Times and records one fit. Returns null if it was cancelled or has failed. */
  private @Nullable TrainingRun fit(FitLog.Entry entry, int round, double maxSeconds) {
    double allowed = Math.min(maxSeconds, budget.trainingSecondsLeft());
    if (allowed <= 0) {
      return null;
    }
    String label = entry.setup.label();
    int repetition = experiment.isAdaptive() ? 0 : Math.max(0, round - 1);
    long seed = experiment.seed() + repetition;
    double share = round == 0 ? warmUpShare : 1;
    Timed timed = null;
    try (Progress.Step step =
        runner
            .progress()
            .begin(label + (round == 0 ? ", warm-up" : ", whole fit " + round), round > 0)) {
      timed = runner.within(experiment, allowed, () -> timed(entry.setup, round, repetition, step));
      step.end(timed.run);
      double seconds = timed.stages.values().stream().mapToDouble(Double::doubleValue).sum();
      fits.record(
          entry,
          new WholeFits.Timing(round, seed, share, true, seconds, timed.stages),
          timed.result.trained().with(timed.run),
          log.entry(entry.setup.variant(), timed.run, null, timed.result.recipe()));
      if (round == 0) {
        entry.scored(runner.within(experiment, Double.POSITIVE_INFINITY, timed.result.quality()));
      }
    } catch (TimeBudget.Expired e) {
      if (timed == null && !budget.isStopped()) {
        fits.record(entry, new WholeFits.Timing(round, seed, share, false, allowed, Map.of()));
      }
      return null;
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      log.fail(label, e);
      fits.entries().remove(entry);
      if (!fits.entries().isEmpty()) {
        log.reportFailures();
      }
      return null;
    }
    log.expect(raced());
    log.publish();
    return timed.run;
  }

  private Timed timed(Fitter.Setup setup, int round, int repetition, ProgressListener progress) {
    try (NetworkMeasurement network = NetworkMeasurement.start(runner.spark().sparkContext());
        FitClock clock = new FitClock(round > 0)) {
      boolean isSaved = repetition == 0 && !setup.setsReplicas();
      Fitter.Result result =
          fitter.fit(setup, repetition, round == 0, isSaved ? sink : ResultSink.NONE, progress);
      Map<String, Double> stages = clock.stages();
      TrainingRun run =
          result
              .trained()
              .run()
              .withSetting(Question.SETTING, Question.BEST_EFFORT.optionName())
              .withSetting(WholeFits.CANDIDATE, setup.label());
      if (run.stopReason() == StopReason.DIVERGED) {
        throw new RunStoppedException(
            "%s diverged at update %d; try a smaller --step-size"
                .formatted(setup.label(), run.divergedAtUpdate()));
      }
      return new Timed(
          result, network == null ? run : run.withCounters(network.counters()), stages);
    }
  }

  private List<Variant> raced() {
    return Lineup.withSameOptimizer(
        experiment.withWorkers(problem.layout().numTrainers()), each -> !log.hasFailed(each));
  }

  /** Times the runs with the same optimizer. Returns false if some are missing. */
  private boolean race() {
    List<Variant> variants = raced();
    log.expect(variants);
    if (variants.isEmpty()) {
      return true;
    }
    Experiment resolved = experiment.withWorkers(problem.layout().numTrainers());
    try (TrainingSession session = problem.newSession(resolved)) {
      return new Trials(runner, resolved, problem, session, ResultSink.NONE, log, variants).run();
    } catch (RunStoppedException e) {
      LOG.debug("no run with the same optimizer finished", e);
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      variants.forEach(each -> log.fail(each.label(), e));
    }
    return false;
  }
}
