package dev.triptych.experiment;

import dev.triptych.core.model.Model;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Costs;
import dev.triptych.experiment.ResultSink.Trained;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import dev.triptych.ml.training.GossipRunner;
import dev.triptych.report.GraphPicture;
import dev.triptych.report.Runs;
import dev.triptych.report.RunsFile;
import dev.triptych.report.RunsFile.Protocol;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.report.RunsFile.Slowdown;
import dev.triptych.report.WholeFits;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.files.UrlPasswords;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The finished runs, models and failures of an experiment, in the form of {@code runs.json}. Not
 * thread-safe.
 */
final class RunLog {
  private static final Logger LOG = LoggerFactory.getLogger(RunLog.class);

  /** One finished run. */
  final class Entry {
    final Variant variant;
    private Run run;
    private @Nullable Trained trained;
    private boolean isKept;
    private boolean isSaved;

    private Entry(
        Variant variant, Trained trained, @Nullable Slowdown slowdown, @Nullable Recipe recipe) {
      this.variant = variant;
      this.trained = trained;
      this.run = convert(trained.run(), null, slowdown, recipe);
    }

    /** Adds all test metrics, where the trace has only one; Spark jobs. */
    void addTestMetrics() {
      if (trained != null) {
        run = convert(trained.run(), trained.model(), run.slowdown(), run.recipe());
      }
    }

    private Run convert(
        TrainingRun result,
        @Nullable Model tested,
        @Nullable Slowdown slowdown,
        @Nullable Recipe recipe) {
      RunsFile.Graph graph = null;
      if (variant.mode() == Mode.GOSSIP && !result.trace().isEmpty()) {
        // What the user has left open, the plan may have chosen.
        Settings used =
            variant
                .settings(experiment)
                .withDefault(Keys.GOSSIP_ALGORITHM, result.settings().get("gossip-algorithm"))
                .withDefault(Keys.TOPOLOGY, result.settings().get("topology"));
        graph = GraphPicture.of(GossipRunner.graph(used, result.workers().size()).mixing());
      }
      Map<String, Double> metrics = TestMetrics.of(problem, result, tested);
      return Runs.of(result, experiment.target().objective(), metrics, graph, slowdown, recipe);
    }
  }

  private final Experiment experiment;
  private final LoadedProblem problem;
  private final ResultSink sink;

  private final List<Entry> entries = new ArrayList<>();
  private List<Variant> expected = List.of();
  private @Nullable WholeFits fits;
  private RunsFile.Problem facts;
  private boolean isOptimumApproximate;
  private @Nullable String likeForLike;

  // Why modes are not run, or not run again, by label.
  private final Map<String, String> failures = new LinkedHashMap<>();
  private final Set<String> reported = new HashSet<>();
  private @Nullable Exception firstFailure;

  RunLog(Experiment experiment, LoadedProblem problem, ResultSink sink) {
    this.experiment = experiment;
    this.problem = problem;
    this.sink = sink;
    this.facts = problem.problem();
    if (experiment.estimator() != null && !experiment.timesWholeFits()) {
      failures.putAll(experiment.estimator().refusals());
    }
  }

  /** Names the variants whose steps are to be timed; those without a run count as unfinished. */
  void expect(List<Variant> variants) {
    expected = variants;
  }

  /** Records what the times of those variants refer to. */
  void describe(RunsFile.Problem known, @Nullable Goal goal, @Nullable String sameOptimizer) {
    facts = goal == null ? known : known.withOptimum(goal.optimum());
    isOptimumApproximate = goal != null && goal.isApproximate();
    likeForLike = sameOptimizer;
  }

