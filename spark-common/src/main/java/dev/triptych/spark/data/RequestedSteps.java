package dev.triptych.spark.data;

import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.AutoStepSize;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.StepPlan;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import org.jspecify.annotations.Nullable;

/**
 * The steps that a user asks for on the command line or of an estimator. What is null is chosen:
 * where there is no optimizer {@link Tuning} can find everything, else the data's scale decides.
 *
 * @param optimizer rule that applies gradients
 * @param stepSize initial step size
 * @param schedule how it falls
 * @param batchSize examples per worker and mini-batch, 0 for all
 */
public record RequestedSteps(
    @Nullable Optimizer optimizer,
    @Nullable Double stepSize,
    StepSize.@Nullable Schedule schedule,
    @Nullable Integer batchSize) {

  /** Leaves everything to be chosen. */
  public static final RequestedSteps NONE = new RequestedSteps(null, null, null, null);

  /** Returns true if the request refers to the scale of the data as given. */
  public boolean fixesScale() {
    return optimizer != null || stepSize != null;
  }

  /** The run with what the user asks for in the place of its own steps. */
  public RunSettings over(RunSettings run) {
    return run.with(
        new Steps(
            batchSize == null ? run.batchSize() : batchSize,
            new StepSize(
                schedule == null ? run.stepSize().schedule() : schedule,
                stepSize == null ? run.stepSize().initial() : stepSize),
            optimizer == null ? run.optimizer() : optimizer));
  }

  /**
   * The run with steps of a size that follows from the scale of the data.
   *
   * @param plainly whether plain gradient steps of constant size are the algorithm's custom
   */
  public RunSettings byScale(
      RunSettings run, Objective objective, TrainingData data, boolean plainly) {
    Optimizer rule = optimizer != null ? optimizer : plainly ? new Sgd() : new AdaGrad();
    double stepSize =
        StepPlan.stepSizeByScale(rule, objective, SummarizedData.of(data, "").summary());
    StepSize usual =
        new StepSize(
            plainly ? StepSize.Schedule.CONSTANT : AutoStepSize.schedule(rule.name()), stepSize);
    return over(run.with(new Steps(StepPlan.USUAL_BATCH, usual, rule)));
  }

  /** Returns these steps for the planner. */
  public Request.StepSettings settings() {
    return new Request.StepSettings(optimizer, stepSize, schedule, batchSize);
  }
}
