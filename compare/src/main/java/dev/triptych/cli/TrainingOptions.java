package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.experiment.Scope.Role.FILES;

import dev.triptych.async.plugin.TriptychPlugin;
import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.core.loss.Losses;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.virtual.Costs;
import dev.triptych.experiment.Arguments;
import dev.triptych.experiment.AsyncOptions;
import dev.triptych.experiment.ComparedEstimator;
import dev.triptych.experiment.ComparisonOptions;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.GossipOptions;
import dev.triptych.experiment.MllibTrainer;
import dev.triptych.experiment.Mode;
import dev.triptych.experiment.OptionValues;
import dev.triptych.experiment.ProblemSpec;
import dev.triptych.experiment.RunOptions;
import dev.triptych.experiment.Scope;
import dev.triptych.experiment.SyncOptions;
import dev.triptych.ml.training.ReplicaTraining;
import dev.triptych.sync.SyncSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.spark.SparkConf;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options that {@code train} and {@code compare} have in common. */
final class TrainingOptions {
  /** Every mode needs several passes, and L-BFGS enough iterations for a curve. */
  static final String COMPARISON_DATA = "synthetic:clicklog,rows=12000,features=1200,nonzeros=60";

  private static final Duration DEFAULT_BUDGET = Duration.ofMinutes(5);
  private static final Duration BUDGET_OF_DEFAULT_DATA = Duration.ofSeconds(60);

  /** On fewer nodes, most graphs are the same. */
  private static final int MIN_NODES_OF_CHOSEN_GRAPH = 4;

  @Spec CommandSpec spec;

  @Mixin final ComparisonOptions comparison;
  @Mixin final ProblemOptions problem = new ProblemOptions();

  @Mixin final RunOptions run = new RunOptions();

  @Mixin final SyncOptions sync = new SyncOptions();

  @Mixin final AsyncOptions async = new AsyncOptions();

  @Mixin final GossipOptions gossip = new GossipOptions();

  @Mixin final SparkOptions spark = new SparkOptions();

  @Scope(role = FILES)
  @Option(
      names = "--out",
      paramLabel = "DIR",
      description =
          "New or empty directory for the results: a local path or a Hadoop URL (default:"
              + " triptych-out, triptych-out-2, …).")
  @Nullable String out;

  @Scope(role = FILES)
  @Option(
      names = "--no-weights",
      fallbackValue = "true",
      description = "Do not save the trained models.")
  boolean noWeights;

  @Scope(role = FILES)
  @Option(
      names = "--config",
      paramLabel = "FILE",
      description =
          "YAML file with option names (without dashes) and values; the command line takes"
              + " precedence.")
  @Nullable Path config;

  @Option(names = ShortHelp.ALL, fallbackValue = "true", description = "Show all options.")
  boolean helpAll;

  /** Defines the problem of a comparison from code, if not null. */
  @Nullable ComparedEstimator estimator;

  /** Of the checkpoint that is resumed; set by {@link ResumedDefaults}. */
  Map<String, String> manifest = Map.of();

  private boolean isResolved;

  TrainingOptions(boolean compares) {
    this.comparison = new ComparisonOptions(compares);
  }

  /** Refuses bad options before Spark starts. */
  void check() {
    resolveDefaults();
    OptionValues.requireDistinct("--modes", comparison.modes);
    require(
        comparison.compares || run.budget == null,
        "--budget: applies only to compare; limit a training with --epochs or --target");
    problem.check();
    run.check();
    sync.checkParallelism(
        comparison.modes.contains(Mode.SYNC), async.checkpointDir != null || async.resume != null);
    sync.check(run);
    async.check(run, comparison.modes.contains(Mode.ASYNC));
    spark.check();
    gossip.check(run, comparison.modes.contains(Mode.GOSSIP));
    boolean l1 = problem.elasticNet > 0;
    require(
        !comparison.modes.contains(Mode.MLLIB) || MllibTrainer.canTrain(problem.problem, l1),
        "--modes mllib: MLlib has no estimator for the problem %s%s",
        problem.problem,
        l1 ? " with an L1 penalty" : "");
  }

  /** Sets the values that follow from other options or from a checkpoint, once. */
  private void resolveDefaults() {
    if (isResolved) {
      return;
    }
    isResolved = true;
    if (run.optimizer != null && !isSet("--sync-algorithm")) {
      sync.algorithm = SyncSettings.Algorithm.SGD;
    }
    gossip.wire = async.wire;
    if (async.wire == ValueFormat.INT8
        && comparison.modes.containsAll(List.of(Mode.ASYNC, Mode.GOSSIP))) {
      gossip.wire = ValueFormat.FLOAT64;
      Triptych.complain(
          spec.commandLine().getErr(),
          "warning: --wire int8 applies only to async; gossip uses float64");
    }
    ResumedDefaults.applyTo(this, spec.commandLine());
  }

  /**
   * Checks the options and returns them as a value.
   *
   * @param simulated the cost model of a simulation, or null
   */
  Experiment experiment(@Nullable Costs simulated) {
    return experiment(simulated, !noWeights && simulated == null, spark.settings.conf());
  }

