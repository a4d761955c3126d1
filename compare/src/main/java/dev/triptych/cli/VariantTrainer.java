package dev.triptych.cli;

import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Durability;
import dev.triptych.async.train.Transport;
import dev.triptych.async.train.WeightsSink;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.DivergenceRule;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.ml.training.ConvergencePolicy;
import dev.triptych.ml.training.Stopping;
import dev.triptych.ml.training.TrainingMethod;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.peer.MllibTrainer;
import dev.triptych.report.Level;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.Tuning;
import dev.triptych.spark.worker.TaskSlots;
import dev.triptych.sync.SyncSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Trains one problem in any mode. What the user leaves open it chooses: optimizer and steps for the
 * problem, and in an experiment of ours also how long runs may take, a slow worker and the pace.
 */
final class VariantTrainer {
  private static final Logger LOG = LoggerFactory.getLogger(VariantTrainer.class);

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

  /** Each snapshot costs a pass over the data. */
  private static final int SNAPSHOTS_OF_LARGE_DATA = 10;

  private final TrainingOptions options;
  private final Trainers trainers;
  private final LoadedProblem problem;
  private final @Nullable Location out;
  private final TrainingSession session;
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
    this.session =
        new TrainingSession(
            loaded.objective(), loaded.data(), options.run.requestedSteps(), options.run.seed);
    boolean isTuned = options.run.optimizer == null && !options.modes.equals(List.of(Mode.MLLIB));
    this.goal = options.compares && options.run.target == null ? goal(loaded) : null;
    this.problem = goal == null ? loaded : loaded.withOptimum(goal.optimum());
    this.paceNanos =
        !options.run.isSimulated && options.isOurExperiment() && isTuned
            ? pace(session.tuning())
            : 0;
  }

  private @Nullable Goal goal(LoadedProblem loaded) {
    try (TaskProgress progress = TaskProgress.ofTraining("the optimum")) {
      return Goal.of(loaded, session, trainers.sync(), options.run.settings(), progress);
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
    session.close();
  }

  /**
   * Trains as the variant says.
   *
   * @param keep whether the model is wanted, and not only the figures
   */
  TrainingRun train(Variant variant, boolean keep, ProgressListener progress) {
    RunSettings settings =
        options
            .run
            .settings()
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
    if (!options.compares && options.run.snapshots == null && Stopping.isLarge(problem.data())) {
      settings =
          settings.with(
              new Budget(settings.epochs(), settings.target(), null, SNAPSHOTS_OF_LARGE_DATA));
    }
    TrainingRun trained = train(variant, settings, keep, progress);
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
    RunSettings asked = session.withSteps(method(variant, false), options.run.settings());
    boolean fullBatch = variant.mode() == Mode.SYNC && !options.sync.algorithm().drawsMiniBatches();
    double epochsPerStep = fullBatch ? 0.1 : problem.data().epochsPerStep(asked.batchSize());
    RunSettings few =
        asked
            .with(
                Budget.of(
                    Math.min(asked.epochs(), WARM_UP_STEPS * epochsPerStep), asked.snapshots()))
            .with(Stragglers.none());
    TrainingRun unused = session.train(method(variant, false), few, ProgressListener.SILENT);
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

  private TrainingRun train(
      Variant variant, RunSettings settings, boolean keep, ProgressListener progress) {
    if (variant.mode() == Mode.MLLIB) {
      return DivergenceRule.judge(
          new MllibTrainer().train(problem.objective(), problem.data(), settings, progress));
    }
    TrainingMethod method = method(variant, keep);
    if (options.compares) {
      return session.train(method, settings, progress);
    }
    ConvergencePolicy policy =
        new ConvergencePolicy(
            options.run.epochs == null && !options.gossip.allowDisconnected,
            Stopping.of(
                problem.objective(),
                problem.data(),
                new StopRule(Integer.MAX_VALUE, options.sync.tolerance()),
                options.sync.tolerance != null),
            "--epochs",
            "--optimizer and --step-size",
            warning -> LOG.warn("{}: {}", variant.label(), warning));
    return session.fit(method, settings, policy, progress);
  }

  private TrainingMethod method(Variant variant, boolean keep) {
    Durability durability = durability(keep);
    return switch (variant.mode()) {
      case SYNC ->
          new TrainingMethod.Sync(
              trainers.sync(),
              options.sync.algorithm(),
              LOCAL_PASSES,
              run -> syncSettings(variant, run, keep));
      case ASYNC ->
          new TrainingMethod.Async(
              trainers.async(),
              options.async.consistency(),
              variant.transport(),
              durability.resumeFrom(),
              run -> asyncSettings(variant, run, keep));
      case GOSSIP ->
          new TrainingMethod.Gossip(
              trainers.gossip(),
              GossipAlgorithms.byName(variant.way()),
              durability.resumeFrom(),
              run -> options.gossip.settings(run, variant.way(), durability));
      case MLLIB -> throw new IllegalArgumentException("MLlib chooses its own method");
    };
  }

  /** Returns true if the convergence check of {@code train} needs the weights on the driver. */
  private boolean checksWeights() {
    return !options.compares
        && problem.objective().model().numParameters() <= ConvergencePolicy.MAX_PROBED_PARAMETERS;
  }

  private boolean hasFewWeights() {
    return problem.objective().model().numParameters() <= TrainingOptions.MAX_COLLECTED;
  }

  /** Synchronous weights come to the driver when they are few, or are there anyway. */
  private SyncSettings syncSettings(Variant variant, RunSettings settings, boolean keep) {
    SyncSettings all =
        options.sync.settings(settings, options.gossip.localSteps, variant.aggregation());
    return checksWeights() || (keep && hasFewWeights()) ? all : all.withoutWeights();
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
    if (!checksWeights() && (!keep || !wanted)) {
      return all.withWeightsTo(WeightsSink.none());
    }
    // Only the driver can convert weights back from conditioned variables.
    boolean mayBeConditioned = model.numParameters() <= TrainingSession.MAX_CONDITIONED_PARAMETERS;
    if (folder == null || hasFewWeights() || mayBeConditioned || !(model instanceof LinearModel)) {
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
