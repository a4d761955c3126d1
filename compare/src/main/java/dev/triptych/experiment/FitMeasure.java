package dev.triptych.experiment;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.ExecutorSpeeds;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.experiment.Fitter.Setup;
import dev.triptych.experiment.Scheduler.Need;
import dev.triptych.experiment.Scheduler.Round;
import dev.triptych.report.WholeFits;
import dev.triptych.report.WholeFits.Candidate;
import dev.triptych.report.WholeFits.Timing;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Times whole fits, from the call to the model. Each candidate warms up on most rows of a sample,
 * and is scored on the rest. The sample grows while there is time. Timed fits then have all of its
 * rows and the user's seed, as the user's next fit does.
 */
final class FitMeasure implements Trials.Measure {
  private static final double WARM_UP_ROWS = 0.8;

  /** Fewer rows say nothing about a model's quality or time. */
  private static final int MIN_PART = 20;

  /** How many times as long as the advised candidate a warm-up may take. */
  private static final double PATIENCE = 10;

  private static final double MIN_PATIENCE_SECONDS = 30;

  /** The least time of a warm fit, relative to its warm-up. */
  private static final double WARM_SHARE = 0.5;

  /** Noise and JIT compilation can reverse a smaller ratio of two times. */
  private static final double CONTENDING_RATIO = 1.3;

  private static final double SETTLED_SPEEDUP = 1.1;

  /** Of the remaining time, for finding out whether a mode has room for all rows. */
  private static final double CHECK_SHARE = 0.25;

  private static final Logger LOG = LoggerFactory.getLogger(FitMeasure.class);

  /** What is known of one candidate. */
  private static final class Entry {
    final Setup setup;
    final Variant variant;

    /** The default fit of its mode, if this is the one on all executors. */
    final @Nullable Entry usual;

    final List<Timing> timings = new ArrayList<>();
    @Nullable FitQuality quality;
    String layout = "";
    @Nullable Decision slowHost;
    int numTrainers;

    Entry(Setup setup, @Nullable Entry usual) {
      this.setup = setup;
      this.variant = setup.variant();
      this.usual = usual;
    }
  }

  private final Trials trials;
  private final TimeBudget budget;
  private final Experiment experiment;
  private final LoadedProblem problem;
  private final RunLog log;
  private final Fitter fitter;
  private final FitLayouts layouts;
  private final FitBudget time;
  private final boolean hasTestSet;

