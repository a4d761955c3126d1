package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.plugin.TriptychPlugin;
import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.core.loss.Losses;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.virtual.Costs;
import dev.triptych.experiment.Arguments;
import dev.triptych.experiment.ComparedEstimator;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.Mode;
import dev.triptych.experiment.Repetitions;
import dev.triptych.peer.MllibTrainer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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

  /**
   * Whether time matters: then modes are warmed up, and what the user leaves open is chosen so that
   * the modes can be told apart.
   */
  final boolean compares;

  @Option(
      names = {"--modes", "--mode"},
      split = ",",
      paramLabel = "MODE",
      description =
          "sync, async, gossip or mllib (default: compare sync,async,gossip; train sync).")
  List<Mode> modes;

  @Option(
      names = "--no-control",
      fallbackValue = "true",
      description =
          "Compare on one kind of workers: with the stragglers of --slow-worker, or else without any.")
  boolean noControl;

  @Option(
      names = "--best-effort-only",
      fallbackValue = "true",
      description =
          "Compare only the modes' default plans, without the runs that share one optimizer.")
  boolean bestEffortOnly;

  @Option(
      names = "--no-whole-fits",
      fallbackValue = "true",
      description =
          "Rank by the training time to 1%% relative suboptimality or a held-out loss, instead of by whole fits.")
  boolean noWholeFits;

  @Mixin final ProblemOptions problem = new ProblemOptions();

  @Mixin final RunOptions run = new RunOptions();

  @Mixin final ReplicaOptions replicas = new ReplicaOptions();
  @Mixin final SyncOptions sync = new SyncOptions(run);

  @Mixin final AsyncOptions async = new AsyncOptions(run);

  @Mixin final GossipOptions gossip = new GossipOptions(run, async);

  @Mixin final SparkOptions spark = new SparkOptions();

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description =
          "New or empty directory for the results: a local path or a Hadoop URL (default:"
              + " triptych-out, triptych-out-2, …).")
  @Nullable String out;

  @Option(
      names = "--no-weights",
      fallbackValue = "true",
      description = "Do not save the trained models.")
  boolean noWeights;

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

  private boolean isResolved;

  TrainingOptions(boolean compares) {
    this.compares = compares;
    this.modes = compares ? List.of(Mode.SYNC, Mode.ASYNC, Mode.GOSSIP) : List.of(Mode.SYNC);
  }

  /** Refuses bad options before Spark starts. */
  void check() {
    resolveDefaults();
    OptionValues.requireDistinct("--modes", modes);
    require(
        compares || run.budget == null,
        "--budget: applies only to compare; limit a training with --epochs or --target");
    problem.check();
    run.check();
    sync.checkParallelism(
        modes.contains(Mode.SYNC), async.checkpointDir != null || async.resume != null);
    sync.check();
    async.check(modes.contains(Mode.ASYNC));
    spark.check();
    gossip.check(modes.contains(Mode.GOSSIP));
    boolean l1 = problem.elasticNet > 0;
    require(
        !modes.contains(Mode.MLLIB) || MllibTrainer.canTrain(problem.problem, l1),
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
    if (async.wire == ValueFormat.INT8 && modes.containsAll(List.of(Mode.ASYNC, Mode.GOSSIP))) {
      gossip.ignoresWire = true;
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
        compares
            && simulated == null
            && run.epochs == null
            && run.seeds == null
            && async.checkpointDir == null
            && async.resume == null;
    boolean hasDefaultData = repeats && !CommandText.isSet(spec.commandLine(), "--data");
    // Layer sizes and --features refer to the smaller default, and other models are slow on it too.
    boolean isLinear = Losses.byName(problem.problem).isPresent() && problem.features == null;
    String data = hasDefaultData && isLinear ? COMPARISON_DATA : problem.data;
    Duration defaultBudget = hasDefaultData ? BUDGET_OF_DEFAULT_DATA : DEFAULT_BUDGET;
    Repetitions repetitions =
        repeats
            ? new Repetitions(
                null,
                Objects.requireNonNullElse(run.budget, defaultBudget),
                !noControl,
                bestEffortOnly,
                !noWholeFits)
            : new Repetitions(
                Objects.requireNonNullElse(run.seeds, 1),
                run.budget,
                compares && !noControl,
                bestEffortOnly,
                !noWholeFits);
    boolean followsSlots =
        simulated == null
            && !async.hasCheckpoint
            && !CommandText.isSet(spec.commandLine(), "--workers");
    if (followsSlots) {
      run.workers = minWorkers();
    }
    CommandText text = new CommandText(spec, conf);
    Arguments arguments = new Arguments(text.command(), text.options(data));
    if (sweeps(Sweep.Axis.REPLICAS)) {
      replicas.count = run.workers; // Each value of the sweep replaces it.
    }
    ReplicaRequest asked =
        replicas.request(arguments, modes, obstacleToReplicas(simulated != null));
    if (replicas.count != null && (simulated != null || isSet("--slow-worker"))) {
      run.workers = replicas.count;
    }
    Experiment experiment =
        new Experiment(
            modes,
            problem.spec(data, run.seed, conf),
            run.spec(followsSlots, asked, conf),
            sync.spec(gossip.localSteps),
            async.spec(),
            gossip.spec(),
            compares,
            repetitions,
            savesModels,
            simulated,
            arguments,
            estimator);
    checkValidation(experiment);
    return experiment;
  }

  /** Returns the fewest workers that exchange gradients and include all that an option names. */
  private int minWorkers() {
    int lastStraggler =
        run.stragglers(run.seed).factors().keySet().stream().max(Integer::compare).orElse(0);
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

  private @Nullable String obstacleToReplicas(boolean isSimulated) {
    if (sweeps(Sweep.Axis.WORKERS)) {
      return "--sweep";
    } else if (isSimulated && replicas.count == null) {
      return "a simulation of workers";
    }
    return compares && (async.checkpointDir != null || async.resume != null)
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
        modes.size() > 1
            ? "--modes"
            : modes.contains(Mode.ASYNC) && async.transports.size() > 1
                ? "--transport"
                : modes.contains(Mode.GOSSIP) && gossip.algorithmNames.size() > 1
                    ? "--gossip-algorithm"
                    : sync.parallelisms.size() > 1 ? "--parallelism" : null;
    require(
        compares || several == null,
        "%s: train performs a single run; use compare for several",
        several);
  }

  SparkOptions.Session openSpark() {
    boolean plugin = modes.contains(Mode.ASYNC) && async.onExecutors();
    return spark.borrow(plugin ? TriptychPlugin.class.getName() : null);
  }
}
