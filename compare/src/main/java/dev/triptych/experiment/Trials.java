package dev.triptych.experiment;

import dev.triptych.core.training.RunStoppedException;
import dev.triptych.experiment.ResultSink.Trained;
import dev.triptych.experiment.Scheduler.Round;
import dev.triptych.ml.settings.Keys;
import dev.triptych.report.RunsFile;
import dev.triptych.report.RunsFile.Protocol;
import dev.triptych.report.RunsFile.Slowdown;
import dev.triptych.spark.cluster.TaskSlots;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One execution of an experiment. It logs the fits and failures, and hands over the models. A
 * training is one fit. A comparison runs the rounds of a {@link Measure} within the budget: it
 * times whole fits first, and spends what is left on the training steps with the same optimizer.
 * Not thread-safe.
 */
final class Trials {
  static final String BEFORE_ANY_RUN = "before any run had finished";

  private static final double MAX_SECONDS_FOR_CANCELLED_TASKS = 5;

  private static final Logger LOG = LoggerFactory.getLogger(Trials.class);

  /** What is timed: whole fits or training steps. */
  interface Measure {
    /** Warms up the variants, and returns those that can be timed. */
    List<Variant> warmUp();

    /** Returns the round that the ranking needs next, or null. */
    @Nullable Round next();

    /** Makes one timed run of a round, and logs it if it finishes. */
    void time(Variant variant, Round round);
  }

  final ExperimentRunner runner;
  final TimeBudget budget;
  final Experiment experiment;
  final LoadedProblem problem;
  final ResultSink sink;
  final RunLog log;
  private boolean isCutShort;

  Trials(ExperimentRunner runner, Experiment experiment, LoadedProblem problem, ResultSink sink) {
    this.runner = runner;
    this.budget = runner.budget();
    this.experiment = experiment.withWorkers(problem.layout().numTrainers());
    this.problem = problem;
    this.sink = sink;
    this.log = new RunLog(this.experiment, problem, sink);
  }

  /**
   * Returns all runs.
   *
   * @param fits null to time only training steps
   */
  RunsFile run(@Nullable FitMeasure fits) {
    // Metrics and saving compile much new code, which would disturb the short runs after them.
    List<RunLog.Entry> kept;
    try {
      if (!experiment.compares()) {
        train();
      } else if (fits == null) {
        timeSteps(problem, null);
      } else {
        repeat(fits, "whole fits, ");
        raceAfter(fits);
      }
    } finally {
      kept = log.handOver();
    }
    kept.forEach(this::addTestMetrics);
    String ending = isCutShort ? Protocol.OUT_OF_TIME : Protocol.COMPLETE;
    return log.file(budget.isStopped() ? Protocol.INTERRUPTED : ending);
  }

  /** Fits each mode once for each seed, and keeps the models of the first. */
  private void train() {
    List<Variant> variants = problem.variants(experiment);
    log.expect(variants);
    try (VariantTrainer trainer = new VariantTrainer(experiment, problem, sink)) {
      for (int k = 0; k < experiment.settings().get(ComparisonKeys.SEEDS); k++) {
        for (Variant variant : variants) {
          Trained trained;
          try (Progress.Step step = runner.progress().begin(variant.title(experiment, k), true)) {
            trained = trainer.fit(variant, k, k == 0, step);
            step.end(trained.run());
          }
          RunLog.Entry entry =
              log.add(variant, trained, Slowdown.of(trainer.stragglers(variant, k)), null);
          if (k == 0) {
            log.keep(entry, true);
          }
          addTestMetrics(entry);
          log.publish();
          log.handOver();
        }
      }
    }
  }

  /** A failure here must not lose the advice of the whole fits. */
  private void raceAfter(FitMeasure fits) {
    List<Variant> variants = fits.finish();
    if (variants.isEmpty()) {
      return;
    }
    try (LoadedProblem raced = prepare(fits::ofRace)) {
      timeSteps(raced, variants);
      return;
    } catch (RunStoppedException e) {
      LOG.debug("no run with the same optimizer finished", e);
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      variants.forEach(each -> log.fail(each, e));
    }
    cutShort();
  }

