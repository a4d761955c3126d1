package dev.triptych.experiment;

import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Costs;
import dev.triptych.ml.training.ReplicaTraining;
import dev.triptych.report.Contest;
import dev.triptych.report.GraphPicture;
import dev.triptych.report.HeldOut;
import dev.triptych.report.Level;
import dev.triptych.report.Protocol;
import dev.triptych.report.Question;
import dev.triptych.report.Runs;
import dev.triptych.report.RunsFile;
import dev.triptych.report.Slowdown;
import dev.triptych.report.Verdict;
import dev.triptych.spark.cluster.TaskSlots;
import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;

/** The finished runs of an experiment, in the form of {@code runs.json}. Not thread-safe. */
final class RunLog {
  private final Experiment experiment;
  private final LoadedProblem problem;
  private final RunsFile.Problem facts;
  private final @Nullable Goal goal;
  private final List<Variant> planned;
  private final RunLimits.HeldOutUse heldOut;
  private final @Nullable Double metricOfConstant;
  private final Recipes recipes;
  private final Map<String, String> failures;
  private final List<RunsFile.Run> runs = new ArrayList<>();
  private final List<Variant> variants = new ArrayList<>();

  RunLog(
      Experiment experiment,
      LoadedProblem problem,
      RunsFile.Problem facts,
      @Nullable Goal goal,
      List<Variant> planned,
      RunLimits.HeldOutUse heldOut,
      @Nullable Double metricOfConstant,
      Recipes recipes,
      Map<String, String> failures) {
    this.failures = failures;
    this.experiment = experiment;
    this.problem = problem;
    this.facts = goal == null ? facts : facts.withOptimum(goal.optimum());
    this.goal = goal;
    this.planned = planned;
    this.heldOut = heldOut;
    this.metricOfConstant = metricOfConstant;
    this.recipes = recipes;
  }

  boolean isEmpty() {
    return runs.isEmpty();
  }

  boolean has(Variant variant) {
    return variants.contains(variant);
  }

  /** Records a run and returns its position. */
  int add(Variant variant, TrainingRun run, Stragglers stragglers) {
    runs.add(entry(variant, run, Slowdown.of(stragglers), null));
    variants.add(variant);
    return runs.size() - 1;
  }

  /** Makes a run the first of its variant, where readers look for the saved model's figures. */
  int moveToFront(int position) {
    int first = variants.indexOf(variants.get(position));
    Collections.swap(runs, first, position);
    return first;
  }

  /** Returns a recorded run with MLlib's metrics of its weights; Spark jobs on the test set. */
  RunsFile.Run withTestMetrics(int position, TrainingRun run, Model trained) {
    return entry(variants.get(position), run, runs.get(position).slowdown(), trained);
  }

  void replace(int position, RunsFile.Run run) {
    runs.set(position, run);
  }

  private RunsFile.Run entry(
      Variant variant, TrainingRun run, @Nullable Slowdown slowdown, @Nullable Model trained) {
    return Runs.of(
        withTerms(variant, run),
        experiment.run().target(),
        TestMetrics.of(problem, run, trained),
        graph(experiment, variant, run, experiment.run().workers),
        slowdown,
        experiment.compares() && !variant.isExtra() ? recipes.of(variant, run) : null);
  }

  static RunsFile.@Nullable Graph graph(
      Experiment experiment, Variant variant, TrainingRun run, int numNodes) {
    return variant.mode() != Mode.GOSSIP
        ? null
        : GraphPicture.of(
            (run.hasReplicas()
                    ? ReplicaTraining.graph(numNodes)
                    : experiment.gossip().graph(numNodes, variant.way()))
                .mixing());
  }

  /** Adds the settings from which a verdict learns what to compare. */
  private TrainingRun withTerms(Variant variant, TrainingRun run) {
    TrainingRun result =
        asksBothQuestions()
            ? run.withSetting(Question.SETTING, variant.question().optionName())
            : run;
    if (heldOut != RunLimits.HeldOutUse.NONE) {
      result =
          result.withSetting(
              HeldOut.METRIC, ModelFamily.metricOf(problem.objective().model()).label);
    }
    if (metricOfConstant != null && Double.isFinite(metricOfConstant)) {
      result =
          result.withSetting(
              HeldOut.CONSTANT,
              Recipes.plain(new BigDecimal(metricOfConstant, new MathContext(4)).doubleValue()));
    }
    QualityTarget target = experiment.run().qualityTarget();
    return heldOut == RunLimits.HeldOutUse.RANKING
        ? result.withSetting(
            HeldOut.RANKING, target == null ? HeldOut.NEAR_BEST : target.toString())
        : result;
  }

  private boolean asksBothQuestions() {
    return planned.stream().anyMatch(each -> each.question() != Question.BEST_EFFORT);
  }

  /** Returns the place of each variant that has run, as the verdict would give it now. */
  Map<Variant, RoundPlanner.Rank> ranks() {
    Map<Variant, RoundPlanner.Rank> ranks = new HashMap<>();
    for (Contest contest : Verdict.of(file(Protocol.INTERRUPTED)).contests()) {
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
    for (Contest contest : Verdict.of(file(Protocol.INTERRUPTED)).contests()) {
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
    Level level = Verdict.of(file(Protocol.INTERRUPTED)).level();
    return level == null || level.objective() != null || experiment.run().hasTarget()
        ? null
        : (Double) level.value();
  }

  RunsFile file(String ending) {
    return new RunsFile(
        RunsFile.SCHEMA,
        experiment.estimator() == null ? experiment.arguments().command() : null,
        environment(experiment, problem),
        facts,
        problem.facts(),
        experiment.compares() ? protocol(ending) : null,
        List.copyOf(runs),
        null);
  }

  private Protocol protocol(String ending) {
    Duration budget = experiment.budget();
    Set<String> finished = variants.stream().map(Variant::label).collect(Collectors.toSet());
    return new Protocol(
        ending,
        budget == null ? null : (Double) ((double) budget.toMillis() / 1e3),
        problem.notes().sample(),
        goal != null && goal.isApproximate(),
        planned.stream()
            .map(Variant::label)
            .distinct()
            .filter(label -> !finished.contains(label) && !failures.containsKey(label))
            .toList(),
        asksBothQuestions() ? null : recipes.likeForLike(),
        new LinkedHashMap<>(failures));
  }

  static RunsFile.Environment environment(Experiment experiment, LoadedProblem problem) {
    Costs costs = experiment.simulated();
    if (costs != null) {
      Costs.Network network = costs.network();
      String hosts =
          RunsFile.Environment.simulated(
                  experiment.run().workers, network.bandwidth() * Byte.SIZE, network.latency())
              .master();
      int perHost = problem.layout().replicas() == null ? network.workersPerHost() : 1;
      return new RunsFile.Environment(
          perHost == 1 ? hosts : hosts + ", " + perHost + " per host", null);
    }
    SparkContext spark = problem.data().blocks().context();
    return new RunsFile.Environment(spark.master(), Math.max(1, TaskSlots.now(spark)));
  }
}
