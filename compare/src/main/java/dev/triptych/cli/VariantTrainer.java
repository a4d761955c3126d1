package dev.triptych.cli;

import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Durability;
import dev.triptych.async.train.Transport;
import dev.triptych.async.train.WeightsSink;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.DivergenceRule;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.peer.MllibTrainer;
import dev.triptych.report.Level;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.RequestedSteps;
import dev.triptych.spark.data.Tuning;
import dev.triptych.spark.worker.TaskSlots;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncSettings.Algorithm;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Trains one problem in any mode. What the user leaves open it chooses: optimizer and steps for the
 * problem, and in an experiment of ours also how long runs may take, a slow worker and the pace.
 */
final class VariantTrainer {
  private static final int WARM_UP_STEPS = 40;

  /** Ends runs that come to no goal. */
  private static final double MOST_EPOCHS = 200;

  /** The same where one process computes the gradients of all workers. */
  private static final double MOST_SIMULATED_EPOCHS = 30;

  /** How many times as long as the first the others may take. */
  private static final double PATIENCE = 10;

  private static final double LEAST_SECONDS = 1;
  private static final double USUAL_SLOWNESS = 5;

  /** Seconds for a pass: long beside what Spark needs to start a task. */
  private static final double LEAST_PACE = 0.15;

  /** Time for a pass over the time that it takes when workers share the cores. */
  private static final double ROOM_PER_PASS = 3;

  /** After three L-BFGS goes on faster than further ones. */
  private static final int LOCAL_PASSES = 3;

  private final TrainingOptions options;
  private final Trainers trainers;
  private final LoadedProblem problem;
  private final @Nullable Location out;
  // Null while the user names the optimizer.
  private final @Nullable Tuning tuning;
  // The problem that the tuned optimizer trains on, if features are of very unlike size.
  private final @Nullable LoadedProblem scaled;
  // Null where nobody asks for the optimum, or it cannot be known.
  private final @Nullable Goal goal;
  private final long paceNanos;
  // Of the fastest to come to the headline's level, on even workers and with slow ones.
  private final Map<Boolean, Double> secondsOfFirst = new HashMap<>();

  /**
   * @param out folder for models that the driver does not collect; null where none is saved
   */
  VariantTrainer(
      TrainingOptions options, Trainers trainers, LoadedProblem asLoaded, @Nullable Location out) {
    LoadedProblem loaded =
        options.run.isSimulated ? asLoaded.gathered(options.run.workers) : asLoaded;
    this.options = options;
    this.trainers = trainers;
    this.out = out;
    Tuning found =
        options.run.optimizer == null && !options.modes.equals(List.of(Mode.MLLIB))
            ? Tuning.of(loaded.objective(), loaded.data(), options.run.seed)
            : null;
    double[] scale = found == null || options.run.stepSize != null ? null : found.scale();
    this.tuning = found;
    this.scaled = scale == null ? null : loaded.scaled(scale);
    this.goal = options.compares && options.run.target == null ? goal(loaded) : null;
    this.problem = goal == null ? loaded : loaded.withOptimum(goal.optimum());
    this.paceNanos =
        !options.run.isSimulated && options.isOurExperiment() && found != null ? pace(found) : 0;
  }

  private @Nullable Goal goal(LoadedProblem loaded) {
    try (TaskProgress progress = TaskProgress.ofTraining("the optimum")) {
      return Goal.of(loaded, trainers.sync(), options.run.settings(), progress);
    }
  }

  /** Lets workers that share cores behave like machines of their own; 0 where each has one. */
  private long pace(Tuning tuned) {
    int workers = options.run.workers;
    int slots = Math.max(1, TaskSlots.now(problem.data().blocks().context()));
    double pass = tuned.secondsPerExample() * problem.data().numRows() / workers;
    double crowding = (double) workers / slots;
    return crowding > 1 ? (long) (1e9 * Math.max(LEAST_PACE, ROOM_PER_PASS * crowding * pass)) : 0;
  }

