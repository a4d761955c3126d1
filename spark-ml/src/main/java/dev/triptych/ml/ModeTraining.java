package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.AsyncTrainer;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Durability;
import dev.triptych.async.train.Transport;
import dev.triptych.core.OptionName;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.mixing.MixingSequences;
import dev.triptych.gossip.train.GossipGraph;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.gossip.train.GossipTrainer;
import dev.triptych.ml.training.ConvergencePolicy;
import dev.triptych.ml.training.ModelFootprint;
import dev.triptych.ml.training.Stopping;
import dev.triptych.ml.training.TrainingMethod;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.data.RequestedSteps;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.worker.Timeouts;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.ModelParallelTrainer;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncTrainer;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Trains in the mode that an estimator's params name. */
record ModeTraining(ModeParams<?> params, Objective objective, TrainingData data) {
  private static final Logger LOG = LoggerFactory.getLogger(ModeTraining.class);

  /** More than an iteration ever takes: its line search is bounded too. */
  private static final double PASSES_PER_ITERATION = 50;

  /**
   * One run.
   *
   * @throws IllegalStateException if it diverged
   */
  TrainingRun train() {
    boolean isLbfgs =
        params.getMode().equals("sync") && algorithm() == SyncSettings.Algorithm.LBFGS;
    RunSettings settings =
        settings(isLbfgs ? 1 + PASSES_PER_ITERATION * params.getMaxIter() : params.getEpochs());
    ConvergencePolicy policy =
        new ConvergencePolicy(
            !params.isSet(params.epochs()),
            stopping(),
            isLbfgs ? "maxIter" : "epochs",
            "optimizer and stepSize",
            warning -> LOG.warn("{}: {}", params.uid(), warning));
    RequestedSteps steps = isLbfgs ? RequestedSteps.NONE : requested();
    TrainingRun run;
    try (TrainingSession session = new TrainingSession(objective, data, steps, params.getSeed())) {
      TrainingMethod method =
          switch (params.getMode()) {
            case "sync" -> params.isModelParallel() ? modelParallel(session) : sync();
            case "gossip" -> gossip();
            default -> async();
          };
      run = session.fit(method, settings, policy, ProgressListener.SILENT);
    }
    if (run.stopReason() == StopReason.DIVERGED) {
      throw new IllegalStateException(
          params.uid()
              + ": training diverged at update "
              + run.divergedAtUpdate()
              + "; try a smaller stepSize");
    }
    return run;
  }

  private Stopping stopping() {
    return Stopping.of(
        objective,
        data,
        new StopRule(params.getMaxIter(), params.getTol()),
        params.hasParam("tol") && params.isSet(params.getParam("tol")));
  }

  /**
   * By default L-BFGS gets no local passes, so that maxIter and the objective history mean what
   * MLlib's do.
   */
  private TrainingMethod sync() {
    SyncSettings.Algorithm algorithm = algorithm();
    Aggregation aggregation =
        params.isDefined(params.aggregation())
            ? OptionName.parse(Aggregation.class, params.getAggregation())
            : algorithm == SyncSettings.Algorithm.LBFGS
                ? TrainingMethod.Sync.fastestAggregation(objective.model(), data)
                : Aggregation.TREE;
    ModelFootprint.sync(algorithm == SyncSettings.Algorithm.LBFGS, aggregation)
        .check("sync", objective.model(), data);
    return new TrainingMethod.Sync(
        new SyncTrainer(),
        algorithm,
        params.getLocalPasses(),
        run ->
            new SyncSettings(run, algorithm, stopping().lbfgs())
                .with(aggregation)
                .withDurability(checkpoints(), resumeFrom()));
  }

  private SyncSettings.Algorithm algorithm() {
    return OptionName.parse(SyncSettings.Algorithm.class, params.getSyncAlgorithm());
  }

