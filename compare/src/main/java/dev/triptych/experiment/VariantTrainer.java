package dev.triptych.experiment;

import dev.triptych.async.train.AsyncSettings.WeightsSink;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.MemoryPlan.LowerBound;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Preparation;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.DivergenceRule;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.experiment.ResultSink.Trained;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import dev.triptych.ml.training.ModeRunner;
import dev.triptych.ml.training.PlannedRun;
import dev.triptych.ml.training.Training;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.HeapLimit;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.worker.NetworkMeasurement;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncSettings.Aggregation;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Trains the variants of an experiment in a session on one loaded problem. Not thread-safe. */
final class VariantTrainer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ExperimentRunner.class);
  private static final double DEFAULT_SLOWDOWN = 5;
  private static final int SAMPLED_ROWS = 256;
  private static final int WARM_UP_STEPS = 6;
  private static final double WARM_UP_FULL_PASSES = 4;

  /** A warm run may be faster than its warm-up, and must still get all its time. */
  private static final double EPOCH_MARGIN = 1.5;

  private final Experiment experiment;
  private final LoadedProblem problem;
  final TrainingSession session;
  private final ResultSink sink;
  // Of mini-batch modes, by label, from their warm-up.
  private final Map<String, Double> secondsPerEpoch = new HashMap<>();
  private final Map<String, Training> previews = new HashMap<>();
  private final Map<String, Boolean> collected = new HashMap<>();
  private @Nullable SparseWeights sparseWeights;
  private @Nullable QualityTarget stop;

  VariantTrainer(Experiment given, LoadedProblem problem, ResultSink sink) {
    this.experiment = given.withWorkers(problem.layout().numTrainers());
    this.problem = problem;
    this.session = problem.newSession(experiment);
    this.sink = sink;
  }

  /** Returns true if every step reads all rows, which also yields the objective. */
  boolean takesFullPasses(Variant variant) {
    SyncSettings.Algorithm algorithm = variant.settings(experiment).get(Keys.SYNC_ALGORITHM);
    Training planned = previews.get(variant.label());
    Plan plan = planned == null ? null : planned.plan();
    boolean replacesLbfgs =
        algorithm == SyncSettings.Algorithm.LBFGS && plan != null && plan.lbfgs() == null;
    return variant.mode() == Mode.MLLIB
        || (variant.mode() == Mode.SYNC && !algorithm.drawsMiniBatches() && !replacesLbfgs);
  }

  /** Returns the plan of a variant in a race; the first call prepares the data. */
  Training preview(Variant variant) {
    RunSettings settings = experiment.run();
    return previews.computeIfAbsent(
        variant.label(),
        label ->
            plan(
                variant, settings.with(settings.budget().withEpochs(RunLimits.MAX_EPOCHS)), false));
  }

  /** Runs a variant untimed, with its real steps, for about {@code seconds} at most. */
  void warmUp(Variant variant, double seconds, ProgressListener progress) {
    RunSettings settings = experiment.run().with(Stragglers.none());
    Plan plan = plan(variant, settings, false).plan();
    int batchSize = plan == null ? 0 : plan.steps().batchSize().value();
    boolean isFull = takesFullPasses(variant);
    // A time limit splits a run into jobs, but also makes its trace cheaper.
    Double limit =
        isFull || CostModel.isLongPass(problem.data().numStored()) ? (Double) seconds : null;
    long start = System.nanoTime();
    double perEpoch =
        WarmUp.run(
            epochs ->
                secondsPerEpoch(
                    fit(
                        variant,
                        plan(
                            variant,
                            settings.budget(),
                            settings.with(new Budget(epochs, null, limit, 4)),
                            false),
                        progress)),
            isFull ? WARM_UP_FULL_PASSES : WARM_UP_STEPS * problem.data().epochsPerStep(batchSize),
            isFull ? Math.min(settings.epochs(), WARM_UP_FULL_PASSES) : settings.epochs(),
            () -> seconds - (double) (System.nanoTime() - start) / 1e9);
    if (!isFull) {
      secondsPerEpoch.put(variant.label(), perEpoch);
    }
  }

  /** Runs a variant untimed exactly as it will be timed, unless that takes too long. */
  void rehearse(Variant variant, Budget budget, ProgressListener progress) {
    double firstCheck =
        takesFullPasses(variant)
            ? 0
            : secondsPerEpoch.getOrDefault(variant.label(), Double.POSITIVE_INFINITY) / 2;
    if (firstCheck <= Objects.requireNonNull(budget.maxSeconds())) {
      Trained unused = train(variant, 0, budget, false, progress);
    }
  }

  /** Returns the delays of a run; a comparison adds a straggler if the user named none. */
  Stragglers stragglers(Variant variant, int repetition) {
    Stragglers asked = experiment.stragglers();
    Map<Integer, Double> factors =
        !variant.slowed()
            ? Map.of()
            : asked.anySlow()
                ? asked.factors()
                : Map.of(experiment.workers() - 1, DEFAULT_SLOWDOWN);
    return variant.mode() == Mode.MLLIB
        ? Stragglers.none()
        : asked.withSlowWorkers(factors).withSeed(asked.seed() + repetition);
  }

  /** Ends all later runs at this validation loss. */
  void stopAt(double loss) {
    stop = new QualityTarget(null, loss);
  }

  /** Returns the plan of a training, after preparing its data. */
  List<Decision> explain() {
    Variant variant = Variant.all(experiment).get(0);
    return variant.mode() == Mode.MLLIB
        ? List.of(new Decision("Solver", "MLlib", Choice.SET))
        : plan(variant, experiment.run(), true).decisions();
  }

  /**
   * Runs a training to its end, with no limit but those of its settings; {@code keep} if the model
   * is wanted.
   */
  Trained fit(Variant variant, int repetition, boolean keep, ProgressListener progress) {
    RunLimits limits = new RunLimits(experiment, problem, null, RunLimits.HeldOutUse.NONE);
    return train(
        variant, repetition, limits.of(variant, false, Double.POSITIVE_INFINITY), keep, progress);
  }

  /** Trains once; {@code keep} if the model is wanted as well as the times. */
  Trained train(
      Variant variant, int repetition, Budget budget, boolean keep, ProgressListener progress) {
    sparseWeights = null;
    RunSettings settings =
        experiment
            .run()
            .with(budget)
            .with(stragglers(variant, repetition))
            .withSeed(experiment.seed() + repetition);
    if (variant.mode() == Mode.MLLIB) {
      Model model = problem.objective().model();
      HeapLimit.check(
          "mllib", new LowerBound(CostModel.LBFGS_VECTORS, 1, 0), model, problem.data());
      TrainingRun run =
          MllibTrainer.train(problem.objective(), problem.data(), settings.seed(), progress);
      return new Trained(DivergenceRule.judge(run), model, null);
    }
    Double cut = epochsInTime(variant, budget);
    Training planned =
        plan(variant, budget, cut == null ? settings : settings.with(budget.withEpochs(cut)), keep);
    if (stop != null) {
      planned.stopAt(stop);
    }
    TrainingRun run = measured(variant, planned, progress);
    if (cut != null) {
      secondsPerEpoch.put(variant.label(), secondsPerEpoch(run));
      run = run.withSetting("epochs", String.valueOf(budget.epochs()));
      run =
          run.stopReason() == StopReason.COMPLETED
              ? run.withStopReason(StopReason.OUT_OF_TIME)
              : run;
    }
    run = stop == null ? run : run.withSetting(Run.HELD_OUT_STOP, stop.toString());
    return new Trained(run, planned.model(), sparseWeights);
  }

  private Training plan(Variant variant, RunSettings settings, boolean keep) {
    return plan(variant, settings.budget(), settings, keep);
  }

  /**
   * Prepares the data for a variant, and plans the steps for a budget that the run may not use up.
   */
  private Training plan(Variant variant, Budget whole, RunSettings settings, boolean keep) {
    Settings own =
        variant.settings(experiment).with(Keys.TARGET, new Keys.Target(whole.target(), null));
    Settings fit =
        experiment.ofFit(
            own.replacing(Keys.EPOCHS, whole.epochs()), problem.training().validationRequest());
    // Warm-ups and control runs are neither saved nor resumed.
    fit = keep ? fit : fit.withoutCheckpoints();
    if (problem.alternates(variant)) {
      return Objects.requireNonNull(problem.training().ownSolver())
          .plan(ModeRunner.of(fit).request(), settings, fit.checkpoints(), fit.find(Keys.RESUME));
    }
    fit = fit.with(Keys.OUTPUT, fit.get(Keys.OUTPUT).streaming(!collects(variant)));
    PlannedRun planned =
        session.plan(
            variant.mode() == Mode.SYNC ? inOwnFolder(fit) : fit,
            backend(variant, whole, keep),
            settings);
    ModelMemory.check(experiment, variant, planned, problem);
    return planned;
  }

  private TrainingRun measured(Variant variant, Training planned, ProgressListener progress) {
    try (NetworkMeasurement network =
        experiment.simulated() != null || !experiment.compares()
            ? null
            : NetworkMeasurement.start(problem.data().blocks().context())) {
      TrainingRun run = fit(variant, planned, progress);
      return network == null ? run : run.withCounters(network.counters());
    }
  }

  private static TrainingRun fit(Variant variant, Training planned, ProgressListener progress) {
    return planned.fit(progress, warning -> LOG.warn("{}: {}", variant.label(), warning));
  }

  /**
   * Trainers check their time every half epoch, so a slower mode is limited by epochs; else null.
   */
  private @Nullable Double epochsInTime(Variant variant, Budget budget) {
    Double perEpoch = secondsPerEpoch.get(variant.label());
    if (budget.maxSeconds() == null || perEpoch == null || !experiment.isAdaptive()) {
      return null;
    }
    double epochs = EPOCH_MARGIN * budget.maxSeconds() / perEpoch;
    return epochs < Math.min(0.5, budget.epochs()) ? (Double) Math.max(1e-6, epochs) : null;
  }

  private static double secondsPerEpoch(TrainingRun run) {
    return run.trainSeconds() / Math.max(1e-9, run.trace().get(run.trace().size() - 1).epochs());
  }

  private ModeRunner.Backend backend(Variant variant, Budget budget, boolean keep) {
    // Saving can wait until after the timed runs, because the non-zero weights are on the driver.
    boolean isSavedSparse = keep && experiment.savesModels() && !collects(variant);
    return new ModeRunner.Backend(
        experiment.simulated(),
        variant.isModelParallel()
            ? session.modelParallelTrainer(
                isSavedSparse ? weights -> sparseWeights = weights : null)
            : null,
        variant.mode() == Mode.SYNC ? syncSink(variant, keep) : asyncSink(variant, budget, keep));
  }

  /** A race has a second sync run, which must not write to the first one's folder. */
  private Settings inOwnFolder(Settings given) {
    Aggregation first = Variant.aggregations(experiment).get(0);
    Aggregation own = Objects.requireNonNullElse(given.find(Keys.AGGREGATION), first);
    Settings settings = given;
    for (Key<String> key : List.of(Keys.CHECKPOINT_DIR, Keys.RESUME)) {
      if (given.isSet(key) && own != first) {
        settings = settings.with(key, given.get(key) + "/" + own.optionName());
      }
    }
    // Sync often ends before its first checkpoint, and must not keep other modes from resuming.
    if (settings.isSet(Keys.RESUME)
        && experiment.compares()
        && !ModeRunner.of(settings)
            .saved(HadoopConf.of(problem.data().blocks().context()))
            .exists()) {
      LOG.warn("--resume: sync has no checkpoint and starts from the beginning");
      return settings.without(Keys.RESUME);
    }
    return settings;
  }

  /** Returns true if the last phases of {@code train} may need the weights on the driver. */
  private boolean checksWeights(Variant variant) {
    return !experiment.compares() && collects(variant);
  }

  /** Returns true if the weights of a variant end on the driver, where they can be converted. */
  private boolean collects(Variant variant) {
    return collected.computeIfAbsent(
        variant.label(),
        label ->
            Preparation.needsDriver(
                experiment.request(variant),
                problem.objective().model(),
                () -> ExampleBlock.concat(problem.data().sample(SAMPLED_ROWS))));
  }

  /** Synchronous weights come to the driver if it needs them, or saves them. */
  private @Nullable WeightsSink syncSink(Variant variant, boolean keep) {
    boolean isSaved = experiment.savesModels() && !variant.isModelParallel();
    return checksWeights(variant) || (keep && (isSaved || collects(variant)))
        ? null
        : WeightsSink.none();
  }

  /** Asynchronous weights come to the driver if it needs them, and somebody wants them. */
  private @Nullable WeightsSink asyncSink(Variant variant, Budget budget, boolean keep) {
    WeightsSink served = sink.servedWeights(variant.label());
    boolean wanted = served != null || (collects(variant) && problem.facts().testRows() != null);
    boolean isChecked = checksWeights(variant) || (budget.checksTrace() && collects(variant));
    if (!isChecked && (!keep || !wanted)) {
      return WeightsSink.none();
    }
    boolean isLinear = ModelFamily.of(problem.objective().model()).has(ModelFamily.Trait.LINEAR);
    return collects(variant) || !isLinear ? null : served;
  }

  @Override
  public void close() {
    session.close();
  }
}