  /** The problem, its optimum known if that was wanted and can be. */
  LoadedProblem problem() {
    return problem;
  }

  /** Gives the executors' memory back; for a session that lives on. */
  void unpersist() {
    problem.data().unpersist();
    if (scaled != null) {
      scaled.data().unpersist();
    }
  }

  /**
   * Trains as the variant says.
   *
   * @param keep whether the model is wanted, and not only the figures
   */
  TrainingRun train(Variant variant, boolean keep, ProgressListener progress) {
    RunSettings settings =
        settings(variant)
            .with(stragglers(variant))
            .withSeed(options.run.seed + variant.repetition());
    Double end = objectiveAt(Level.FINEST);
    if (options.isOurExperiment() && end != null) {
      Double first = secondsOfFirst.get(variant.slowed());
      Double most =
          first == null
              ? null
              : (Double) Math.max(options.run.isSimulated ? 0 : LEAST_SECONDS, PATIENCE * first);
      double epochs = options.run.isSimulated ? MOST_SIMULATED_EPOCHS : MOST_EPOCHS;
      settings = settings.with(new Budget(epochs, end, most, settings.snapshots()));
    }
    TrainingRun trained = DivergenceRule.judge(train(variant, settings, keep, progress));
    Double level = objectiveAt(Level.HEADLINE);
    Double seconds = level == null ? null : trained.secondsTo(level);
    if (seconds != null && variant.mode() != Mode.MLLIB) {
      secondsOfFirst.merge(variant.slowed(), seconds, Math::min);
    }
    return trained;
  }

  /** The target if there is one, else that of the level; null where the optimum is unknown. */
  private @Nullable Double objectiveAt(double level) {
    return goal == null ? options.run.target : (Double) goal.objective(level);
  }

  /**
   * A few steps of a mode that nobody measures, so that the first mode does not pay for loading
   * classes and compiling them.
   */
  void warmUp(Variant variant) {
    if (variant.mode() == Mode.MLLIB || options.run.isSimulated) {
      return;
    }
    RunSettings asked = settings(variant);
    boolean fullBatch = variant.mode() == Mode.SYNC && !options.sync.algorithm().drawsMiniBatches();
    double epochsPerStep = fullBatch ? 0.1 : problem.data().epochsPerStep(asked.batchSize());
    RunSettings few =
        asked
            .with(
                Budget.of(
                    Math.min(asked.epochs(), WARM_UP_STEPS * epochsPerStep), asked.snapshots()))
            .with(Stragglers.none());
    TrainingRun unused = train(variant, few, false, ProgressListener.SILENT);
  }

  /** As asked; in an experiment of ours with a pace and a slow worker that nobody asked for. */
  private Stragglers stragglers(Variant variant) {
    Stragglers asked = options.run.stragglers(options.run.seed + variant.repetition());
    if (paceNanos > 0 && options.run.pace == null && options.run.computeDelay == null) {
      asked = Stragglers.paced(paceNanos, asked.factors());
    }
    if (!variant.slowed()) {
      return asked.withoutSlowWorkers();
    }
    return asked.anySlow()
        ? asked
        : asked.withSlowWorkers(Map.of(options.run.workers - 1, USUAL_SLOWNESS));
  }

  /** With optimizer, step size and mini-batch for this kind of run, unless the user names them. */
  private RunSettings settings(Variant variant) {
    RunSettings open = options.run.settings();
    RunSettings tuned = tuning == null ? null : tuned(tuning, variant, open);
    RequestedSteps requested = options.run.requestedSteps();
    return tuned != null
        ? requested.over(tuned)
        : requested.byScale(open, problem.objective(), problem.data(), takesPlainSteps(variant));
  }