  private void timeSteps(LoadedProblem raced, @Nullable List<Variant> chosen) {
    try (VariantTrainer trainer =
        new VariantTrainer(experiment, raced, chosen == null ? sink : ResultSink.NONE)) {
      repeat(new StepMeasure(this, raced, trainer, chosen), "");
    }
  }

  /** Runs a round for each seed that was asked for, or else until the ranking is settled. */
  private void repeat(Measure measure, String heading) {
    List<Variant> variants = measure.warmUp();
    Integer seeds = experiment.settings().find(ComparisonKeys.SEEDS);
    for (int k = 0; seeds == null || k < seeds; k++) {
      Round round = seeds == null ? measure.next() : new Round(variants, k, true);
      if (round == null || round.variants().isEmpty()) {
        break;
      } else if (budget.trainingSecondsLeft() <= 0) {
        cutShort();
        break;
      }
      runner.progress().announce(heading + round.inWords());
      round.variants().forEach(variant -> measure.time(variant, round));
    }
    if (log.isEmpty()) {
      throw noResult();
    }
    log.reportFailures();
  }

  /**
   * Runs some work of a variant for at most these seconds, and shows its progress. Returns null if
   * it was cancelled, or if the variant has failed now or before.
   */
  <T> @Nullable T attempt(
      Variant variant,
      String title,
      boolean isTimed,
      double seconds,
      Function<Progress.Step, @Nullable T> work) {
    if (log.hasFailed(variant)) {
      return null;
    }
    log.reportFailures();
    try (Progress.Step step = runner.progress().begin(title, isTimed)) {
      return within(seconds, () -> work.apply(step.inThisThread()));
    } catch (TimeBudget.Expired e) {
      isCutShort |= isTimed;
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      log.fail(variant, e);
    }
    return null;
  }

  /** Fails a variant if a check throws. Returns false if these seconds did not suffice. */
  boolean check(Variant variant, double seconds, Runnable check) {
    try {
      within(
          seconds,
          () -> {
            check.run();
            return true;
          });
    } catch (TimeBudget.Expired e) {
      return false;
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
      log.fail(variant, e);
    }
    return true;
  }

  /**
   * Runs work for at most these seconds of the budget.
   *
   * @throws TimeBudget.Expired once its cancelled tasks have freed their slots
   */
  <T extends @Nullable Object> T within(double seconds, Supplier<T> work) {
    SparkContext context = runner.spark().sparkContext();
    try {
      return budget.within(Math.min(seconds, budget.trainingSecondsLeft()), context, work::get);
    } catch (TimeBudget.Expired e) {
      // This wait expires in the same way.
      budget.within(
          Math.min(MAX_SECONDS_FOR_CANCELLED_TASKS, budget.trainingSecondsLeft()),
          context,
          () ->
              TaskSlots.awaitFree(
                  context, TaskSlots.now(context), experiment.settings().get(Keys.MAX_WAIT)));
      throw e;
    }
  }

  /** Runs a step without which there can be no run. */
  <T extends @Nullable Object> T prepare(Callable<T> step) {
    return runner.prepare(BEFORE_ANY_RUN, step);
  }

  /** Records that the budget allowed fewer runs than were needed or requested. */
  void cutShort() {
    isCutShort = true;
  }

  /** Throws the first failure unless some run has finished, or else blames the budget. */
  RuntimeException noResult() {
    log.throwIfOnlyFailed();
    return budget.endedEarly(BEFORE_ANY_RUN);
  }

  void addTestMetrics(RunLog.Entry entry) {
    TestMetrics.ifWanted(runner, experiment, entry::addTestMetrics);
  }
}
