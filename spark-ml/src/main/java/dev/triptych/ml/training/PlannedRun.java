package dev.triptych.ml.training;

import dev.triptych.core.Setting;
import dev.triptych.core.SettingMessage;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.MemoryPlan;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Planner;
import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.DivergenceRule;
import dev.triptych.core.training.ExecutedPlan;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.BestConstant;
import dev.triptych.spark.evaluate.ValidationRows;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.api.java.JavaRDD;
import org.jspecify.annotations.Nullable;

/** A plan with its prepared data, ready to run its phases. Valid while its session is open. */
public final class PlannedRun implements Training {
  /** The key in a run's settings that says how L-BFGS continued it; absent if it did not. */
  public static final String REFINEMENT = "refinement";

  /** The key in a run's settings that has its final result on the validation rows. */
  public static final String VALIDATION = "validation";

  private final Plan plan;
  private final MemoryPlan memory;
  private final TrainingData data;
  private final @Nullable ValidationRows validationRows;
  private final @Nullable ValidationRows testRows;
  private final RunSettings settings;
  private final SavedPlan saved;
  private final List<Decision> earlier;
  private ModeRunner mode;
  private @Nullable TrainingRun fitted;
  private @Nullable QualityTarget stop;

  PlannedRun(
      Plan plan,
      MemoryPlan memory,
      TrainingData data,
      @Nullable ValidationRows validationRows,
      @Nullable ValidationRows testRows,
      ModeRunner mode,
      RunSettings settings,
      SavedPlan saved,
      List<Decision> earlier) {
    this.earlier = earlier;
    this.plan = plan;
    this.memory = memory;
    this.data = data;
    this.validationRows = validationRows;
    this.testRows = testRows;
    this.mode = mode;
    this.settings = settings.with(plan.trainerSteps());
    this.saved = saved;
  }

  @Override
  public Plan plan() {
    return plan;
  }

  @Override
  public List<Decision> decisions() {
    List<Decision> lines = memory.addTo(ListUtils.union(earlier, plan.decisions()));
    if (saved.start() != null) {
      String start =
          String.format(Locale.ROOT, "the weights after %.1f epochs", saved.earlierEpochs());
      return ListUtils.union(lines, List.of(new Decision("Start", start, Planner.RESUMED)));
    }
    return plan.transform().hasTrainedStart()
        ? ListUtils.union(lines, List.of(Planner.TRAINED_START))
        : lines;
  }

  @Override
  public Model model() {
    return plan.transform().original().model();
  }

  @Override
  public boolean isValidated() {
    return validationRows != null;
  }

  /** Returns the training rows in the plan's variables. */
  public TrainingData data() {
    return data;
  }

  @Override
  public boolean hasHeldOutRows() {
    return validationRows != null || testRows != null;
  }

  @Override
  public double heldOutMetricOfConstant() {
    if (plan.family().popularity() != null) {
      return 1 - Objects.requireNonNull(heldOutLossOfConstant());
    }
    ValidationRows rows =
        Objects.requireNonNull(validationRows != null ? validationRows : testRows);
    LabelKind labels = plan.transform().objective().model().labelKind();
    return plan.transform().labelUnit()
        * Objects.requireNonNull(
            rows.labels(labels).constantMetrics().get(Metric.usualFor(labels)));
  }

  @Override
  public @Nullable Double heldOutLossOfConstant() {
    ValidationRows rows =
        Objects.requireNonNull(validationRows != null ? validationRows : testRows);
    Model model = plan.transform().objective().model();
    if (plan.family().popularity() != null) {
      return ValidationRows.ofPopular(model, data.blocks(), rows.blocks()).loss();
    }
    BestConstant constant = BestConstant.of(model, data.blocks());
    double unit = plan.transform().labelUnit();
    if (constant != null) {
      return unit
          * unit
          * constant.lossSum(rows.blocks())
          / rows.labels(model.labelKind()).weight();
    }
    double[] weights =
        plan.family().constantWeights(ValidationRows.labels(data.blocks(), model.labelKind()));
    return weights == null ? null : (Double) (unit * unit * rows.evaluate(model, weights).loss());
  }

  @Override
  public void stopAt(QualityTarget quality) {
    stop = quality;
  }

  @Override
  public TrainingRun train(Budget budget, ProgressListener progress) {
    UserUnits units = new UserUnits(plan.transform());
    RunSettings run = settings.with(units.convert(budget));
    if (!budget.checksTrace()) {
      return units.restore(main(run, units.convert(progress)), budget.target());
    }
    Phases phases = new Phases(plan.tracedObjective(), data);
    ValidatedFit validated =
        validationRows != null
            ? ValidatedFit.begin(plan, phases, validationRows, mode, false)
            : ValidatedFit.passive(plan, phases, Objects.requireNonNull(testRows));
    if (stop != null) {
      validated.validator().stopAt(stop.inUnit(plan.transform().labelUnit()));
    }
    TrainingRun result =
        validated.annotate(main(run, units.convert(validated.offeredBy(progress))));
    if (validationRows != null && result.stopReason() != StopReason.DIVERGED) {
      result = validated.withValidatedEnd(validated.select(result));
    }
    return units.restore(validated.withStart(result, run.seed()), budget.target());
  }

