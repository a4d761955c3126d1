package dev.triptych.experiment;

import dev.triptych.core.model.Model;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Replicas;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.report.FitQuality;
import dev.triptych.report.RunsFile;
import dev.triptych.report.WholeFits;
import dev.triptych.spark.cluster.LinkProbe;
import dev.triptych.spark.read.InputNotes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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

  private final Experiment experiment;
  private final LoadedProblem problem;
  private final Resources resources;
  private final Mode givenMode;
  private final List<Entry> entries = new ArrayList<>();

  /** Lists each variant with its default plan, the given mode first; may run Spark jobs. */
  FitLog(Experiment experiment, LoadedProblem problem, Resources resources, Mode givenMode) {
    this.experiment = experiment;
    this.problem = problem;
    this.resources = resources;
    this.givenMode = givenMode;
    Variant.all(experiment).stream()
        .filter(each -> !each.slowed())
        .sorted(Comparator.comparing(each -> each.mode() != givenMode))
        .forEach(
            each -> entries.add(new Entry(new Fitter.Setup(each, replicasOfAllRows(each), false))));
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
    entry.kept = timing.seed() == experiment.seed() ? trained : entry.kept;
  }

  List<RunsFile.Run> runs() {
    return entries.stream().flatMap(each -> each.bySeed.values().stream()).toList();
  }

  /** Forgets the fits on all executors that did not run and could not change the advice. */
  void dropHopeless() {
    WholeFits ranking = ranking();
    List<Entry> all = List.copyOf(entries);
    double numExecutors = resources.numExecutors();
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
          experiment.seed(), (seed, run) -> log.withTestMetrics(entry.setup.variant(), run, kept));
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

  WholeFits ranking() {
    List<WholeFits.Candidate> candidates = new ArrayList<>();
    int position = 0;
    for (Entry entry : entries) {
      candidates.add(
          new WholeFits.Candidate(
              entry.setup.label(),
              candidates.isEmpty() && entry.setup.variant().mode() == givenMode,
              entry.kept == null ? null : (Integer) position,
              entry.kept == null ? "" : layoutOf(entry.kept.run()),
              entry.quality,
              List.copyOf(entry.timings)));
      position += entry.bySeed.size();
    }
    return new WholeFits(candidates, problem.notes().sampleShare());
  }

  /** Adds the same variant with a replica on every executor, if its run left some idle. */
  Optional<Entry> addOnAllExecutors(Fitter.Setup setup, TrainingRun run) {
    int count = resources.numExecutors();
    if (!run.hasReplicas()
        || run.workers().size() >= count
        || count > problem.data().numRows() / 2
        || setup.setsReplicas()
        || experiment.numReplicas() != null) {
      return Optional.empty();
    }
    Entry more =
        new Entry(new Fitter.Setup(setup.variant(), new Choice<>(count, Choice.SET), true));
    entries.add(more);
    return Optional.of(more);
  }

  /** Returns null unless the loaded rows are a sample, and all rows would get replicas. */
  private @Nullable Choice<Integer> replicasOfAllRows(Variant variant) {
    Double share = problem.notes().sampleShare();
    if (share == null || experiment.numReplicas() != null || problem.ratings() != null) {
      return null;
    }
    Experiment training = experiment.training(variant, null);
    Request request = new Requests(training, problem.training().generalization()).ofLayout(null);
    Model model = problem.objective().model();
    DataSummary summary = problem.input().summarized().summary();
    Replicas replicas = Replicas.ofWhole(request, model, summary, share, resources);
    if (replicas != null && replicas.dependOnNetwork()) {
      Resources measured = LinkProbe.measured(problem.data().blocks().context(), resources);
      replicas = Replicas.ofWhole(request, model, summary, share, measured);
    }
    return replicas == null ? null : new Choice<>(replicas.count().value(), "as for all rows");
  }

  /** Returns text such as {@code 2 replicas of 4 cores, on 2 of 4 executors}. */
  private String layoutOf(TrainingRun run) {
    int count = run.workers().size();
    if (!run.hasReplicas()) {
      return count == 0 ? "" : InputNotes.count(count, "worker");
    }
    int cores = Integer.parseInt(run.settings().get(LocalSteps.CORES));
    int numExecutors = resources.numExecutors();
    return InputNotes.count(count, "replica")
        + (cores == 1 ? "" : " of " + cores + " cores")
        + (numExecutors == 1
            ? ""
            : " on %d of %d executors".formatted(Math.min(count, numExecutors), numExecutors));
  }
}
