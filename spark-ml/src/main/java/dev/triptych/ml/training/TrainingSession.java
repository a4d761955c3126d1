package dev.triptych.ml.training;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.conditioning.Outliers;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Planner;
import dev.triptych.core.plan.Preparation;
import dev.triptych.core.plan.Replicas;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.plan.RowKind;
import dev.triptych.core.plan.Safeguards;
import dev.triptych.core.plan.ValidationRequest;
import dev.triptych.core.plan.Workload;
import dev.triptych.core.training.RunSettings;
import dev.triptych.ml.settings.Architecture;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import dev.triptych.ml.stored.LegacyCheckpoints;
import dev.triptych.ml.stored.SavedPlan;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.data.PreparedRows;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.ValidationRows;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.read.ReadFailure;
import dev.triptych.sync.ModelParallelTrainer;
import dev.triptych.sync.SyncSettings;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.jspecify.annotations.Nullable;

/**
 * Turns the rows of one problem into models. Every fit of an estimator, of {@code train} and of a
 * comparison is {@link #plan} with some {@link Settings}, followed by {@link Training#fit}. The
 * session runs the Spark jobs that the {@link Planner} needs, and owns the caches that they fill.
 * Fits with the same transform share their rows and their tuned step size. Not thread-safe.
 */
public final class TrainingSession implements AutoCloseable {
  private final TrainingProblem problem;
  private final Objective objective;

  private final long seed;
  private final Map<List<?>, Prepared> prepared = new HashMap<>();

  private final Map<List<?>, ValidationRows> heldOut = new HashMap<>();
  private final PreparedRows caches;
  private final @Nullable JavaRDD<ExampleBlock> givenValidation;
  private @Nullable JavaRDD<ExampleBlock> tracedTest;

  private @Nullable Resources simulated;
  private int @Nullable [] features;

  private record Prepared(TrainingData data, Workload work) {}

  /** Creates a session; runs no Spark job. The seed is that of tuning. */
  public TrainingSession(Objective objective, TrainingData data, long seed) {
    this(
        new TrainingProblem(
            objective,
            request -> data,
            null,
            () -> null,
            ValidationRequest.NONE,
            List.of(),
            false,
            null),
        data.asGiven("as loaded"),
        seed);
  }

  /** Creates a session for {@link #plan}, given the problem's rows as assigned to workers. */
  public TrainingSession(TrainingProblem problem, TrainingData input, long seed) {
    this.problem = problem;
    this.objective = problem.objective();
    this.caches = new PreparedRows(input, objective.model(), seed);
    this.givenValidation = problem.validation().get();
    this.seed = seed;
  }

  /** Supplies the feature behind each column of the rows, or null if none is left out. */
  public TrainingSession withFeatures(int @Nullable [] ofColumns) {
    features = ofColumns;
    return this;
  }

  /** Plans for a simulated cluster, or with null for the real one. */
  public TrainingSession withSimulated(@Nullable Resources cluster) {
    simulated = cluster;
    return this;
  }

  /** Supplies test rows whose loss fits without validation rows can record. */
  public TrainingSession withTracedTest(@Nullable JavaRDD<ExampleBlock> rows) {
    tracedTest = rows;
    return this;
  }

  /**
   * Prepares the rows and plans a fit. Unless the rows are shared, a new cache replaces the given
   * one.
   *
   * @param settings their steps are ignored, and so are their epochs unless the trace is exact
   */
  public PlannedRun plan(Settings asked, ModeRunner.Backend backend, RunSettings settings) {
    ModeRunner method = ModeRunner.of(asked, backend);
    Request given = method.request();
    Layout layout = caches.input().summary().layout();
    // In a comparison, full passes share the rows of replicas.
    Request request = safeguards(given).request();
    Replicas own = layout.replicasOf(request);
    return own == null
        ? planFor(given, method, settings.withWorkers(layout.workers().value()))
        : planFor(
            given,
            method.forReplicas(own.handOverArrays(request)),
            settings.withWorkers(layout.numTrainers()));
  }

