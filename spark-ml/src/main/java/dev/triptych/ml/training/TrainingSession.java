package dev.triptych.ml.training;

import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.DivergenceRule;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Fingerprint;
import dev.triptych.spark.data.ColumnPartitions;
import dev.triptych.spark.data.RequestedSteps;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.data.Tuning;
import dev.triptych.sync.ModelParallelTrainer;
import dev.triptych.sync.SyncTrainer;
import dev.triptych.sync.VirtualSyncTrainer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Trains one problem with any {@link TrainingMethod}: conditions it, chooses the steps that the
 * user left open, runs the trainer and converts the result back. Conditioning and tuning happen
 * once, on first use. An explicit optimizer or step size refers to the problem as given and turns
 * both off. Not thread-safe.
 */
public final class TrainingSession implements AutoCloseable {
  /**
   * Larger models are trained in their original variables, so their weights can be saved straight
   * from the parameter servers.
   */
  public static final int MAX_CONDITIONED_PARAMETERS = 1 << 22;

  /** Fewer weights stay in the CPU cache in row order too. */
  private static final int MIN_TRANSPOSED_FEATURES = 1 << 12;

  private final Problem given;
  private final RequestedSteps requested;
  private final long seed;
  private final List<TrainingData> copies = new ArrayList<>();
  private final Map<ColumnPartitions.Request, ColumnPartitions> columns = new HashMap<>();
  private @Nullable Conditioning conditioning;
  private @Nullable Tuning tuning;
  private @Nullable Problem byColumn;

  private record Plan(Problem problem, RunSettings settings) {}

  /** Creates a session; runs no Spark job. The seed is that of tuning. */
  public TrainingSession(
      Objective objective, TrainingData data, RequestedSteps requested, long seed) {
    this.given = Problem.of(objective, data);
    this.requested = requested;
    this.seed = seed;
  }

  /** Returns the objective in the user's variables, with the start that the runs share. */
  public Objective objective() {
    return conditioning().original().objective();
  }

  /** Returns the steps that suit the conditioned problem. */
  public Tuning tuning() {
    if (tuning == null) {
      Problem problem = conditioning().conditioned();
      tuning = Tuning.withoutScaling(problem.objective(), problem.data(), seed);
    }
    return tuning;
  }

  /** Returns a trainer that partitions the columns once for all runs of this session. */
  public ModelParallelTrainer modelParallelTrainer(@Nullable Consumer<SparseWeights> sink) {
    return new ModelParallelTrainer(
        request -> columns.computeIfAbsent(request, ColumnPartitions::new), sink);
  }

  /** Returns the settings with the steps that {@link #train} would take. */
  public RunSettings withSteps(TrainingMethod method, RunSettings settings) {
    return plan(method, settings).settings();
  }

  /** Runs the method and nothing else, as a comparison needs it. Ignores the settings' steps. */
  public TrainingRun train(TrainingMethod method, RunSettings settings, ProgressListener progress) {
    return train(method, settings, settings.budget(), progress);
  }

  /** Takes the steps that suit {@code settings}, but ends as {@code budget} says. */
  public TrainingRun train(
      TrainingMethod method, RunSettings settings, Budget budget, ProgressListener progress) {
    Plan plan = inBestOrder(method, plan(method, settings), TrainingData::copyInColumnOrder);
    return plan.problem()
        .restore(
            run(method, new Plan(plan.problem(), plan.settings().with(budget)), progress),
            budget.target());
  }

  /**
   * Runs the method for the sake of its model, which is then checked by the policy. If training
   * needs the data in another form, that replaces the given cache.
   */
  public TrainingRun fit(
      TrainingMethod method,
      RunSettings settings,
      ConvergencePolicy policy,
      ProgressListener progress) {
    Plan plan = withOneCopy(method, plan(method, settings));
    if (policy.mayRefine()) {
      plan = new Plan(plan.problem(), policy.stop().apply(method, plan.settings()));
    }
    TrainingRun run = run(method, plan, progress);
    if (run.stopReason() == StopReason.COMPLETED) {
      run = new Convergence(plan.problem(), plan.settings(), requested, policy).finish(method, run);
    }
    return plan.problem().restore(run, settings.target());
  }

  private Plan withOneCopy(TrainingMethod method, Plan plan) {
    if (!plan.problem().conditioning().isEmpty()) {
      given.data().blocks().unpersist(false);
    }
    return inBestOrder(method, plan, TrainingData::inColumnOrder);
  }

  private Plan inBestOrder(
      TrainingMethod method, Plan plan, UnaryOperator<TrainingData> transpose) {
    Problem problem = plan.problem();
    boolean drawsMiniBatches =
        plan.settings().optimizer().averages()
            && SyncTrainer.canStartLocally(problem.objective(), problem.data());
    if (!method.isLbfgs()
        || method.isModelParallel()
        || (method instanceof TrainingMethod.Sync sync
            && sync.trainer() instanceof VirtualSyncTrainer)
        || drawsMiniBatches
        || !prefersColumnOrder(problem.objective().model(), problem.data())) {
      return plan;
    }
    if (byColumn == null) {
      byColumn =
          new Problem(
              problem.objective(),
              transpose.apply(problem.data()),
              problem.toOriginal(),
              problem.labelUnit(),
              problem.conditioning());
      copies.add(byColumn.data());
    }
    return new Plan(byColumn, plan.settings());
  }