  // By label.
  private final Map<String, Entry> entries = new LinkedHashMap<>();
  private Scheduler scheduler = new Scheduler(List.of(), false);
  private final SampleSizes sizes = new SampleSizes();
  private final List<WholeFits.Sample> smaller = new ArrayList<>();
  private double share = 1;
  private double warmUpShare = 1;
  private @Nullable Double raceShare;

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
    this.time = new FitBudget(budget, !raced().isEmpty());
  }

  private Entry add(Setup setup, @Nullable Entry usual) {
    return entries.computeIfAbsent(setup.variant().label(), label -> new Entry(setup, usual));
  }

  @Override
  public List<Variant> warmUp() {
    time.allowOverrun(true);
    Map<Entry, TrainingRun> runs = warmUpOnFirstSample();
    time.allowOverrun(false);
    time.expectRound(sizes.measured(share));
    if (share < 1 || problem.notes().sample() != null) {
      runs.keySet().removeIf(this::lacksRoom);
    }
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
          && (entry.usual == null || affordsAnother(ranking(), time.secondsLeft()))) {
        fit(entry, 0, secondsForWarmUp(waiting.size() + 1, time.secondsLeft()));
      }
    }
    List<Variant> warm =
        ranking().finished().stream().map(each -> entry(each.label()).variant).toList();
    scheduler = new Scheduler(warm, false);
    return warm;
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
    announce();
    Map<Entry, TrainingRun> runs = new LinkedHashMap<>();
    double seconds = 0;
    for (Entry entry : modes) {
      double left = budget.trainingSecondsLeft();
      TimedFit timed =
          log.isEmpty()
              ? firstWarmUp(entry)
              : fit(entry, 0, secondsForWarmUp(modes.size() - modes.indexOf(entry), left));
      if (timed != null) {
        runs.put(entry, timed.run());
        seconds += timed.seconds();
      }
    }
    sizes.record(share, seconds);
    return runs;
  }

  /**
   * A sample that cannot be fitted, for example for lack of a class, is replaced by a larger one.
   */
  private @Nullable TimedFit firstWarmUp(Entry entry) {
    TimedFit timed = attempt(entry, 0, budget.trainingSecondsLeft(), share < 1);
    if (timed == null
        && share < 1
        && budget.trainingSecondsLeft() > 0
        && !log.hasFailed(entry.variant)) {
      double first = share;
      restrict(SampleSizes.after(share));
      timed = firstWarmUp(entry);
      if (log.hasFailed(entry.variant)) {
        restrict(first); // The sample was not the cause.
      }
      return timed;
    }
    return record(entry, 0, timed, budget.totalSeconds());
  }

  /** A mode that was stopped on this sample would not finish a larger one. */
  private @Nullable Double nextShare() {
    boolean isComplete =
        entries.values().stream()
            .allMatch(each -> each.variant.mode() == Mode.MLLIB || log.indexOf(each.variant) >= 0);
    return isComplete && !log.isEmpty() ? sizes.next(time.secondsLeft()) : null;
  }

  /** Warms up on a larger sample, which replaces the current one unless a mode runs out of time. */
  private boolean grow(double larger, Map<Entry, TrainingRun> runs) {
    double before = share;
    Map<String, Double> seconds = new LinkedHashMap<>();
    runs.keySet()
        .forEach(entry -> seconds.put(entry.variant.label(), entry.timings.get(0).seconds()));
    WholeFits.Sample sample = new WholeFits.Sample(warmUpShare, seconds);
    restrict(larger);
    announce();
    Map<Entry, TimedFit> results = new LinkedHashMap<>();
    for (Entry entry : List.copyOf(runs.keySet())) {
      TimedFit timed = attempt(entry, 0, time.secondsLeft() - sizes.secondsOfRound(), false);
      if (timed != null) {
        results.put(entry, timed);
      } else if (log.hasFailed(entry.variant)) {
        forget(entry); // It would fail on all rows too.
        runs.remove(entry);
      } else {
        restrict(before);
        return false;
      }
    }
    smaller.add(sample);
    results.forEach(
        (entry, timed) ->
            runs.put(entry, Objects.requireNonNull(record(entry, 0, timed, 0)).run()));
    sizes.record(share, results.values().stream().mapToDouble(TimedFit::seconds).sum());
    return true;
  }

  /** Forgets a mode that could fit only the sample, and returns true then. */
  private boolean lacksRoom(Entry entry) {
    Runnable check = fitter.roomCheck(entry.setup, problem);
    if (check != null && !trials.check(entry.variant, CHECK_SHARE * time.secondsLeft(), check)) {
      LOG.warn(
          "the budget was too short to count the IDs of all rows; explain tells whether {} has room for them",
          entry.variant.label());
    }
    boolean isRefused = log.hasFailed(entry.variant);
    if (isRefused) {
      forget(entry);
    }
    return isRefused;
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
  }

  private void announce() {
    String rows = share < 1 ? " on " + Choice.number(100 * share) + "% of the rows" : "";
    trials.runner.progress().announce("whole fits: warm-up" + rows);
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
    time.allowOverrun(numRounds == 0);
    Map<Variant, Need> needs = new LinkedHashMap<>();
    needs(ranking(), numRounds++)
        .forEach(
            (candidate, need) -> {
              needs.put(entry(candidate.label()).variant, need);
              scheduler.expect(entry(candidate.label()).variant, cost(candidate));
            });
    return needs.isEmpty() ? null : scheduler.next(needs, time.secondsLeft(), time.spareSeconds());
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
      fit(entry(variant.label()), round.repetition() + 1, time.secondsOfFit());
    }
  }

  /** Times and records one fit; round 0 is the warm-up. Returns null unless it has finished. */
  private @Nullable TimedFit fit(Entry entry, int round, double maxSeconds) {
    double allowed = Math.min(maxSeconds, budget.trainingSecondsLeft());
    return allowed <= 0
        ? null
        : record(entry, round, attempt(entry, round, allowed, false), allowed);
  }

  private void forget(Entry failed) {
    entries.remove(failed.variant.label());
    log.remove(failed.variant);
  }

  private int repetition(int round) {
    return experiment.isAdaptive() ? 0 : Math.max(0, round - 1);
  }

  /**
   * Returns null unless the fit has finished.
   *
   * @param mayRefuse whether invalid input ends only this fit, and not the mode
   */
  private @Nullable TimedFit attempt(Entry entry, int round, double seconds, boolean mayRefuse) {
    String title = entry.variant.label() + (round == 0 ? ", warm-up" : ", whole fit " + round);
    return trials.attempt(
        entry.variant,
        title,
        round > 0,
        seconds,
        step -> {
          try {
            int repetition = repetition(round);
            ResultSink sink =
                repetition == 0 && entry.usual == null ? trials.sink : ResultSink.NONE;
            return TimedFit.of(
                trials.runner.spark().sparkContext(),
                fitter,
                entry.setup,
                repetition,
                round == 0,
                sink,
                step);
          } catch (IllegalArgumentException e) {
            if (mayRefuse) {
              return null;
            }
            throw e;
          }
        });
  }

  /** Logs a fit, or with null one that was stopped after the allowed seconds or has failed. */
  private @Nullable TimedFit record(
      Entry entry, int round, @Nullable TimedFit timed, double allowed) {
    Variant variant = entry.variant;
    long seed = experiment.seed() + repetition(round);
    double used = round == 0 ? warmUpShare : share;
    entry.timings.removeIf(each -> each.round() == round);
    if (timed != null) {
      entry.timings.add(new Timing(round, seed, used, true, timed.seconds(), timed.stages()));
      RunLog.Entry logged =
          log.add(
              variant, timed.result().trained().with(timed.run()), null, timed.result().recipe());
      if (repetition(round) == 0) {
        log.keep(logged, entry.usual == null);
        entry.layout = layouts.describe(timed.run());
        entry.slowHost = ExecutorSpeeds.spared(timed.run().plan().decisions());
        entry.numTrainers = timed.run().workers().size();
      }
      entry.quality = round == 0 ? timed.quality() : entry.quality;
    } else if (!budget.isStopped()) {
      entry.timings.add(new Timing(round, seed, used, false, allowed, Map.of()));
    }
    if (log.hasFailed(variant)) {
      forget(entry);
    }
    if (!log.isEmpty()) {
      log.describe(ranking());
      log.expect(raced());
      log.publish();
    }
    return timed;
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
    boolean hasAllRows = share == 1 && problem.notes().sample() == null;
    if (hasAllRows && problem.refit() != null) {
      budget.reserve(sizes.secondsOfRound());
    }
    raceShare = time.beginRace(sizes);
    log.describe(ranking());
    if (experiment.budget() != null && !ranking().isDecided(!hasAllRows)) {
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
              entry.slowHost == null ? null : entry.slowHost.value(),
              entry.quality,
              List.copyOf(entry.timings)));
    }
    return new WholeFits(
        candidates, problem.notes().sampleShare(), share, List.copyOf(smaller), raceShare);
  }
}