  /** Null where the tuned optimizer cannot be used. */
  private @Nullable RunSettings tuned(Tuning found, Variant variant, RunSettings open) {
    return switch (variant.mode()) {
      case SYNC -> options.sync.algorithm() == Algorithm.LBFGS ? found.synchronous(open) : null;
      case ASYNC -> {
        int numInFlight = options.async.consistency().averagesClocks() ? 1 : options.run.workers;
        yield variant.transport() == Transport.SOCKET
            ? found.asynchronous(open, numInFlight)
            : null;
      }
      case GOSSIP ->
          GossipAlgorithms.byName(variant.way()) instanceof RoundAlgorithm rounds
                  && rounds.usesOptimizer()
              ? found.gossip(open, rounds.tracksGradients())
              : null;
      case MLLIB -> null;
    };
  }

  /** Whether plain gradient steps of constant size are the algorithm's custom. */
  private boolean takesPlainSteps(Variant variant) {
    Algorithm algorithm = options.sync.algorithm();
    return switch (variant.mode()) {
      case SYNC -> !algorithm.drawsMiniBatches() || algorithm == Algorithm.SVRG;
      case GOSSIP -> !GossipAlgorithms.byName(variant.way()).usesOptimizer();
      case ASYNC, MLLIB -> false;
    };
  }

  private TrainingRun train(
      Variant variant, RunSettings settings, boolean keep, ProgressListener progress) {
    LoadedProblem on = scaled != null && settings.optimizer().averages() ? scaled : problem;
    Objective objective = on.objective();
    TrainingRun trained =
        switch (variant.mode()) {
          case SYNC ->
              trainers
                  .sync()
                  .train(objective, on.data(), syncSettings(variant, settings, keep), progress);
          case ASYNC ->
              trainers
                  .async()
                  .train(objective, on.data(), asyncSettings(variant, settings, keep), progress);
          case GOSSIP ->
              trainers
                  .gossip()
                  .train(
                      objective,
                      on.data(),
                      options.gossip.settings(settings, variant.way(), durability(keep)),
                      progress);
          case MLLIB -> new MllibTrainer().train(objective, on.data(), settings, progress);
        };
    double[] weights = trained.weights();
    return on == problem || weights == null
        ? trained
        : trained.withWeights(objective.original(weights));
  }

  private boolean hasFewWeights() {
    return problem.objective().model().numParameters() <= TrainingOptions.MAX_COLLECTED;
  }

  /** Synchronous weights come to the driver when they are few, or are there anyway. */
  private SyncSettings syncSettings(Variant variant, RunSettings settings, boolean keep) {
    SyncSettings all =
        options.sync.settings(settings, options.gossip.localSteps, variant.aggregation());
    if (settings.optimizer().averages()) {
      all = all.withLocalPasses(LOCAL_PASSES);
    }
    return keep && hasFewWeights() ? all : all.withoutWeights();
  }

  /** Asynchronous weights come to the driver when somebody wants them and they are few. */
  private AsyncSettings asyncSettings(Variant variant, RunSettings settings, boolean keep) {
    AsyncSettings all = options.async.settings(settings, variant.transport());
    if (variant.transport() == Transport.SOCKET) {
      all = all.withDurability(durability(keep));
    }
    Model model = problem.objective().model();
    Location folder = options.noWeights ? null : out;
    boolean wanted = folder != null || (hasFewWeights() && problem.data().test() != null);
    if (!keep || !wanted) {
      return all.withWeightsTo(WeightsSink.none());
    }
    if (folder == null || hasFewWeights() || !(model instanceof LinearModel)) {
      return all; // Saved or evaluated on the driver.
    }
    return all.withWeightsTo(
        weights -> ModelFiles.save(model, problem.input(), weights, folder, variant.label()));
  }

  /** Warm-ups and control runs are neither saved nor resumed. */
  private Durability durability(boolean keep) {
    Durability all = options.async.durability();
    return keep ? all : Durability.none().withReplicas(all.replicas());
  }
}
