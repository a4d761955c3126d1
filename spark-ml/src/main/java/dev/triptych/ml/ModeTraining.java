package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.train.AsyncSettings.WeightsSink;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.incremental.IncrementalPlan;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Sharding;
import dev.triptych.core.plan.ValidationRequest;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.gossip.mixing.MixingSequences;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import dev.triptych.ml.stored.SavedPlan;
import dev.triptych.ml.training.ModeRunner;
import dev.triptych.ml.training.PlannedRun;
import dev.triptych.ml.training.ProgressDisplay;
import dev.triptych.ml.training.TrainingProblem;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.spark.Trainer;
import dev.triptych.spark.checkpoint.FingerprintMismatch;
import dev.triptych.spark.cluster.Timeouts;
import dev.triptych.spark.data.HeapLimit;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.sync.ModelParallelTrainer;
import dev.triptych.sync.ShardedTrainer;
import dev.triptych.sync.SyncSettings;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Translates an estimator's params into a request and a trainer, and executes the plan. */
public final class ModeTraining {
  private static final Logger LOG = LoggerFactory.getLogger(ModeTraining.class);

  /** For tests only, whose data is too small for the planner to choose several cores. */
  private static final String TEST_CORES = "spark.triptych.testing.replicaCores";

  private final ModeParams<?> params;
  private final @Nullable ShardedTrainer sharded;
  private final int @Nullable [] features;
  private FitCheckpoints checkpoints;
  private @Nullable Table table;

  /** A model that is a distributed table. It gets the weights that never reach the driver. */
  interface Table extends WeightsSink {
    /** Receives the plan whose run may call {@link #save}. */
    void expect(Plan plan);
  }

  public ModeTraining(ModeParams<?> params) {
    this(params, null, null);
  }

  /**
   * Takes what reading the rows has decided.
   *
   * @param sharded replaces the synchronous trainer, if the planner has chosen {@link Sharding}
   * @param features the feature behind each column of the rows, or null if none is left out
   */
  ModeTraining(ModeParams<?> params, @Nullable ShardedTrainer sharded, int @Nullable [] features) {
    this.params = params;
    this.sharded = sharded;
    this.features = features;
    this.checkpoints = FitCheckpoints.of(params);
  }

  /** Plans for a model that is a table, and returns this. */
  ModeTraining filling(Table model) {
    table = model;
    return this;
  }

  /**
   * Chooses this fit's checkpoints among those of the estimator's other fits.
   *
   * @param input identifies the rows in any order; asked only by a fit with checkpoints
   */
  public void findCheckpoints(Supplier<String> input) {
    checkpoints = FitCheckpoints.of(params, input);
  }

  /**
   * Returns the solver of a problem. Its run throws {@code IllegalStateException} if it diverges.
   *
   * @param result makes the result of a run, while its rows are still cached
   */
  public <T> Solver<T> solver(
      TrainingProblem problem, BiFunction<PlannedRun, TrainingRun, T> result) {
    return new Solver<>(
        () -> restarting(() -> withPlan(problem, run -> result.apply(run, fit(run)))),
        () -> withPlan(problem, PlannedRun::decisions),
        () -> problem);
  }

  /**
   * Fits from the beginning if a restarted job cannot continue its own checkpoint. Rows that arrive
   * in another order are held out differently, and earlier epochs would have trained on them.
   */
  private <T> T restarting(Supplier<T> fit) {
    try {
      return fit.get();
    } catch (InvalidInputException e) {
      FitCheckpoints anew = checkpoints.anew();
      if (anew == null || !(e.getCause() instanceof FingerprintMismatch)) {
        throw e;
      }
      LOG.warn(
          "{}: the rows arrive in another order than for the checkpoint; starting from the beginning",
          params.uid());
      checkpoints = anew;
      return fit.get();
    }
  }

  /** Prepares the data, whose caches last until the action returns. */
  <T> T withPlan(TrainingProblem problem, Function<PlannedRun, T> action) {
    Objective objective = problem.objective();
    ValidationRequest asked = problem.validationRequest();
    Settings settings =
        settings(asked)
            .with(
                Keys.VALIDATION_REQUEST,
                objective.prior() == null ? asked : IncrementalPlan.ofBatch(asked));
    TrainingData data =
        problem
            .rows()
            .apply(ModeRunner.of(settings, new ModeRunner.Backend(null, sharded, null)).request());
    try (TrainingSession session =
        new TrainingSession(
                problem.after(ConfiguredDefaults.current().lines(params)), data, params.getSeed())
            .withFeatures(features)) {
      if (params.isModelParallel()) {
        ModelParallelTrainer.check(objective.model());
        require(
            params.getLocalPasses() == 0,
            "syncParallelism model: local passes need whole rows on each worker; clear localPasses");
      }
      Trainer<SyncSettings> sync =
          params.isModelParallel() ? session.modelParallelTrainer(null) : sharded;

      boolean staysOnServers =
          ModeRunner.of(settings)
              .request()
              .fillsTableFromServers(objective.model().numParameters());
      PlannedRun planned =
          session.plan(
              settings,
              new ModeRunner.Backend(null, sync, staysOnServers ? table : null),
              settings.run(data.numWorkers()));
      if (table != null) {
        planned.memory().requireRoomForTable(planned.plan());
        table.expect(planned.plan());
      }
      HeapLimit.check(params.getMode(), planned.memory().least(), objective.model(), data);
      return action.apply(planned);
    }
  }