  /** As above; {@code conf} tells which values are secrets. */
  Experiment experiment(@Nullable Costs simulated, boolean savesModels, SparkConf conf) {
    check();
    requireSingleRunOfTrain();
    boolean repeats =
        comparison.compares
            && simulated == null
            && run.epochs == null
            && run.seeds == null
            && async.checkpointDir == null
            && async.resume == null;
    boolean hasDefaultData = repeats && !isSet("--data");
    // Layer sizes and --features refer to the smaller default, and other models are slow on it too.
    boolean isLinear = Losses.byName(problem.problem).isPresent() && problem.features == null;
    String data = hasDefaultData && isLinear ? COMPARISON_DATA : problem.data;
    if (repeats && run.budget == null) {
      run.budget = hasDefaultData ? BUDGET_OF_DEFAULT_DATA : DEFAULT_BUDGET;
    } else if (!repeats && run.seeds == null) {
      run.seeds = 1;
    }
    run.savesModels = savesModels;
    run.followsSlots = simulated == null && manifest.isEmpty() && !isSet("--workers");
    if (run.followsSlots) {
      run.workers = minWorkers();
    }
    CommandText text = new CommandText(spec, conf);
    Arguments arguments =
        new Arguments(text.command(), text.options(data), CommandText.scopes(spec));
    if (sweeps(Sweep.Axis.REPLICAS)) {
      run.modelReplicas = run.workers; // Each value of the sweep replaces it.
    }
    ReplicaRequest asked = replicas(arguments, simulated != null);
    if (run.modelReplicas != null && (simulated != null || isSet("--slow-worker"))) {
      run.workers = run.modelReplicas;
    }
    run.resolve(asked, conf);
    ProblemSpec described = problem.spec(data, run.seed, conf);
    Experiment experiment =
        new Experiment(
            comparison, described, run, sync, async, gossip, simulated, arguments, estimator);
    checkValidation(experiment);
    return experiment;
  }

  /** Returns the fewest workers that exchange gradients and include all that an option names. */
  private int minWorkers() {
    int lastStraggler =
        run.parseStragglers().factors().keySet().stream().max(Integer::compare).orElse(0);
    int minNodes = isSet("--topology") || isSet("--mixing") ? MIN_NODES_OF_CHOSEN_GRAPH : 2;
    return Math.max(minNodes, Math.max(lastStraggler, sync.backupWorkers) + 1);
  }

  private boolean sweeps(Sweep.Axis axis) {
    return isSet("--sweep")
        && spec.commandLine().getCommandSpec().findOption("--sweep").<Sweep>getValue().axis()
            == axis;
  }

  boolean isSet(String option) {
    return CommandText.isSet(spec.commandLine(), option);
  }

  /** Returns null if the checkpoint is one of workers. */
  private @Nullable ReplicaRequest replicas(Arguments arguments, boolean isSimulated) {
    Integer count = run.modelReplicas;
    String conflict = arguments.conflictWithReplicas(comparison.modes);
    String other = conflict != null ? conflict : obstacleToReplicas(isSimulated);
    ReplicaRequest request = other == null ? ReplicaTraining.request(count, manifest) : null;
    require(
        count == null || (count >= 1 && count <= RunSettings.MAX_WORKERS),
        "--model-replicas: expected 1 to %d, got %d",
        RunSettings.MAX_WORKERS,
        count);
    require(
        count == null || request != null,
        "--model-replicas: cannot be combined with %s, which is for workers that exchange every gradient; omit one of them",
        Objects.requireNonNullElse(other, "this checkpoint"));
    return other == null ? request : ReplicaRequest.ruledOutBy(other);
  }

  private @Nullable String obstacleToReplicas(boolean isSimulated) {
    if (sweeps(Sweep.Axis.WORKERS)) {
      return "--sweep";
    } else if (isSimulated && run.modelReplicas == null) {
      return "a simulation of workers";
    }
    return comparison.compares && (async.checkpointDir != null || async.resume != null)
        ? "a comparison with checkpoints"
        : null;
  }

  private void checkValidation(Experiment experiment) {
    QualityTarget target = experiment.run().qualityTarget();
    require(
        (problem.validation == null && target == null) || experiment.mayValidate(),
        "%s: not supported with mllib, or in a comparison with --epochs or checkpoints; --test and --holdout measure held-out quality there",
        target == null ? "--validation" : "--target " + target);
    if (target != null) {
      if (estimator == null) {
        experiment.checkTarget(
            experiment.problem().model().labelKind(), "--problem " + problem.problem);
      }
      Double share = experiment.problem().validationShare();
      require(
          share == null || share > 0,
          "--target %s: needs validation rows; omit --validation 0",
          target);
    }
  }

  private void requireSingleRunOfTrain() {
    String several =
        comparison.modes.size() > 1
            ? "--modes"
            : comparison.modes.contains(Mode.ASYNC) && async.transports.size() > 1
                ? "--transport"
                : comparison.modes.contains(Mode.GOSSIP) && gossip.algorithmNames.size() > 1
                    ? "--gossip-algorithm"
                    : sync.parallelisms.size() > 1 ? "--parallelism" : null;
    require(
        comparison.compares || several == null,
        "%s: train performs a single run; use compare for several",
        several);
  }

  SparkOptions.Session openSpark() {
    boolean plugin = comparison.modes.contains(Mode.ASYNC) && async.onExecutors();
    return spark.borrow(plugin ? TriptychPlugin.class.getName() : null);
  }
}