  /** Returns true if {@link #fit} with L-BFGS caches this data in column order. */
  public static boolean prefersColumnOrder(Model model, TrainingData data) {
    return model instanceof LinearModel
        && data.numFeatures() > MIN_TRANSPOSED_FEATURES
        && data.numFeatures() <= data.numStored()
        && 2 * data.numStored() < data.numRows() * data.numFeatures();
  }

  private static TrainingRun run(TrainingMethod method, Plan plan, ProgressListener progress) {
    Problem problem = plan.problem();
    return DivergenceRule.judge(
        method.train(
            problem.objective(),
            problem.data(),
            problem.convert(plan.settings()),
            problem.convert(progress)));
  }

  private Conditioning conditioning() {
    if (conditioning == null) {
      conditioning =
          requested.fixesScale() ? new Conditioning(given, given) : Conditioning.of(given);
      if (!conditioning.conditioned().conditioning().isEmpty()) {
        copies.add(conditioning.conditioned().data());
      }
    }
    return conditioning;
  }

  private Plan plan(TrainingMethod method, RunSettings settings) {
    String directory = method.resumeDirectory();
    if (directory == null) {
      return forLargeRun(method, newPlan(method, settings));
    }
    Map<String, String> saved =
        CheckpointDirectory.newestFingerprint(
            directory, given.data().blocks().context().hadoopConfiguration());
    Plan plan = untunedPlan(method, settings, saved);
    plan = plan != null ? plan : legacyPlan(method, settings, saved);
    plan = plan != null ? plan : newPlan(method, settings);
    boolean beganUnadapted =
        String.valueOf(plan.settings().batchSize()).equals(saved.get("batch"))
            && String.valueOf(plan.settings().stepSize().initial()).equals(saved.get("step-size"));
    return beganUnadapted ? plan : forLargeRun(method, plan);
  }

  private Plan forLargeRun(TrainingMethod method, Plan plan) {
    return requested.equals(RequestedSteps.NONE)
        ? new Plan(
            plan.problem(),
            new LargeRunSteps(plan.problem(), method, this::tuning).apply(plan.settings()))
        : plan;
  }

  private Plan newPlan(TrainingMethod method, RunSettings settings) {
    RunSettings tuned = requested.optimizer() == null ? method.tuned(this::tuning, settings) : null;
    if (tuned != null) {
      return new Plan(conditioning().conditioned(), requested.over(tuned));
    }
    if (method.isLbfgs() && conditioning == null && !Conditioning.mayHelpLbfgs(given)) {
      return untuned(method, settings, given);
    }
    Conditioning both = conditioning();
    return untuned(
        method, settings, method.supportsScaling() ? both.conditioned() : both.original());
  }

  private Plan untuned(TrainingMethod method, RunSettings settings, Problem problem) {
    return new Plan(
        problem,
        requested.byScale(settings, problem.objective(), problem.data(), method.takesPlainSteps()));
  }

  /**
   * Returns the plan of a run that began without tuning or conditioning, as all runs in state
   * format 2 did, or null for any other checkpoint.
   */
  private @Nullable Plan untunedPlan(
      TrainingMethod method, RunSettings settings, Map<String, String> saved) {
    // Format 2 decayed the step size by default even where the method now keeps it constant.
    boolean plain = method.takesPlainSteps() && "constant".equals(saved.get("schedule"));
    RunSettings run = requested.byScale(settings, given.objective(), given.data(), plain);
    double stepSize = Double.parseDouble(saved.getOrDefault("step-size", "NaN"));
    // An automatic step size depends on a sum over partitions, so it repeats only up to rounding.
    if (!run.optimizer().toString().equals(saved.get("optimizer"))
        || !(Math.abs(stepSize / run.stepSize().initial() - 1) < 1e-9)) {
      return null;
    }
    run = new RequestedSteps(null, stepSize, null, null).over(run);
    return Fingerprint.haveSameVariables(
            Fingerprint.of(given.objective(), given.data(), run), saved)
        ? new Plan(given, run)
        : null;
  }

  /**
   * Returns the plan of a checkpoint that was written in the variables of {@link Tuning#of}, as the
   * first releases did, or null for any other checkpoint. A manifest has a checksum of the
   * transformed data, so a trainer refuses weights in variables other than its own.
   */
  private @Nullable Plan legacyPlan(
      TrainingMethod method, RunSettings settings, Map<String, String> saved) {
    if (requested.fixesScale()) {
      return null;
    }
    Tuning legacy = Tuning.of(given.objective(), given.data(), seed);
    RunSettings tuned = method.tuned(() -> legacy, settings);
    double[] scale = tuned == null ? null : legacy.scale();
    Problem problem = given;
    if (scale != null) {
      Objective scaled = given.objective().ofScaledFeatures(scale);
      problem = new Problem(scaled, given.data().scaled(scale), scaled::original, 1, "scaled");
      copies.add(problem.data());
    }
    Plan plan =
        tuned == null ? untuned(method, settings, given) : new Plan(problem, requested.over(tuned));
    Map<String, String> expected =
        Fingerprint.of(problem.objective(), problem.data(), plan.settings());
    if (Fingerprint.haveSameVariables(expected, saved)) {
      return plan;
    }
    if (scale != null) {
      problem.data().unpersist();
    }
    return null;
  }

  /** Unpersists the copies of the data that this session made. */
  @Override
  public void close() {
    copies.forEach(TrainingData::unpersist);
    columns.values().forEach(ColumnPartitions::close);
  }
}