  private TrainingRun fit(PlannedRun planned) {
    Solver.log(params, planned.decisions());
    IgnoredParams.warn(params, planned.plan());
    Map<Setting, String> names = new HashMap<>(ParamNames.NAMES);
    if (planned.plan().lbfgs() != null
        || (planned.plan().safeguards().isActive() && !params.isSet(params.epochs()))) {
      names.put(Setting.EPOCHS, "maxIter");
    }
    TrainingRun run =
        planned.fit(
            ProgressDisplay.current(),
            warning -> LOG.warn("{}: {}", params.uid(), warning.spelled(names)));
    if (run.stopReason() == StopReason.DIVERGED) {
      throw new IllegalStateException(
          params.uid()
              + ": training diverged at update "
              + run.divergedAtUpdate()
              + "; try a smaller stepSize");
    }
    return run;
  }

  /**
   * Returns the params as they are now, with MLlib's defaults: L-BFGS always has an iteration
   * limit, and no warm start.
   */
  public Settings settings() {
    Integer iterations = Math.min(params.maxLbfgsIterations(), Integer.MAX_VALUE - 1);
    Settings given =
        checkpoints
            .applyTo(KeyParams.settings(params))
            .withDefault(Keys.MAX_WAIT, Timeouts.defaultMaxWait(SparkContext.getOrCreate().conf()))
            .withDefault(
                Keys.EPOCHS,
                params.iteratesInEpochs() ? (Double) (double) params.getMaxIter() : null)
            .withDefault(Keys.TOLERANCE, params.getTol())
            .with(Keys.TOLERANCE, isSet("tol") ? (Double) params.getTol() : null)
            .withDefault(Keys.MAX_ITERATIONS, iterations)
            .with(Keys.MAX_ITERATIONS, isSet("maxIter") ? iterations : null)
            .withDefault(Keys.LOCAL_PASSES, 0)
            .with(Keys.OUTPUT, table == null ? null : Request.Output.TABLE)
            .withDefault(Keys.STEP_RULES, new Request.StepRules(false, true));
    boolean hasOwnWeights = MixingSequences.isName(given.get(Keys.TOPOLOGY));
    return hasOwnWeights ? given.without(Keys.MIXING) : given;
  }

  /** See {@link ModeRunner#balancesLoad}. */
  public boolean balancesLoad() {
    return ModeRunner.of(settings()).balancesLoad();
  }

  /** Returns the plan of the checkpoint that the fit resumes. */
  public SavedPlan saved() {
    return ModeRunner.of(settings()).saved(HadoopConf.of(SparkContext.getOrCreate()));
  }

  public Request request(ValidationRequest validationRequest) {
    return ModeRunner.of(settings(validationRequest)).request();
  }

  /** Returns the settings of a fit, with the layout that the params or a checkpoint fix. */
  private Settings settings(ValidationRequest validationRequest) {
    Settings all =
        settings()
            .with(Keys.FIXED_WORKERS, workers())
            .with(Keys.LAYOUT, replicas(validationRequest))
            .with(Keys.VALIDATION_REQUEST, validationRequest);
    return ((Trainable<?>) params).alwaysUsesStepSize() ? all : all.withoutForeignStepSize();
  }

  /** Returns null to leave the workers to the planner. A checkpoint of mini-batches fixes them. */
  @Nullable Choice<Integer> workers() {
    return params.isDefined(params.numWorkers())
        ? new Choice<>(params.getNumWorkers(), Choice.SET)
        : saved().workers();
  }

  /** Returns null for model parallelism, and for a checkpoint of workers. */
  private @Nullable ReplicaRequest replicas(ValidationRequest validationRequest) {
    Key<?> conflict =
        settings().with(Keys.CAN_OVERFIT, validationRequest.canOverfit()).conflictWithReplicas();
    if (conflict != null) {
      return params.isModelParallel() ? null : ReplicaRequest.ruledOutBy(conflict.paramName());
    }
    ReplicaRequest request = saved().replicas(settings().find(Keys.MODEL_REPLICAS));
    int cores = SparkContext.getOrCreate().conf().getInt(TEST_CORES, 0);
    return request == null || cores < 1
        ? request
        : new ReplicaRequest(
            request.count(), request.saved(), null, new Choice<>(cores, "set by " + TEST_CORES));
  }

  /**
   * Translates the params that concern overfitting.
   *
   * @param weightDecay what {@code regParam} means for a factorization, or null for an L2 penalty
   */
  public ValidationRequest validationRequest(Model model, @Nullable WeightDecay weightDecay) {
    return ModelFamily.metricOf(model).isRanking()
        ? ValidationRequest.NONE
        : new ValidationRequest(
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

  private boolean isSet(String name) {
    return params.hasParam(name) && params.isSet(params.getParam(name));
  }
}
