package dev.triptych.experiment;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.ModelFamily;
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
import java.util.Optional;
import org.apache.commons.collections4.ListUtils;
import org.jspecify.annotations.Nullable;

/**
 * Times whole fits, from the call to the model. Each candidate warms up on most rows of a sample,
 * and is scored on the rest. The sample grows while there is time. Timed fits then have all of its
 * rows and the user's seed, as the user's next fit does.
 */
final class FitMeasure implements Trials.Measure {
  private static final double WARM_UP_ROWS = 0.8;

  /** Fewer rows say nothing about a model's quality or time. */
  private static final int MIN_PART = 20;

  /** Of the budget; fits take from it only while the advice or its time is open. */
  private static final double RACE_SHARE = 0.5;

  /** Of the budget; kept for the runs with the same optimizer. */
  private static final double RESERVED_SHARE = 0.25;

  /**
   * By this share of the budget, plus the time of loading, the first round of each kind may end
   * late.
   */
  private static final double MAX_OVERRUN = 0.12;

  /** The time of a race, in rounds of whole fits on the same rows. */
  private static final double ROUNDS_PER_RACE = 3;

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

  private record Timed(
      Fitter.Result result,
      TrainingRun run,
      Map<String, Double> stages,
      @Nullable FitQuality quality) {
    double seconds() {
      return stages.values().stream().mapToDouble(Double::doubleValue).sum();
    }
  }

  private final Trials trials;
  private final TimeBudget budget;
  private final Experiment experiment;
  private final LoadedProblem problem;
  private final RunLog log;
  private final Fitter fitter;
  private final FitLayouts layouts;
  private final boolean hasTestSet;

