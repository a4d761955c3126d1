package dev.triptych.experiment;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.training.RunStoppedException;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.experiment.Fitter.Setup;
import dev.triptych.experiment.Scheduler.Need;
import dev.triptych.experiment.Scheduler.Round;
import dev.triptych.ml.training.FitClock;
import dev.triptych.report.RunsFile.Question;
import dev.triptych.report.WholeFits;
import dev.triptych.report.WholeFits.Candidate;
import dev.triptych.report.WholeFits.Timing;
import dev.triptych.spark.worker.NetworkMeasurement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import org.apache.commons.collections4.ListUtils;
import org.jspecify.annotations.Nullable;

/**
 * Times whole fits, from the call to the model. Each candidate warms up on most of the rows and is
 * scored on the rest. Its timed fits then have all rows and the user's seed, as the user's next fit
 * does.
 */
final class FitMeasure implements Trials.Measure {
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

  /** The least time of a warm fit, relative to its warm-up. */
  private static final double WARM_SHARE = 0.5;

  /** Noise and JIT compilation can reverse a smaller ratio of two times. */
  private static final double CONTENDING_RATIO = 1.3;

  private static final double SETTLED_SPEEDUP = 1.1;

  /** What is known of one candidate. */
  private static final class Entry {
    final Setup setup;
    final Variant variant;

    /** The default fit of its mode, if this is the one on all executors. */
    final @Nullable Entry usual;

    final List<Timing> timings = new ArrayList<>();
    @Nullable FitQuality quality;
    String layout = "";
    int numTrainers;

    Entry(Setup setup, @Nullable Entry usual) {
      this.setup = setup;
      this.variant = setup.variant();
      this.usual = usual;
    }
  }

  private record Timed(Fitter.Result result, TrainingRun run, Map<String, Double> stages) {}

  private final Trials trials;
  private final TimeBudget budget;
  private final Experiment experiment;
  private final LoadedProblem problem;
  private final RunLog log;
  private final Fitter fitter;
  private final FitLayouts layouts;

  // By label.
  private final Map<String, Entry> entries = new LinkedHashMap<>();
  private Scheduler scheduler = new Scheduler(List.of(), false);
  private double warmUpShare = 1;
  private double secondsForRace;
  private int numRounds;

  /** Lists each variant with its default plan, the given mode first; may run Spark jobs. */
  FitMeasure(Trials trials, Experiment experiment, Fitter fitter) {
    this.trials = trials;
    this.budget = trials.budget;
    this.experiment = experiment;
    this.problem = trials.problem;
    this.log = trials.log;
    this.fitter = fitter;
    this.layouts = new FitLayouts(experiment, problem, trials.runner.spark().sparkContext());
    Variant.all(experiment).stream()
        .filter(each -> !each.slowed())
        .sorted(Comparator.comparing(each -> each.mode() != fitter.givenMode()))
        .forEachOrdered(each -> add(trials.prepare(() -> layouts.usual(each)), null));
  }

  private Entry add(Setup setup, @Nullable Entry usual) {
    return entries.computeIfAbsent(setup.variant().label(), label -> new Entry(setup, usual));
  }

  @Override
  public List<Variant> warmUp() {
    double atFirst = budget.trainingSecondsLeft();
    trials.runner.progress().announce("whole fits: warm-up");
    if (!trials.prepare(fitter::hasTestSet) && canSplit(1 - WARM_UP_ROWS)) {
      split(WARM_UP_ROWS);
    }
    Deque<Entry> waiting = new ArrayDeque<>(entries.values());
    while (!waiting.isEmpty()) {
      Entry entry = waiting.remove();
      if (entry.usual != null && !affordsAnother(ranking(), budget.trainingSecondsLeft())) {
        continue;
      }
      TrainingRun run =
          log.isEmpty() ? firstWarmUp(entry) : fit(entry, 0, secondsForWarmUp(waiting.size() + 1));
      Setup wider =
          run == null || entry.usual != null ? null : layouts.onAllExecutors(entry.variant, run);
      if (wider != null) {
        waiting.add(add(wider, entry));
      }
    }
    // If a candidate could not even warm up, the advice needs all the remaining time.
    boolean isShort =
        log.isEmpty() || ranking().open().stream().anyMatch(each -> each.timings().isEmpty());
    secondsForRace =
        isShort || raced().isEmpty() || Double.isInfinite(atFirst) ? 0 : RACE_SHARE * atFirst;
    List<Variant> warm =
        ranking().finished().stream().map(each -> entry(each.label()).variant).toList();
    scheduler = new Scheduler(warm, false);
    return warm;
  }