  private TrainingMethod modelParallel(TrainingSession session) {
    ModelParallelTrainer.check(objective.model());
    ModelParallelTrainer.check(algorithm(), 0, checkpoints() != null || resumeFrom() != null);
    require(
        params.getLocalPasses() == 0,
        "syncParallelism model: local passes need whole rows on each worker; clear localPasses");
    require(
        !params.isDefined(params.aggregation()) || params.getAggregation().equals("all-reduce"),
        "syncParallelism model: scores are always summed by all-reduce; clear aggregation");
    return new TrainingMethod.Sync(
        session.modelParallelTrainer(null),
        algorithm(),
        0,
        run -> new SyncSettings(run, algorithm(), stopping().lbfgs()));
  }

  private TrainingMethod async() {
    Consistency consistency = consistency();
    Deployment deployment = OptionName.parse(Deployment.class, params.getDeployment());
    ModelFootprint.async(true).check("async", objective.model(), data);
    return new TrainingMethod.Async(
        new AsyncTrainer(),
        consistency,
        Transport.SOCKET,
        resumeFrom(),
        run ->
            AsyncSettings.of(run, params.getNumServers(), deployment, consistency)
                .withDurability(Durability.of(checkpoints(), resumeFrom())));
  }

  private Consistency consistency() {
    return switch (params.getConsistency()) {
      case "bsp" -> Consistency.bsp();
      case "ssp" -> {
        if (!params.isDefined(params.staleness())) {
          throw new IllegalArgumentException(
              params.uid() + ": consistency ssp needs the param staleness");
        }
        yield Consistency.ssp(params.getStaleness());
      }
      default -> Consistency.asp();
    };
  }

  private TrainingMethod gossip() {
    GossipAlgorithm algorithm = GossipAlgorithms.byName(params.getGossipAlgorithm());
    String topology = params.getTopology();
    boolean namesMixing =
        params.isDefined(params.mixing()) && !MixingSequences.isName(topology); // Has its own.
    GossipGraph graph =
        GossipGraph.of(
            topology, data.numWorkers(), namesMixing ? params.getMixing() : null, algorithm);
    ModelFootprint.gossip().check("gossip", objective.model(), data);
    return new TrainingMethod.Gossip(
        new GossipTrainer(),
        algorithm,
        resumeFrom(),
        run -> new GossipSettings(run, graph, algorithm, false, checkpoints(), resumeFrom()));
  }

  private @Nullable Checkpoints checkpoints() {
    if (!params.isDefined(params.checkpointDir())) {
      return null;
    }
    Duration every = Duration.ofNanos((long) Math.ceil(1e9 * params.getCheckpointSeconds()));
    return new Checkpoints(params.getCheckpointDir(), every, 0);
  }

  private @Nullable String resumeFrom() {
    return params.isDefined(params.resumeFrom()) ? params.getResumeFrom() : null;
  }

  /** Steps as the params ask for them. */
  private RequestedSteps requested() {
    return new RequestedSteps(
        params.isSet(params.optimizer())
            ? Optimizers.byName(params.getOptimizer()).orElseThrow()
            : null,
        params.isSet(params.stepSize()) ? params.getStepSize() : null,
        params.isSet(params.schedule())
            ? OptionName.parse(StepSize.Schedule.class, params.getSchedule())
            : null,
        params.isSet(params.batchSize()) ? params.getBatchSize() : null);
  }

  /** A run whose steps are still to be chosen. */
  private RunSettings settings(double epochs) {
    return new RunSettings(
        data.numWorkers(),
        Budget.of(epochs, params.getTracePoints()),
        new Steps(0, StepSize.constant(1), new AdaGrad()),
        params.getSeed(),
        Stragglers.none(),
        maxWait());
  }

  private Duration maxWait() {
    if (params.isDefined(params.maxWait())) {
      return Duration.ofMillis((long) Math.ceil(1000 * params.getMaxWait()));
    }
    return Timeouts.defaultMaxWait(data.blocks().context().conf());
  }
}