  // By label.
  private final Map<String, Entry> entries = new LinkedHashMap<>();
  private Scheduler scheduler = new Scheduler(List.of(), false);
  private final SampleSizes sizes = new SampleSizes();
  private final List<WholeFits.Sample> smaller = new ArrayList<>();
  private double share = 1;
  private double warmUpShare = 1;
  private @Nullable Double raceShare;
  private double reserved;
  private double maxOverrun;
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
    this.hasTestSet = trials.prepare(fitter::hasTestSet);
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
    boolean reserves = !raced().isEmpty() && Double.isFinite(atFirst);
    reserved = reserves ? RESERVED_SHARE * atFirst : 0;
    secondsForRace = reserves ? RACE_SHARE * atFirst : 0;
    maxOverrun =
        budget.isLimited() ? budget.secondsUsed() + MAX_OVERRUN * budget.totalSeconds() : 0;
    budget.overrun(maxOverrun);
    Map<Entry, TrainingRun> runs = warmUpOnFirstSample();
    budget.overrun(0);
    reserved = reserves ? Math.max(reserved, ROUNDS_PER_RACE / 2 * sizes.measured(share)) : 0;
    for (Double next = nextShare(); next != null && grow(next, runs); ) {
      next = nextShare();
    }
    // The baseline and further layouts do not limit the sample.
    Deque<Entry> waiting =
        new ArrayDeque<>(
            entries.values().stream().filter(each -> each.variant.mode() == Mode.MLLIB).toList());
    runs.forEach(
        (entry, run) ->
            Optional.ofNullable(layouts.onAllExecutors(entry.variant, run))
                .ifPresent(wider -> waiting.add(add(wider, entry))));
    while (!waiting.isEmpty()) {
      Entry entry = waiting.remove();
      if (entry.timings.isEmpty()
          && (entry.usual == null || affordsAnother(ranking(), secondsLeft()))) {
        fit(entry, 0, secondsForWarmUp(waiting.size() + 1, secondsLeft()));
      }
    }
    List<Variant> warm =
        ranking().finished().stream().map(each -> entry(each.label()).variant).toList();
    scheduler = new Scheduler(warm, false);
    return warm;
  }

  /** Returns the seconds that whole fits may still take. */
  private double secondsLeft() {
    return budget.trainingSecondsLeft() - reserved;
  }

  /** Returns the run of each mode that has finished. */
  private Map<Entry, TrainingRun> warmUpOnFirstSample() {
    List<Entry> modes =
        entries.values().stream().filter(each -> each.variant.mode() != Mode.MLLIB).toList();
    double work =
        CostModel.passWork(
            problem.objective().model(), problem.data().numStored(), problem.data().numRows());
    restrict(
        budget.isLimited() && fitter.canSample() && !modes.isEmpty()
            ? SampleSizes.first(
                work,
                ModelFamily.of(problem.objective().model()).has(ModelFamily.Trait.CONVEX),
                problem.facts().rows())
            : 1);
    Map<Entry, TrainingRun> runs = new LinkedHashMap<>();
    double seconds = 0;
    for (Entry entry : modes) {
      double left = budget.trainingSecondsLeft();
      Timed timed =
          log.isEmpty()
              ? firstWarmUp(entry)
              : fit(entry, 0, secondsForWarmUp(modes.size() - modes.indexOf(entry), left));
      if (timed != null) {
        runs.put(entry, timed.run);
        seconds += timed.seconds();
      }
    }
    sizes.record(share, seconds);
    return runs;
  }

  /**
   * A sample that cannot be fitted, for example for lack of a class, is replaced by a larger one.
   */
  private @Nullable Timed firstWarmUp(Entry entry) {
    Timed timed = attempt(entry, 0, budget.trainingSecondsLeft(), share < 1);
    if (timed == null
        && share < 1
        && budget.trainingSecondsLeft() > 0
        && !log.hasFailed(entry.variant)) {
      restrict(SampleSizes.after(share));
      return firstWarmUp(entry);
    }
    return record(entry, 0, timed, budget.totalSeconds());
  }

  /** A mode that was stopped on this sample would not finish a larger one. */
  private @Nullable Double nextShare() {
    boolean isComplete =
        entries.values().stream()
            .allMatch(each -> each.variant.mode() == Mode.MLLIB || log.indexOf(each.variant) >= 0);
    return isComplete && !log.isEmpty() ? sizes.next(secondsLeft()) : null;
  }

  /** Warms up on a larger sample, which replaces the current one only if every mode finishes. */
  private boolean grow(double larger, Map<Entry, TrainingRun> runs) {
    double before = share;
    Map<String, Double> seconds = new LinkedHashMap<>();
    runs.keySet()
        .forEach(entry -> seconds.put(entry.variant.label(), entry.timings.get(0).seconds()));
    WholeFits.Sample sample = new WholeFits.Sample(warmUpShare, seconds);
    restrict(larger);
    Map<Entry, Timed> results = new LinkedHashMap<>();
    for (Entry entry : runs.keySet()) {
      Timed timed = attempt(entry, 0, secondsLeft() - sizes.secondsOfRound(), true);
      if (timed == null) {
        restrict(before);
        return false;
      }
      results.put(entry, timed);
    }
    smaller.add(sample);
    results.forEach(
        (entry, timed) -> runs.put(entry, Objects.requireNonNull(record(entry, 0, timed, 0)).run));
    sizes.record(share, results.values().stream().mapToDouble(Timed::seconds).sum());
    return true;
  }

  private void restrict(double sample) {
    // Loading has already held out the test ratings of the command line.
    boolean splits =
        problem.log() == null
            && (1 - WARM_UP_ROWS) * sample * (double) problem.facts().rows()
                >= Math.max(MIN_PART, experiment.workers())
            && !hasTestSet;
    share = sample;
    warmUpShare = splits ? WARM_UP_ROWS * sample : sample;
    fitter.restrict(sample, splits ? WARM_UP_ROWS : 1);
    trials
        .runner
        .progress()
        .announce(
            "whole fits: warm-up"
                + (sample < 1 ? " on " + Choice.number(100 * sample) + "% of the rows" : ""));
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

  /** Leaves time for a warm fit of the leader, and does not cut a rival short of its time. */
  private double secondsForWarmUp(int numWaiting, double left) {
    if (Double.isInfinite(left) || log.isEmpty()) {
      return left;
    }
    double leader = ranking().advised().seconds();
    return Math.min(
        Math.max(MIN_PATIENCE_SECONDS, PATIENCE * leader),
        Math.max(leader, (left - leader) / numWaiting));
  }

  @Override
  public @Nullable Round next() {
    if (log.isEmpty()) {
      return null;
    }
    budget.overrun(numRounds == 0 ? maxOverrun : 0);
    Map<Variant, Need> needs = new LinkedHashMap<>();
    needs(ranking(), numRounds++)
        .forEach(
            (candidate, need) -> {
              needs.put(entry(candidate.label()).variant, need);
              scheduler.expect(entry(candidate.label()).variant, cost(candidate));
            });
    return needs.isEmpty()
        ? null
        : scheduler.next(needs, secondsLeft(), budget.trainingSecondsLeft() - secondsForRace);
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
      fit(entry(variant.label()), round.repetition() + 1, secondsLeft() + reserved / 2);
    }
  }

  /** Times and records one fit; round 0 is the warm-up. Returns null unless it has finished. */
  private @Nullable Timed fit(Entry entry, int round, double maxSeconds) {
    double allowed = Math.min(maxSeconds, budget.trainingSecondsLeft());
    return allowed <= 0
        ? null
        : record(entry, round, attempt(entry, round, allowed, false), allowed);
  }

  private int repetition(int round) {
    return experiment.isAdaptive() ? 0 : Math.max(0, round - 1);
  }

  /**
   * Returns null unless the fit has finished.
   *
   * @param mayRefuse whether invalid input ends only this fit, and not the mode
   */
  private @Nullable Timed attempt(Entry entry, int round, double seconds, boolean mayRefuse) {
    String title = entry.variant.label() + (round == 0 ? ", warm-up" : ", whole fit " + round);
    return trials.attempt(
        entry.variant,
        title,
        round > 0,
        seconds,
        step -> {
          try {
            return timed(entry, round, repetition(round), step);
          } catch (IllegalArgumentException e) {
            if (mayRefuse) {
              return null;
            }
            throw e;
          }
        });
  }

  /** Logs a fit, or with null one that was stopped after the allowed seconds or has failed. */
  private @Nullable Timed record(Entry entry, int round, @Nullable Timed timed, double allowed) {
    Variant variant = entry.variant;
    long seed = experiment.seed() + repetition(round);
    double used = round == 0 ? warmUpShare : share;
    entry.timings.removeIf(each -> each.round() == round);
    if (timed != null) {
      entry.timings.add(new Timing(round, seed, used, true, timed.seconds(), timed.stages));
      RunLog.Entry logged =
          log.add(variant, timed.result.trained().with(timed.run), null, timed.result.recipe());
      if (repetition(round) == 0) {
        log.keep(logged, entry.usual == null);
        entry.layout = layouts.describe(timed.run);
        entry.numTrainers = timed.run.workers().size();
      }
      entry.quality = round == 0 ? timed.quality : entry.quality;
    } else if (!budget.isStopped()) {
      entry.timings.add(new Timing(round, seed, used, false, allowed, Map.of()));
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
    return timed;
  }

  /** A warm-up is also scored, off the clock. */
  private Timed timed(Entry entry, int round, int repetition, Progress.Step progress) {
    fitter.prepare();
    Timed timed = clocked(entry, round, repetition, progress);
    return round > 0
        ? timed
        : new Timed(timed.result, timed.run, timed.stages, timed.result.quality().get());
  }

  private Timed clocked(Entry entry, int round, int repetition, Progress.Step progress) {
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
          result, network == null ? run : run.withCounters(network.counters()), stages, null);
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
    if (share == 1 && problem.notes().sample() == null && problem.refit() != null) {
      budget.reserve(sizes.secondsOfRound());
    }
    budget.overrun(0);
    raceShare = sizes.within(budget.trainingSecondsLeft() / ROUNDS_PER_RACE);
    budget.overrun(
        budget.trainingSecondsLeft() < ROUNDS_PER_RACE * sizes.measured(raceShare)
            ? maxOverrun
            : 0);
    log.describe(ranking());
    if (experiment.budget() != null && !ranking().open().isEmpty()) {
      trials.cutShort();
    }
    return raced();
  }

  /** Returns the problem of the runs that follow {@link #finish}; the caller closes it. */
  LoadedProblem ofRace() {
    fitter.restrict(Objects.requireNonNull(raceShare), 1);
    return raceShare < 1 ? fitter.sampled() : problem.with(() -> {}, null);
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
    return new WholeFits(
        candidates, problem.notes().sampleShare(), share, List.copyOf(smaller), raceShare);
  }
}
