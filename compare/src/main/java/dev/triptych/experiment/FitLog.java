package dev.triptych.experiment;

import dev.triptych.core.model.Model;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.report.FitQuality;
import dev.triptych.report.FitRanking;
import dev.triptych.report.Protocol;
import dev.triptych.report.Question;
import dev.triptych.report.Runs;
import dev.triptych.report.RunsFile;
import dev.triptych.report.WholeFits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The whole fits of a comparison so far, in the form of {@code runs.json}. Not thread-safe. */
final class FitLog {
  /** What is known of one candidate. */
  static final class Entry {
    final Fitter.Setup setup;
    private final List<WholeFits.Timing> timings = new ArrayList<>();
    private final Map<Long, RunsFile.Run> bySeed = new LinkedHashMap<>();
    private @Nullable FitQuality quality;
    private Fitter.@Nullable Result kept;

    private Entry(Fitter.Setup setup) {
      this.setup = setup;
    }

    void scored(@Nullable FitQuality found) {
      quality = found;
    }
  }

  private final Experiment experiment;
  private final LoadedProblem problem;
  private final FitSetups setups;
  private final Mode givenMode;
  private final List<Entry> entries = new ArrayList<>();

  FitLog(FitSetups setups, Mode givenMode) {
    this.experiment = setups.experiment();
    this.problem = setups.problem();
    this.setups = setups;
    this.givenMode = givenMode;
  }

  void add(Fitter.Setup setup) {
    entries.add(new Entry(setup));
  }

  /** Returns the live list. */
  List<Entry> entries() {
    return entries;
  }

  Entry entry(String label) {
    return entries.stream()
        .filter(each -> each.setup.label().equals(label))
        .findFirst()
        .orElseThrow();
  }

  boolean isEmpty() {
    return entries.stream().allMatch(each -> each.kept == null);
  }

  /** Records a fit. It replaces an earlier attempt at its round, and the run with its seed. */
  void record(Entry entry, WholeFits.Timing timing, Fitter.@Nullable Result result) {
    entry.timings.removeIf(each -> each.round() == timing.round());
    entry.timings.add(timing);
    if (result != null) {
      entry.bySeed.put(timing.seed(), run(entry, result, null));
      entry.kept = timing.seed() == experiment.run().seed ? result : entry.kept;
    }
  }

  /** Forgets the fits on all executors that did not run and could not change the advice. */
  void dropHopeless() {
    FitRanking ranking = ranking();
    List<Entry> all = List.copyOf(entries);
    double numExecutors = setups.resources().numExecutors();
    for (int k = 0; k < all.size(); k++) {
      Entry base = all.get(k);
      if (base.kept != null
          && !FitRounds.couldLead(
              ranking,
              ranking.candidates().get(k),
              numExecutors / base.kept.run().workers().size())) {
        entries.removeIf(
            each -> each.timings.isEmpty() && each.setup.variant().equals(base.setup.variant()));
      }
    }
  }

  /** Adds all test metrics to the run of a candidate's model; Spark jobs. */
  void addTestMetrics(Entry entry) {
    if (entry.kept != null) {
      entry.bySeed.put(experiment.run().seed, run(entry, entry.kept, entry.kept.model()));
    }
  }

  private RunsFile.Run run(Entry entry, Fitter.Result result, @Nullable Model tested) {
    TrainingRun run =
        result
            .run()
            .withSetting(Question.SETTING, Question.BEST_EFFORT.optionName())
            .withSetting(WholeFits.CANDIDATE, entry.setup.label());
    return Runs.of(
        run,
        null,
        TestMetrics.of(problem, run, tested),
        run.trace().isEmpty()
            ? null
            : RunLog.graph(experiment, entry.setup.variant(), run, run.workers().size()),
        null,
        result.recipe());
  }

  /** Hands over the model of each variant's default plan. */
  void saveModels(ResultSink sink) {
    for (WholeFits.Candidate candidate : ranking().candidates()) {
      Entry entry = entry(candidate.label());
      Fitter.Result kept = entry.kept;
      if (kept != null && kept.model() != null && !entry.setup.setsReplicas()) {
        sink.keep(
            candidate.label(),
            Objects.requireNonNull(candidate.run()),
            kept.model(),
            kept.run().weights());
        if (kept.sparse() != null) {
          sink.keepSparse(candidate.label(), kept.sparse());
        }
      }
    }
  }

  FitRanking ranking() {
    List<WholeFits.Candidate> candidates = new ArrayList<>();
    int position = 0;
    for (Entry entry : entries) {
      candidates.add(
          new WholeFits.Candidate(
              entry.setup.label(),
              candidates.isEmpty() && entry.setup.variant().mode() == givenMode,
              entry.kept == null ? null : (Integer) position,
              entry.kept == null ? "" : setups.layoutOf(entry.kept.run()),
              entry.quality,
              List.copyOf(entry.timings)));
      position += entry.bySeed.size();
    }
    return new FitRanking(candidates);
  }

  /**
   * Returns the fits, followed by the runs with the same optimizer.
   *
   * @param race null if none of those has finished
   * @param raced their variants
   */
  RunsFile file(
      String ending, Map<String, String> failures, @Nullable RunsFile race, List<Variant> raced) {
    List<RunsFile.Run> runs = new ArrayList<>();
    entries.forEach(each -> runs.addAll(each.bySeed.values()));
    List<String> unfinished =
        new ArrayList<>(
            entries.stream()
                .filter(each -> each.kept == null)
                .map(each -> each.setup.label())
                .toList());
    Map<String, String> failed = new LinkedHashMap<>(failures);
    Protocol ofRace = race == null ? null : race.protocol();
    if (race != null && ofRace != null) {
      runs.addAll(race.runs());
      unfinished.addAll(ofRace.unfinished());
      failed.putAll(ofRace.failures());
    } else {
      raced.stream()
          .map(Variant::label)
          .distinct()
          .filter(label -> !failed.containsKey(label))
          .forEach(unfinished::add);
    }
    Duration budget = experiment.budget();
    return new RunsFile(
        RunsFile.SCHEMA,
        experiment.estimator() == null ? experiment.arguments().command() : null,
        RunLog.environment(experiment, problem),
        race == null ? problem.problem() : race.problem(),
        problem.facts(),
        new Protocol(
            ending,
            budget == null ? null : (Double) ((double) budget.toMillis() / 1e3),
            problem.notes().sample(),
            ofRace != null && ofRace.approximateOptimum(),
            unfinished,
            null,
            failed),
        runs,
        new WholeFits(ranking().candidates(), problem.notes().sampleShare()));
  }
}