  @Override
  public TrainingRun fit(ProgressListener progress, Consumer<SettingMessage> warnings) {
    mode = mode.claimingDirectory(data.blocks().context());
    if (saved.start() != null) {
      warnings.accept(
          new SettingMessage(
              "%s: continuing from the checkpoint's weights after %.1f epochs; the optimizer restarts, because it ran under another plan",
              Setting.RESUME, saved.earlierEpochs()));
    }
    UserUnits units = new UserUnits(plan.transform());
    Budget given = settings.budget();
    RunSettings run =
        settings.with(
            units.convert(
                new Budget(
                    plan.main().epochs().value(),
                    given.target(),
                    given.maxSeconds(),
                    given.snapshots(),
                    plan.main().plateauTolerance(),
                    validationRows == null ? Budget.Checks.NONE : Budget.Checks.EPOCHS)));
    boolean resumes = saved.isRefinement() && plan.finish().refinement().value();
    Phases phases = new Phases(plan.tracedObjective(), data);
    ValidatedFit validated =
        validationRows == null
            ? null
            : ValidatedFit.begin(plan, phases, validationRows, mode, resumes);
    ProgressListener listener =
        units.convert(validated == null ? progress : validated.offeredBy(progress));
    FinalPhases rest =
        new FinalPhases(
            plan,
            phases,
            run,
            mode,
            validated,
            listener,
            FitClock.isRepetition() ? unused -> {} : warnings);
    TrainingRun result;
    if (resumes) {
      result = rest.resume();
    } else {
      result = FitClock.timed(() -> main(run, listener));
      result = validated == null ? result : validated.annotate(result);
      result =
          result.stopReason() == StopReason.COMPLETED ? rest.after(result) : rest.afterStop(result);
    }
    result =
        validated == null ? result : validated.withCheckedTarget(result, run.budget().target());
    fitted = result;
    return units.restore(result, given.target());
  }

  /**
   * Evaluates the linear regression that {@link #fit} found, also on held-out rows; a Spark job.
   */
  public Residuals residuals() {
    double[] weights = Objects.requireNonNull(fitted).collectedWeights();
    JavaRDD<ExampleBlock> rows =
        validationRows == null || plan.safeguards().heldOut().value() == 0
            ? data.blocks()
            : data.blocks().union(validationRows.blocks());
    return Residuals.of(rows, data.numFeatures(), weights, plan.transform().labelUnit());
  }

  /** Trains for the epochs that remain after the earlier ones, but for one at least. */
  private TrainingRun main(RunSettings run, ProgressListener progress) {
    double done = saved.earlierEpochs();
    if (done == 0 && saved.start() == null) {
      return main(mode, run, progress);
    }
    TrainingRun rest =
        main(
            saved.start() == null ? mode : mode.withoutResuming(),
            run.with(run.budget().withEpochs(Math.max(1, run.epochs() - done))),
            progress);
    return rest.withTrace(rest.trace().stream().map(point -> after(done, point)).toList())
        .withSetting("resumed", "yes");
  }

  private static TracePoint after(double epochs, TracePoint point) {
    Progress at = point.progress();
    return new TracePoint(
        new Progress(at.updates(), at.seconds(), epochs + at.epochs(), at.bytes()),
        point.objective(),
        point.testMetric(),
        point.consensusDistance(),
        point.maxStaleness(),
        point.nodeObjectives(),
        point.validation());
  }

  private TrainingRun main(ModeRunner runner, RunSettings run, ProgressListener progress) {
    // Each pass of the warm start is one update.
    long numWarm = Math.min(plan.warmStartPasses(), Math.round(run.epochs()) - 1);
    ProgressListener listener = numWarm > 0 ? new WarmStartListener(progress, numWarm) : progress;
    TrainingRun result =
        DivergenceRule.judge(
            runner.train(
                plan,
                plan.steps() instanceof ReplicaPlan ? data.ofReplicas(plan.numTrainers()) : data,
                run,
                listener));
    NavigableMap<Long, Phase> phases =
        new TreeMap<>(Map.of(0L, numWarm > 0 ? Phase.WARM_START : Phase.MAIN));
    if (numWarm > 0 && result.updates() > numWarm) {
      phases.put(numWarm + 1, Phase.MAIN);
    }
    return result.withPlan(new ExecutedPlan(decisions(), phases));
  }

  /** Reports the beginning of the warm start, and of L-BFGS after it. */
  private static final class WarmStartListener extends ForwardingListener {
    private final long numPasses;
    private boolean isOver;

    WarmStartListener(ProgressListener next, long numPasses) {
      super(next);
      this.numPasses = numPasses;
      next.began(Phase.WARM_START);
    }

    @Override
    public synchronized void progressed(double epochsDone, double epochs) {
      if (!isOver && epochsDone > (double) numPasses) {
        isOver = true;
        began(Phase.MAIN);
      }
      super.progressed(epochsDone, epochs);
    }
  }
}