  /** Records the times of the whole fits so far. */
  void describe(WholeFits known) {
    fits = known;
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  /** Returns the position of a variant's first run, or -1. */
  int indexOf(Variant variant) {
    return ListUtils.indexOf(entries, each -> each.variant.equals(variant));
  }

  Variant variantAt(int position) {
    return entries.get(position).variant;
  }

  /** Records a run, in place of the variant's earlier one with the same seed. */
  Entry add(
      Variant variant, Trained trained, @Nullable Slowdown slowdown, @Nullable Recipe recipe) {
    // Only the latest run can still be tested or kept, and weights can be large.
    entries.stream().filter(each -> !each.isKept).forEach(each -> each.trained = null);
    Entry entry = new Entry(variant, trained, slowdown, recipe);
    int earlier =
        ListUtils.indexOf(
            entries, each -> each.variant.equals(variant) && each.run.seed() == entry.run.seed());
    if (earlier < 0) {
      entries.add(entry);
    } else {
      entries.set(earlier, entry);
    }
    return entry;
  }

  /**
   * Makes the latest run's model that of its mode. The run becomes the first of its variant, where
   * readers look for the model's figures.
   *
   * @param isSaved false if the model is only tested
   */
  void keep(Entry entry, boolean isSaved) {
    for (Entry other : entries) {
      other.isKept &= !other.variant.label().equals(entry.variant.label());
    }
    entry.isKept = true;
    entry.isSaved = isSaved;
    Collections.swap(entries, indexOf(entry.variant), entries.indexOf(entry));
  }

  /** Sends the models that were kept since the last call to the sink, and returns their runs. */
  List<Entry> handOver() {
    List<Entry> kept = entries.stream().filter(each -> each.isKept).toList();
    for (Entry entry : kept) {
      entry.isKept = false;
      if (entry.isSaved) {
        sink.keep(
            entry.variant.label(), entries.indexOf(entry), Objects.requireNonNull(entry.trained));
      }
    }
    return kept;
  }

  /** Forgets the runs and the model of a variant. */
  void remove(Variant variant) {
    entries.removeIf(each -> each.variant.equals(variant));
  }

  boolean hasFailed(Variant variant) {
    return failures.containsKey(variant.label());
  }

  /** Records a failure, or throws it if the sink does not tolerate it. */
  void fail(Variant variant, Exception failure) {
    failures.put(variant.label(), sink.tolerate(failure));
    firstFailure = firstFailure == null ? failure : firstFailure;
  }

  /** Warns of the new failures, because the other variants may take minutes. */
  void reportFailures() {
    failures.forEach(
        (label, reason) -> {
          if (reported.add(label)) {
            LOG.warn("continuing without {}: {}", label, reason);
          }
        });
  }

  /** Throws the first failure if there is no run. */
  void throwIfOnlyFailed() {
    if (firstFailure != null && entries.isEmpty()) {
      ExceptionUtils.<RuntimeException>rethrow(firstFailure);
    }
  }

  /** Sends the runs so far to the sink. */
  void publish() {
    sink.update(file(Protocol.INTERRUPTED));
  }

  /** Returns all runs, of which there must be one. */
  RunsFile file(String ending) {
    Stream<String> withoutFit =
        fits == null
            ? Stream.empty()
            : fits.candidates().stream()
                .filter(each -> each.run() == null)
                .map(WholeFits.Candidate::label);
    Set<String> unfinished = new LinkedHashSet<>(withoutFit.toList());
    expected.stream()
        .filter(each -> !hasFailed(each))
        .forEach(each -> unfinished.add(each.label()));
    entries.forEach(each -> unfinished.remove(each.variant.label()));
    Duration budget = experiment.budget();
    Protocol protocol =
        new Protocol(
            ending,
            budget == null ? null : (Double) ((double) budget.toMillis() / 1e3),
            problem.notes().sample(),
            isOptimumApproximate,
            List.copyOf(unfinished),
            likeForLike,
            new LinkedHashMap<>(failures));
    return new RunsFile(
        RunsFile.SCHEMA,
        experiment.estimator() == null ? experiment.arguments().command() : null,
        environment(),
        facts,
        problem.facts(),
        experiment.compares() ? protocol : null,
        entries.stream().map(each -> each.run).toList(),
        fits);
  }

  private RunsFile.Environment environment() {
    Costs costs = experiment.simulated();
    if (costs != null) {
      Costs.Network network = costs.network();
      return RunsFile.Environment.simulated(
          experiment.workers(),
          experiment.simulatesWorkers() ? network.workersPerHost() : 1,
          network.bandwidth() * Byte.SIZE,
          network.latency());
    }
    SparkContext spark = problem.data().blocks().context();
    int slots = Math.max(1, TaskSlots.now(spark));
    Resources resources = TaskSlots.resources(spark, slots);
    return new RunsFile.Environment(
        UrlPasswords.hidden(spark.master()),
        slots,
        resources.numExecutors(),
        resources.executorHeapBytes());
  }
}
