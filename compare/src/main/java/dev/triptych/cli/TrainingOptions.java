package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.plugin.TriptychPlugin;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.StandaloneServers;
import dev.triptych.core.InvalidInputException;
import dev.triptych.peer.MllibTrainer;
import dev.triptych.spark.data.Access;
import dev.triptych.spark.worker.TaskSlots;
import dev.triptych.sync.Aggregation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that {@code train} and {@code compare} have in common. */
final class TrainingOptions {
  /** Linear models with more weights are saved by an executor, past the driver. */
  static final int MAX_COLLECTED = 1 << 22;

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
      description = "With --slow-worker, skip the baseline runs on homogeneous workers.")
  boolean noControl;

  @Mixin final ProblemOptions problem = new ProblemOptions();

  @Mixin final RunOptions run = new RunOptions();

  @Mixin final SyncOptions sync = new SyncOptions(run);

  @Mixin final AsyncOptions async = new AsyncOptions(run);

  @Mixin final GossipOptions gossip = new GossipOptions(run, async);

  @Mixin final SparkOptions spark = new SparkOptions();
  @Mixin final DeprecatedOptions deprecated = new DeprecatedOptions();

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

  TrainingOptions(boolean compares) {
    this.compares = compares;
    this.modes = compares ? List.of(Mode.SYNC, Mode.ASYNC, Mode.GOSSIP) : List.of(Mode.SYNC);
  }

  /** Whether how long, on which workers and at what pace is left to us. */
  boolean isOurExperiment() {
    return compares && run.epochs == null;
  }

  /** Refuses bad options before Spark starts. */
  void check() {
    deprecated.applyTo(this);
    OptionValues.requireDistinct("--modes", modes);
    problem.check();
    run.check();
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

  SparkSession openSpark() {
    boolean plugin = modes.contains(Mode.ASYNC) && async.onExecutors();
    return spark.open(plugin ? TriptychPlugin.class.getName() : null);
  }

  /** Waits for somewhere to run, then loads the problem and checks what depends on its size. */
  LoadedProblem load(SparkSession session) {
    awaitExecutor(session);
    String master = session.sparkContext().master();
    if (modes.contains(Mode.ASYNC)) {
      boolean local = session.sparkContext().isLocal();
      async.transports.forEach(transport -> transport.checkMaster(local, master));
      reachServers();
    }
    LoadedProblem loaded;
    try (LoadProgress unused = LoadProgress.start(session.sparkContext())) {
      loaded = problem.load(session, run, access());
    }
    if (loaded.data().isInPlace()) {
      run.workers = loaded.data().numWorkers();
    }
    ModelMemory.check(this, loaded);
    if (modes.contains(Mode.ASYNC)) {
      AsyncSettings.check(async.numServers(), loaded.objective().model().numParameters());
    }
    Aggregation aggregation = sync.aggregations(false).get(0);
    int numParameters = loaded.objective().model().numParameters();
    require(
        !modes.contains(Mode.SYNC)
            || aggregation == Aggregation.TREE
            || noWeights
            || numParameters <= MAX_COLLECTED,
        "--aggregation %s: %d weights cannot be collected on the driver, which saves at"
            + " most %d; add --no-weights",
        aggregation.optionName(),
        numParameters,
        MAX_COLLECTED);
    return loaded;
  }

  /** Checks, before any data is read, that the models can be saved in this folder. */
  void checkShared(SparkSession session, ResultFolder folder) throws IOException {
    if (!noWeights) {
      awaitExecutor(session);
      SharedFolderCheck.run(session.sparkContext(), folder.target(), run.maxWait);
    }
  }

  private Access access() {
    if (compares
        || !modes.equals(List.of(Mode.SYNC))
        || sync.algorithm().drawsMiniBatches()
        || !run.settings().stragglers().isNone()) {
      return Access.MINI_BATCHES;
    }
    return run.hasDefaultWorkers ? Access.FULL_PASSES_ON_ALL_SLOTS : Access.FULL_PASSES;
  }

  private void awaitExecutor(SparkSession session) {
    try {
      TaskSlots.await(session.sparkContext(), 1, run.maxWait);
    } catch (IllegalStateException e) {
      throw new InvalidInputException(
          "--master " + session.sparkContext().master() + ": " + e.getMessage(), e);
    }
  }

  private void reachServers() {
    try {
      if (async.servers != null) {
        StandaloneServers.reach(async.addresses());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while looking for the servers", e);
    }
  }
}
