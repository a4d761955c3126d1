package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.AsyncTrainer;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Durability;
import dev.triptych.async.train.ShardPlacement;
import dev.triptych.async.train.Transport;
import dev.triptych.core.OptionName;
import dev.triptych.core.Setting;
import dev.triptych.core.incremental.IncrementalPlan;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Generalization;
import dev.triptych.core.plan.Method;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Request.Option;
import dev.triptych.core.plan.Sharding;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.Phase;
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
import dev.triptych.ml.training.Methods;
import dev.triptych.ml.training.ModelFootprint;
import dev.triptych.ml.training.PlannedRun;
import dev.triptych.ml.training.TrainingMethod;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.cluster.Timeouts;
import dev.triptych.spark.data.SummarizedData;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.ModelParallelTrainer;
import dev.triptych.sync.ShardedTrainer;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncTrainer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.spark.SparkContext;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.recommendation.ALS;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Translates an estimator's params into a request and a trainer, and executes the plan.
 *
 * @param sharded replaces the synchronous trainer, if the planner has chosen {@link Sharding}
 * @param features the feature behind each column of the rows, or null if none is left out
 */
@SuppressWarnings("ArrayRecordComponent")
public record ModeTraining(
    ModeParams<?> params, @Nullable ShardedTrainer sharded, int @Nullable [] features) {
  private static final Logger LOG = LoggerFactory.getLogger(ModeTraining.class);
  private static final double DEFAULT_EPOCHS = 10;

  public ModeTraining(ModeParams<?> params) {
    this(params, null, null);
  }

  /**
   * Returns the solver of a problem. Its run throws {@code IllegalStateException} if it diverges.
   *
   * @param result makes the result of a run, while its rows are still cached
   */
  public <T> Solver<T> solver(
      TrainingProblem problem, BiFunction<PlannedRun, TrainingRun, T> result) {
    return new Solver<>(
        () -> withPlan(problem, run -> result.apply(run, fit(run))),
        () -> withPlan(problem, PlannedRun::decisions),
        () -> problem);
  }

  /** Prepares the data, whose caches last until the action returns. */
  <T> T withPlan(TrainingProblem problem, Function<PlannedRun, T> action) {
    Objective objective = problem.objective();
    Request asked = request(problem.generalization());
    Request request =
        sharded != null
            ? Sharding.of(asked)
            : objective.prior() == null ? asked : IncrementalPlan.ofBatch(asked);
    SummarizedData input = problem.rows().apply(request);
    TrainingData data = input.data();
    try (TrainingSession session =
        problem.session(input, params.getSeed()).withFeatures(features)) {
      TrainingMethod method =
          switch (params.getMode()) {
            case "sync" -> params.isModelParallel() ? modelParallel(session, objective) : sync();
            case "gossip" -> gossip();
            default -> async();
          };
      PlannedRun planned =
          session.plan(
              request, method, settings(data.numWorkers(), epochs(), data.blocks().context()));
      ModelFootprint.of(planned.plan(), true).check(params.getMode(), objective.model(), data);
      return action.apply(planned);
    }
  }

  private TrainingRun fit(PlannedRun planned) {
    Solver.log(params, planned.decisions());
    IgnoredParams.warn(params, planned.plan());
    ProgressListener phases =
        new ProgressListener() {
          @Override
          public void progressed(double epochsDone, double epochs) {}

          @Override
          public void began(Phase phase) {
            LOG.info("{}: phase {} begins", params.uid(), phase.optionName());
          }
        };
    Map<Setting, String> names = new HashMap<>(ParamNames.NAMES);
    if (planned.plan().lbfgs() != null
        || (planned.plan().safeguards().isActive() && !params.isSet(params.epochs()))) {
      names.put(Setting.EPOCHS, "maxIter");
    }
    TrainingRun run =
        planned.fit(phases, warning -> LOG.warn("{}: {}", params.uid(), warning.spelled(names)));
    if (run.stopReason() == StopReason.DIVERGED) {
      throw new IllegalStateException(
          params.uid()
              + ": training diverged at update "
              + run.divergedAtUpdate()
              + "; try a smaller stepSize");
    }
    return run;
  }

  /** Translates the params. */
  public Request request(Generalization generalization) {
    Method method =
        switch (params.getMode()) {
          case "sync" -> Methods.sync(algorithm(), params.isModelParallel());
          case "gossip" -> Methods.gossip(GossipAlgorithms.byName(gossipAlgorithm()));
          default -> Methods.async(consistency(), Transport.SOCKET, 1);
        };
    return new Request(
        params.getPinRows()
            ? Set.of(Option.MLLIB_PARAMS, Option.PINNED_ROWS)
            : Set.of(Option.MLLIB_PARAMS),
        method,
        ReplicaParams.workers(params, SparkContext.getOrCreate()),
        steps(),
        new Request.Limits(
            params.isSet(params.epochs()) ? (Double) params.getEpochs() : null,
            epochs(),
            new StopRule(params.getMaxIter(), params.getTol()),
            isSet("tol"),
            null),
        params.isDefined(params.localPasses()) ? (Integer) params.getLocalPasses() : null,
        params.isDefined(params.aggregation()) ? params.getAggregation() : null,
        params.isDefined(params.refinement())
            ? new Choice<>(params.getRefinement(), Choice.SET)
            : null,
        generalization,
        ReplicaParams.request(params, SparkContext.getOrCreate()),
        0);
  }

  /**
   * Translates the params that concern overfitting.
   *
   * @param weightDecay what {@code regParam} means for a factorization, or null for an L2 penalty
   */
  public Generalization generalization(Model model, @Nullable WeightDecay weightDecay) {
    return ModelFamily.metricOf(model).isRanking()
        ? Generalization.NONE
        : new Generalization(
            ModelFamily.of(model).has(ModelFamily.Trait.OVERFITS),
            ValidationColumn.isSet(params),
            params.isDefined(params.validationFraction())
                ? (Double) params.getValidationFraction()
                : null,
            weightDecay,
            isSet("regParam"),
            isSet("syncAlgorithm") || params.getLocalPasses() > 0,
            isSet("maxIter") ? (Integer) params.getMaxIter() : null,
            null);
  }

  private double epochs() {
    return params instanceof ALS && !params.isSet(params.epochs())
        ? params.getMaxIter()
        : (double) valueOr(params.epochs(), DEFAULT_EPOCHS);
  }

  /** Returns the algorithm of workers; a plan with replicas replaces it. */
  String gossipAlgorithm() {
    return valueOr(params.gossipAlgorithm(), "gradient-tracking");
  }

  private <T> T valueOr(Param<T> param, T otherwise) {
    return params.isDefined(param) ? params.getOrDefault(param) : otherwise;
  }

  private boolean isSet(String name) {
    return params.hasParam(name) && params.isSet(params.getParam(name));
  }

  /** The plan replaces the aggregation; an explicit one is only checked here. */
  private TrainingMethod sync() {
    Aggregation aggregation =
        params.isDefined(params.aggregation())
            ? OptionName.parse(Aggregation.class, params.getAggregation())
            : Aggregation.TREE;
    return new TrainingMethod.Sync(
        sharded != null ? sharded : new SyncTrainer(),
        run ->
            new SyncSettings(run, algorithm())
                .with(aggregation)
                .withDurability(checkpoints(), resumeFrom()));
  }

  private SyncSettings.Algorithm algorithm() {
    return OptionName.parse(SyncSettings.Algorithm.class, valueOr(params.syncAlgorithm(), "lbfgs"));
  }

  private TrainingMethod modelParallel(TrainingSession session, Objective objective) {
    ModelParallelTrainer.check(objective.model());
    ModelParallelTrainer.check(algorithm(), 0, checkpoints() != null || resumeFrom() != null);
    require(
        params.getLocalPasses() == 0,
        "syncParallelism model: local passes need whole rows on each worker; clear localPasses");
    require(
        !params.isDefined(params.aggregation()) || params.getAggregation().equals("all-reduce"),
        "syncParallelism model: scores are always summed by all-reduce; clear aggregation");
    return new TrainingMethod.Sync(
        session.modelParallelTrainer(null), run -> new SyncSettings(run, algorithm()));
  }

  private TrainingMethod async() {
    Consistency consistency = consistency();
    boolean isAutomatic = params.getDeployment().equals("auto");
    ShardPlacement placement =
        isAutomatic && !params.isSet(params.numServers())
            ? ShardPlacement.planned()
            : new ShardPlacement(
                (int) valueOr(params.numServers(), 1),
                isAutomatic
                    ? Deployment.DRIVER
                    : OptionName.parse(Deployment.class, params.getDeployment()),
                List.of(),
                List.of());

    return new TrainingMethod.Async(
        new AsyncTrainer(),
        run ->
            AsyncSettings.of(run, placement, consistency)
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
    GossipAlgorithm algorithm = GossipAlgorithms.byName(gossipAlgorithm());
    String topology = valueOr(params.topology(), "exponential");
    boolean namesMixing =
        params.isDefined(params.mixing()) && !MixingSequences.isName(topology); // Has its own.
    String mixing = namesMixing ? params.getMixing() : null;
    return new TrainingMethod.Gossip(
        new GossipTrainer(),
        run ->
            new GossipSettings(
                run,
                GossipGraph.of(topology, run.numWorkers(), mixing, algorithm),
                algorithm,
                false,
                checkpoints(),
                resumeFrom()));
  }

  public @Nullable Checkpoints checkpoints() {
    if (!params.isDefined(params.checkpointDir())) {
      return null;
    }
    Duration every = Duration.ofNanos((long) Math.ceil(1e9 * params.getCheckpointSeconds()));
    return new Checkpoints(
        params.getCheckpointDir(), every, 0, Map.of(Checkpoints.ESTIMATOR, params.uid()));
  }

  public @Nullable String resumeFrom() {
    return params.isDefined(params.resumeFrom()) ? params.getResumeFrom() : null;
  }

  /** Steps as the params ask for them. */
  private Request.StepSettings steps() {
    return new Request.StepSettings(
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
  public RunSettings settings(int numWorkers, double epochs, SparkContext spark) {
    return new RunSettings(
        numWorkers,
        Budget.of(epochs, params.getTracePoints()),
        new Steps(0, StepSize.constant(1), new AdaGrad()),
        params.getSeed(),
        Stragglers.none(),
        maxWait(spark));
  }

  private Duration maxWait(SparkContext spark) {
    if (params.isDefined(params.maxWait())) {
      return Duration.ofMillis((long) Math.ceil(1000 * params.getMaxWait()));
    }
    return Timeouts.defaultMaxWait(spark.conf());
  }
}