  /** Returns true if one more warm-up leaves time for two warm fits of each candidate so far. */
  static boolean affordsAnother(WholeFits fits, double secondsLeft) {
    double warmUp = fits.finished().stream().mapToDouble(Candidate::seconds).min().orElse(0);
    return warmUp + 2 * fits.finished().stream().mapToDouble(FitMeasure::cost).sum() <= secondsLeft;
  }

  /** Returns the expected time of a candidate's next fit. */
  static double cost(Candidate candidate) {
    Timing latest = candidate.timings().get(candidate.timings().size() - 1);
    return latest.round() == 0 ? WARM_SHARE * latest.seconds() : latest.seconds();
  }

  private @Nullable TrainingRun firstWarmUp(Entry entry) {
    if (warmUpShare > FEWER_ROWS && canSplit(FEWER_ROWS)) {
      TrainingRun run = fit(entry, 0, MAX_FIRST_SHARE * budget.trainingSecondsLeft());
      if (run != null || log.hasFailed(entry.variant)) {
        return run;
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
    trials.prepare(Executors.callable(() -> fitter.splitWarmUp(share)));
    warmUpShare = share;
  }

  /** Leaves time for a warm fit of the leader, and does not cut a rival short of its time. */
  private double secondsForWarmUp(int numWaiting) {
    double leader = ranking().advised().seconds();
    double left = budget.trainingSecondsLeft();
    return Double.isInfinite(left)
        ? left
        : Math.min(
            Math.max(MIN_PATIENCE_SECONDS, PATIENCE * leader),
            Math.max(leader, (left - leader) / numWaiting));
  }

  @Override
  public @Nullable Round next() {
    if (log.isEmpty()) {
      return null;
    }
    Map<Variant, Need> needs = new LinkedHashMap<>();
    needs(ranking(), numRounds++)
        .forEach(
            (candidate, need) -> {
              needs.put(entry(candidate.label()).variant, need);
              scheduler.expect(entry(candidate.label()).variant, cost(candidate));
            });
    double left = budget.trainingSecondsLeft();
    return needs.isEmpty() ? null : scheduler.next(needs, left, left - secondsForRace);
  }

  /**
   * Returns what another round would do for the candidates, with the advised and the given first.
   */
  static Map<Candidate, Need> needs(WholeFits fits, int numRounds) {
    Candidate advised = fits.advised();
    // A candidate that has missed a round would be colder than the others.
    List<Candidate> warm =
        fits.candidates().stream()
            .filter(
                each ->
                    each.timings().stream()
                        .anyMatch(fit -> fit.round() == numRounds && fit.finished()))
            .sorted(
                Comparator.comparing((Candidate each) -> !each.equals(advised))
                    .thenComparing(each -> !each.asGiven())
                    .thenComparingDouble(Candidate::seconds))
            .toList();
    if (numRounds >= Scheduler.ROUNDS_OF_A_TIE || !warm.contains(advised)) {
      return Map.of();
    }
    List<Candidate> close = new ArrayList<>(ListUtils.intersection(fits.rivals(), warm));
    close.removeIf(
        each ->
            !each.asGiven()
                && WholeFits.beats(advised, each)
                && (numRounds == 0 || WholeFits.ratio(each, advised) >= CONTENDING_RATIO));
    boolean isOpen =
        numRounds == 0
            || fits.open().stream().anyMatch(warm::contains)
            || (numRounds < Scheduler.FULL_ROUNDS && !close.isEmpty() && !advised.asGiven());
    Need ofClose = isOpen ? Need.DECISIVE : isSpeedingUp(advised) ? Need.OPEN : Need.CLOSE;
    Map<Candidate, Need> needs = new LinkedHashMap<>();
    warm.forEach(
        each ->
            needs.put(each, each.equals(advised) || close.contains(each) ? ofClose : Need.NONE));
    return needs;
  }

  /** Returns true if one of the latest two fits was clearly the fastest so far. */
  private static boolean isSpeedingUp(Candidate candidate) {
    List<Double> times =
        candidate.timings().stream().map(each -> each.seconds() / each.share()).toList();
    int numEarlier = Math.max(1, times.size() - 2);
    return SETTLED_SPEEDUP * Collections.min(times) < Collections.min(times.subList(0, numEarlier));
  }

  @Override
  public void time(Variant variant, Round round) {
    if (!log.hasFailed(variant)) {
      fit(entry(variant.label()), round.repetition() + 1, budget.trainingSecondsLeft());
    }
  }

  /** Times and records one fit; round 0 is the warm-up. Returns null unless it has finished. */
  private @Nullable TrainingRun fit(Entry entry, int round, double maxSeconds) {
    double allowed = Math.min(maxSeconds, budget.trainingSecondsLeft());
    if (allowed <= 0) {
      return null;
    }
    Variant variant = entry.variant;
    int repetition = experiment.isAdaptive() ? 0 : Math.max(0, round - 1);
    long seed = experiment.seed() + repetition;
    double share = round == 0 ? warmUpShare : 1;
    String title = variant.label() + (round == 0 ? ", warm-up" : ", whole fit " + round);
    Timed timed =
        trials.attempt(
            variant, title, round > 0, allowed, step -> timed(entry, round, repetition, step));
    entry.timings.removeIf(each -> each.round() == round);
    if (timed != null) {
      double seconds = timed.stages.values().stream().mapToDouble(Double::doubleValue).sum();
      entry.timings.add(new Timing(round, seed, share, true, seconds, timed.stages));
      RunLog.Entry logged =
          log.add(variant, timed.result.trained().with(timed.run), null, timed.result.recipe());
      if (repetition == 0) {
        log.keep(logged, entry.usual == null);
        entry.layout = layouts.describe(timed.run);
        entry.numTrainers = timed.run.workers().size();
      }
      if (round == 0) {
        entry.quality =
            trials.attempt(
                variant,
                title,
                false,
                Double.POSITIVE_INFINITY,
                step -> timed.result.quality().get());
      }
    } else if (!budget.isStopped()) {
      entry.timings.add(new Timing(round, seed, share, false, allowed, Map.of()));
    }
    if (log.hasFailed(variant)) {
      entries.remove(variant.label());
      log.remove(variant);
    }
    if (!log.isEmpty()) {
      log.describe(ranking());
      log.expect(raced());
      log.publish();
    }
    return timed == null || log.hasFailed(variant) ? null : timed.run;
  }

  private Timed timed(Entry entry, int round, int repetition, Progress.Step progress) {
    try (NetworkMeasurement network =
            NetworkMeasurement.start(trials.runner.spark().sparkContext());
        FitClock clock = new FitClock(round > 0)) {
      boolean isSaved = repetition == 0 && entry.usual == null;
      Fitter.Result result =
          fitter.fit(
              entry.setup,
              repetition,
              round == 0,
              isSaved ? trials.sink : ResultSink.NONE,
              progress);
      Map<String, Double> stages = clock.stages();
      TrainingRun run =
          result
              .trained()
              .run()
              .withSetting(Question.SETTING, Question.BEST_EFFORT.optionName())
              .withSetting(WholeFits.CANDIDATE, entry.variant.label());
      if (run.stopReason() == StopReason.DIVERGED) {
        throw new RunStoppedException(
            "%s diverged at update %d; try a smaller --step-size"
                .formatted(entry.variant.label(), run.divergedAtUpdate()));
      }
      progress.end(run);
      return new Timed(
          result, network == null ? run : run.withCounters(network.counters()), stages);
    }
  }

  /**
   * Forgets the fits on all executors that did not run and could not change the advice. Returns the
   * variants whose steps remain to be timed.
   */
  List<Variant> finish() {
    WholeFits fits = ranking();
    for (Candidate candidate : fits.finished()) {
      Entry usual = entry(candidate.label());
      if (!couldLead(
          fits, candidate, (double) layouts.resources().numExecutors() / usual.numTrainers)) {
        entries.values().removeIf(each -> each.timings.isEmpty() && usual.equals(each.usual));
      }
    }
    log.describe(ranking());
    if (experiment.budget() != null && !ranking().open().isEmpty()) {
      trials.cutShort();
    }
    return raced();
  }

  /** Returns false if linear scaling to this many times the replicas would not take the lead. */
  static boolean couldLead(WholeFits fits, Candidate candidate, double growth) {
    return WholeFits.ratio(candidate, fits.advised()) < growth;
  }

  private List<Variant> raced() {
    return Lineup.withSameOptimizer(trials.experiment, each -> !log.hasFailed(each));
  }

  private Entry entry(String label) {
    return Objects.requireNonNull(entries.get(label));
  }

  private WholeFits ranking() {
    List<Candidate> candidates = new ArrayList<>();
    for (Entry entry : entries.values()) {
      int position = log.indexOf(entry.variant);
      candidates.add(
          new Candidate(
              entry.variant.label(),
              candidates.isEmpty() && entry.variant.mode() == fitter.givenMode(),
              position < 0 ? null : (Integer) position,
              entry.layout,
              entry.quality,
              List.copyOf(entry.timings)));
    }
    return new WholeFits(candidates, problem.notes().sampleShare());
  }
}
