package dev.triptych.experiment;

import dev.triptych.core.model.Model;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Costs;
import dev.triptych.ml.settings.Settings;
import dev.triptych.ml.training.GossipRunner;
import dev.triptych.report.Contest;
import dev.triptych.report.GraphPicture;
import dev.triptych.report.Level;
import dev.triptych.report.Runs;
import dev.triptych.report.RunsFile;
import dev.triptych.report.RunsFile.Protocol;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.report.RunsFile.Slowdown;
import dev.triptych.report.Verdict;
import dev.triptych.report.WholeFits;
import dev.triptych.spark.cluster.TaskSlots;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.commons.collections4.ListUtils;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The finished runs and the failures of an experiment, in the form of {@code runs.json}. Whole fits
 * precede the runs whose training steps are timed. Not thread-safe.
 */
final class RunLog {
  static final String BEFORE_ANY_RUN = "before any run had finished";

  private static final Logger LOG = LoggerFactory.getLogger(RunLog.class);

  private final Experiment experiment;
  private final LoadedProblem problem;
  private final TimeBudget budget;
  private final ResultSink sink;
  private final @Nullable FitLog fits;

  private final List<RunsFile.Run> runs = new ArrayList<>();
  private final List<Variant> variants = new ArrayList<>();
  private List<Variant> planned = List.of();
  private RunsFile.Problem facts;
  private boolean isOptimumApproximate;
  private @Nullable String likeForLike;

  // Why modes are not run, or not run again, by label.
  private final Map<String, String> failures = new LinkedHashMap<>();
  private final Set<String> reported = new HashSet<>();
  private @Nullable Exception firstFailure;

  RunLog(
      Experiment experiment,
      LoadedProblem problem,
      TimeBudget budget,
      ResultSink sink,
      @Nullable FitLog fits) {
    this.experiment = experiment;
    this.problem = problem;
    this.budget = budget;
    this.sink = sink;
    this.fits = fits;
    this.facts = problem.problem();
    if (experiment.estimator() != null && fits == null) {
      failures.putAll(experiment.estimator().refusals());
    }
  }

  /** Names the variants whose steps are to be timed; those without a run count as unfinished. */
  void expect(List<Variant> all) {
    planned = all;
  }

  /** Records what the times of those variants refer to. */
  void describe(RunsFile.Problem known, @Nullable Goal goal, @Nullable String sameOptimizer) {
    facts = goal == null ? known : known.withOptimum(goal.optimum());
    isOptimumApproximate = goal != null && goal.isApproximate();
    likeForLike = sameOptimizer;
  }

  /** Returns true if no training steps have been timed. */
  boolean isEmpty() {
    return runs.isEmpty();
  }

  boolean has(Variant variant) {
    return variants.contains(variant);
  }

  /** Records a run and returns its position. */
  int add(Variant variant, RunsFile.Run run) {
    runs.add(run);
    variants.add(variant);
    return runs.size() - 1;
  }

  /** Makes a run the first of its variant, where readers look for the saved model's figures. */
  int moveToFront(int position) {
    int first = variants.indexOf(variants.get(position));
    Collections.swap(runs, first, position);
    return first;
  }

  /** Adds all test metrics to a recorded run; Spark jobs. */
  void addTestMetrics(int position, Trained trained) {
    runs.set(position, withTestMetrics(variants.get(position), runs.get(position), trained));
  }

  /** Converts a run, with only the test metric of its trace. */
  RunsFile.Run entry(
      Variant variant, TrainingRun run, @Nullable Slowdown slowdown, @Nullable Recipe recipe) {
    return entry(variant, run, null, slowdown, recipe);
  }

  /** Returns an entry with all test metrics of its model; Spark jobs. */
  RunsFile.Run withTestMetrics(Variant variant, RunsFile.Run entry, Trained trained) {
    return entry(variant, trained.run(), trained.model(), entry.slowdown(), entry.recipe());
  }

  private RunsFile.Run entry(
      Variant variant,
      TrainingRun run,
      @Nullable Model tested,
      @Nullable Slowdown slowdown,
      @Nullable Recipe recipe) {
    RunsFile.Graph graph = null;
    if (variant.mode() == Mode.GOSSIP && !run.trace().isEmpty()) {
      Settings asked = variant.settings(experiment);
      Settings used = run.hasReplicas() ? GossipRunner.ofReplicas(asked) : asked;
      graph = GraphPicture.of(GossipRunner.graph(used, run.workers().size()).mixing());
    }
    Map<String, Double> metrics = TestMetrics.of(problem, run, tested);
    return Runs.of(run, experiment.target().objective(), metrics, graph, slowdown, recipe);
  }