  private PlannedRun planFor(Request given, ModeRunner method, RunSettings settings) {
    method.check(settings.numWorkers());
    int numWeights = objective.model().numParameters();
    caches.profile(given.statistics(numWeights));
    SparkContext spark = caches.input().blocks().context();
    Configuration hadoop = HadoopConf.of(spark);
    ModeRunner mode = method.resumingIfSaved(hadoop);
    SavedPlan saved = savedPlan(given, mode, hadoop);
    mode = mode.saving(saved.inherited());
    Guarded guarded = guarded(given, saved);
    Safeguards safeguards = guarded.safeguards;
    Variables variables = variables(safeguards, saved, guarded.training, settings.seed());
    // Before the preparation releases the cache that held-out rows come from.
    ValidationRows validation =
        validationRows(guarded.validation, variables.preparation, safeguards);
    ValidationRows test =
        validation == null && tracedTest != null && numWeights <= CostModel.MAX_COLLECTED_WEIGHTS
            ? load(tracedTest, variables.preparation, "test")
            : null;
    Prepared ready = prepare(safeguards, variables.rows, variables.preparation);
    FitClock.begin(FitClock.Stage.TUNING);
    Resources resources =
        simulated != null ? simulated : TaskSlots.resources(spark, TaskSlots.now(spark));
    Plan plan =
        Planner.plan(
            safeguards,
            variables.preparation,
            ready.work,
            resources,
            saved.steps(),
            saved.epochs(),
            validation == null ? null : validation.size());
    // Long-running synchronous tasks leave no slot to evaluate rows elsewhere.
    boolean isTraced = test != null && test.size().fitsDriver() && test.size().numRows() > 0;
    Plan placed = mode.placed(plan, ready.work, resources, saved.numShards());
    return new PlannedRun(
        placed,
        mode.memory(placed, resources),
        ready.data,
        validation,
        isTraced ? test : null,
        mode,
        settings,
        saved,
        problem.earlier());
  }

  private Safeguards safeguards(Request request) {
    return Planner.safeguards(
        request, objective.model(), caches.input().numRows(), caches.input().numStored());
  }

  private record Guarded(
      Safeguards safeguards, TrainingData training, @Nullable JavaRDD<ExampleBlock> validation) {}

  /** Holds out rows and limits outliers. */
  private Guarded guarded(Request given, SavedPlan saved) {
    TrainingData input = caches.input();
    RowKind kind = ModelFamily.of(objective.model()).rows();
    long numExamples = kind.hasExampleInEachValue() ? input.numStored() : input.numRows();
    Safeguards safeguards =
        safeguards(saved.restrict(given, numExamples, objective.model().numFeatureParameters()));
    boolean hasVectors = kind.hasFeaturesAndLabels();
    if (safeguards.heldOut().value() > 0 && saved.mayStratify() && hasVectors) {
      safeguards =
          saved.restrict(
              safeguards.stratified(
                  caches.labels(given.rows().areShared()).minoritySize(),
                  input.numRows(),
                  input.numStored()));
    }
    long numHeldOut = safeguards.heldOut().value();
    boolean groups = numHeldOut > 0 && hasVectors && saved.groupsRows(caches::hasCopies);
    Outliers outliers =
        examinesRows(safeguards, saved) ? caches.outliers(given.rows().areShared()) : null;
    PreparedRows.Split split =
        caches.holdOut(numHeldOut, groups ? Safeguards.Split.GROUPED : safeguards.split());
    safeguards = safeguards.with(safeguards.heldOut(), split.kind());
    JavaRDD<ExampleBlock> validation =
        safeguards.request().validationRequest().hasValidationRows()
            ? givenValidation
            : split.validation();
    return outliers == null
        ? new Guarded(safeguards, split.training(), validation)
        : new Guarded(
            safeguards.limiting(outliers.numFeatures()),
            split.training().limited(outliers),
            validation == null ? null : caches.limited(validation, outliers));
  }

  /** A learner's objective has its scale and its start from earlier batches. */
  private boolean examinesRows(Safeguards safeguards, SavedPlan saved) {
    return safeguards.isActive() && saved.isRobust() && !objective.isOfScaledFeatures();
  }

  private SavedPlan savedPlan(Request given, ModeRunner mode, Configuration hadoop) {
    SavedPlan saved = mode.saved(hadoop);
    saved.checkReplicas(caches.input().summary().layout());
    ValidationRequest asked = safeguards(given).request().validationRequest();
    return saved.continuable(
        mode.resumeFolder(), asked, objective, caches.input(), problem.factors(), features);
  }

