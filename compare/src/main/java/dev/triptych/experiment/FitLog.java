package dev.triptych.experiment;

import dev.triptych.report.FitQuality;
import dev.triptych.report.FitRanking;
import dev.triptych.report.RunsFile;
import dev.triptych.report.WholeFits;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The candidates of whole fits, with their times and qualities so far. Not thread-safe. */
final class FitLog {
  /** What is known of one candidate. */
  static final class Entry {
    final Fitter.Setup setup;
    private final List<WholeFits.Timing> timings = new ArrayList<>();
    private final Map<Long, RunsFile.Run> bySeed = new LinkedHashMap<>();
    private @Nullable FitQuality quality;
    private @Nullable Trained kept;

    private Entry(Fitter.Setup setup) {
      this.setup = setup;
    }

    void scored(@Nullable FitQuality found) {
      quality = found;
    }
  }

  private final long firstSeed;
  private final FitSetups setups;
  private final Mode givenMode;
  private final List<Entry> entries = new ArrayList<>();

  FitLog(FitSetups setups, Mode givenMode) {
    this.firstSeed = setups.experiment().run().seed;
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

  /** Records the time of a fit, in place of an earlier attempt at its round. */
  void record(Entry entry, WholeFits.Timing timing) {
    entry.timings.removeIf(each -> each.round() == timing.round());
    entry.timings.add(timing);
  }

  /** Records a finished fit, in place of the one with its seed. */
  void record(Entry entry, WholeFits.Timing timing, Trained trained, RunsFile.Run run) {
    record(entry, timing);
    entry.bySeed.put(timing.seed(), run);
    entry.kept = timing.seed() == firstSeed ? trained : entry.kept;
  }

  List<RunsFile.Run> runs() {
    return entries.stream().flatMap(each -> each.bySeed.values().stream()).toList();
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
  void addTestMetrics(Entry entry, RunLog log) {
    Trained kept = entry.kept;
    if (kept != null) {
      entry.bySeed.computeIfPresent(
          firstSeed, (seed, run) -> log.withTestMetrics(entry.setup.variant(), run, kept));
    }
  }

  /** Hands over the model of each variant's default plan. */
  void saveModels(ResultSink sink) {
    for (WholeFits.Candidate candidate : ranking().candidates()) {
      Entry entry = entry(candidate.label());
      if (entry.kept != null && !entry.setup.setsReplicas()) {
        entry.kept.handOver(sink, candidate.label(), Objects.requireNonNull(candidate.run()));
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
}