  boolean hasFailed(Variant variant) {
    return failures.containsKey(variant.label());
  }

  /** Records a failure, or throws it if the sink does not tolerate it. */
  void fail(String label, Exception failure) {
    failures.put(label, sink.tolerate(failure));
    firstFailure = firstFailure == null ? failure : firstFailure;
  }

  /** Warns of the new failures at once, because the other variants may take minutes. */
  void reportFailures() {
    failures.forEach(
        (label, reason) -> {
          if (reported.add(label)) {
            LOG.warn("continuing without {}: {}", label, reason);
          }
        });
  }

  /** Throws the first failure unless a whole fit has finished, or else blames the budget. */
  RuntimeException noResult() {
    return firstFailure != null && (fits == null || fits.isEmpty())
        ? ExceptionUtils.rethrow(firstFailure)
        : budget.endedEarly(BEFORE_ANY_RUN);
  }

  /** Returns the place of each variant that has run, as the verdict would give it now. */
  Map<Variant, RoundPlanner.Rank> ranks() {
    Map<Variant, RoundPlanner.Rank> ranks = new HashMap<>();
    for (Contest contest : verdict().contests()) {
      for (Contest.Entry entry : contest.entries()) {
        ranks.merge(
            variants.get(entry.runs().get(0)),
            new RoundPlanner.Rank(contest.leastRatio(entry), entry.settled()),
            RoundPlanner.Rank::and);
      }
    }
    return ranks;
  }

  /** Returns how much of its training time each variant needed to reach the level, if it did. */
  Map<Variant, Double> sharesToLevel() {
    Map<Variant, Double> shares = new HashMap<>();
    for (Contest contest : verdict().contests()) {
      for (Contest.Entry entry : contest.entries()) {
        if (entry.seconds() != null) {
          shares.put(
              variants.get(entry.run()), entry.seconds() / runs.get(entry.run()).trainSeconds());
        }
      }
    }
    return shares;
  }

  /** Returns the held-out loss that the runs so far make the level, or null if none ranks them. */
  @Nullable Double nearBestLoss() {
    Level level = verdict().level();
    return level == null || level.objective() != null || experiment.hasTarget()
        ? null
        : (Double) level.value();
  }

  private Verdict verdict() {
    return Verdict.of(file(Protocol.INTERRUPTED, null));
  }

  /** Sends the runs so far to the sink. */
  void publish() {
    sink.update(file(Protocol.INTERRUPTED, fits));
  }

  /** Returns all runs; {@code isComplete} unless more were needed than the budget allowed. */
  RunsFile end(boolean isComplete) {
    String ending = isComplete ? Protocol.COMPLETE : Protocol.OUT_OF_TIME;
    return file(budget.isStopped() ? Protocol.INTERRUPTED : ending, fits);
  }

  private RunsFile file(String ending, @Nullable FitLog whole) {
    List<WholeFits.Candidate> candidates = whole == null ? List.of() : whole.ranking().candidates();
    Set<String> unfinished = new LinkedHashSet<>();
    candidates.stream()
        .filter(each -> each.run() == null)
        .forEach(each -> unfinished.add(each.label()));
    planned.stream().filter(each -> !hasFailed(each)).forEach(each -> unfinished.add(each.label()));
    variants.forEach(each -> unfinished.remove(each.label()));
    return new RunsFile(
        RunsFile.SCHEMA,
        experiment.estimator() == null ? experiment.arguments().command() : null,
        environment(),
        runs.isEmpty() ? problem.problem() : facts,
        problem.facts(),
        !experiment.compares()
            ? null
            : new Protocol(
                ending,
                experiment.budget() == null
                    ? null
                    : (Double) ((double) experiment.budget().toMillis() / 1e3),
                problem.notes().sample(),
                isOptimumApproximate && !runs.isEmpty(),
                List.copyOf(unfinished),
                likeForLike,
                new LinkedHashMap<>(failures)),
        ListUtils.union(whole == null ? List.of() : whole.runs(), runs),
        whole == null ? null : whole.ranking());
  }

  private RunsFile.Environment environment() {
    Costs costs = experiment.simulated();
    if (costs != null) {
      Costs.Network network = costs.network();
      String hosts =
          RunsFile.Environment.simulated(
                  experiment.workers(), network.bandwidth() * Byte.SIZE, network.latency())
              .master();
      int perHost = problem.layout().replicas() == null ? network.workersPerHost() : 1;
      return new RunsFile.Environment(
          perHost == 1 ? hosts : hosts + ", " + perHost + " per host", null);
    }
    SparkContext spark = problem.data().blocks().context();
    return new RunsFile.Environment(spark.master(), Math.max(1, TaskSlots.now(spark)));
  }
}