  private record Variables(TrainingData rows, Preparation preparation) {}

  private Variables variables(
      Safeguards safeguards, SavedPlan saved, TrainingData rows, long runSeed) {
    Request request = safeguards.request();
    double[] start = saved.start();
    Objective minimized =
        safeguards.objective(
            start == null ? objective : objective.startingFrom(start), rows.summary());
    // The factors serve the objective's own penalty.
    double[] used = request.validationRequest().weightDecay() == null ? problem.factors() : null;
    LegacyCheckpoints.Match resumed = saved.variables(minimized, rows, used);
    Preparation preparation =
        resumed == null
            ? Planner.prepare(request, minimized, used, rows.summary())
            : Preparation.with(
                new Choice<>(resumed.transform(), Planner.RESUMED), request, rows.summary());
    if (simulated != null) {
      preparation = preparation.inRowOrder();
    }
    if (problem.isContinued() || start != null) {
      preparation = preparation.withTrainedStart();
    } else if (examinesRows(safeguards, saved)) {
      preparation = preparation.fromBaseRate(() -> caches.labels(true), runSeed);
    }
    return new Variables(resumed == null ? rows : resumed.rows(), preparation);
  }

  private @Nullable ValidationRows validationRows(
      @Nullable JavaRDD<ExampleBlock> blocks, Preparation preparation, Safeguards safeguards) {
    if (blocks == null) {
      return null;
    }
    ValidationRows rows =
        load(blocks, preparation, List.of(safeguards.heldOut().value(), safeguards.numLimited()));
    if (rows.size().numRows() == 0 && !safeguards.heldOut().reason().equals(Choice.SET)) {
      return null; // Repeated ratings stay together, so a few pairs may all be trained on.
    }
    require(
        rows.size().numRows() > 0,
        "%s: no row is left for validation; hold out more rows, or use fewer %s",
        Setting.VALIDATION,
        Setting.WORKERS);
    return rows;
  }

  /** Transforms held-out rows, once for all runs with this source and transform. */
  private ValidationRows load(
      JavaRDD<ExampleBlock> blocks, Preparation preparation, Object source) {
    FeatureTransform transform = preparation.transform().value();
    return heldOut.computeIfAbsent(
        Arrays.asList(source, transform.recipe()),
        key -> ReadFailure.unwrapped(() -> ValidationRows.of(caches.heldOut(blocks, transform))));
  }

  private Prepared prepare(Safeguards safeguards, TrainingData rows, Preparation preparation) {
    Request request = safeguards.request();
    FeatureTransform transform = preparation.transform().value();
    boolean isShared = request.rows().areShared();
    boolean withSample =
        isShared || (request.needsSample() && !(request.method().isLbfgs() && rows.isInPlace()));
    return prepared.computeIfAbsent(
        Arrays.asList(
            transform.recipe(),
            preparation.storage(),
            withSample,
            rows.numRows(),
            safeguards.numLimited()),
        key -> {
          TrainingData copy = caches.prepare(rows, preparation, withSample, isShared);
          TrainingData cached = safeguards.numLimited() > 0 ? copy.withUsualNorm() : copy;
          return new Prepared(
              cached,
              new Workload(
                  transform.objective(), cached.summary(), seed, cached::maxInverseFrequency));
        });
  }

  /**
   * Returns the objective in the user's variables, with the start that runs with these steps share.
   */
  public Objective objective(Settings steps) {
    Request request =
        ModeRunner.of(
                steps
                    .with(Keys.MODE, Architecture.SYNC)
                    .with(Keys.SYNC_ALGORITHM, SyncSettings.Algorithm.SGD)
                    .without(Keys.PARALLELISM))
            .request();
    caches.profile(request.statistics(objective.model().numParameters()));
    return Planner.prepare(request, objective, problem.factors(), caches.input().summary())
        .transform()
        .value()
        .original();
  }

  /** Returns a trainer that partitions the columns once for all runs of this session. */
  public ModelParallelTrainer modelParallelTrainer(@Nullable Consumer<SparseWeights> sink) {
    return new ModelParallelTrainer(caches::columns, sink);
  }

  /** Unpersists the copies of the data that this session made. */
  @Override
  public void close() {
    caches.close();
  }
}
