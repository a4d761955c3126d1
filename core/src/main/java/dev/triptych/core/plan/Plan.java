package dev.triptych.core.plan;

import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.model.Objective;
import dev.triptych.core.stealing.WorkScheduler;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.Steps;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Every decision about one run, each with its reason.
 *
 * @param validation null if the run is not validated
 * @param data after the preparation
 * @param lbfgs null for other algorithms
 * @param aggregation null unless the mode is sync
 * @param servers null unless the plan places the parameter servers
 */
public record Plan(
    Safeguards safeguards,
    @Nullable ValidationPlan validation,
    DataSummary data,
    Preparation preparation,
    StepPlan steps,
    @Nullable LbfgsPlan lbfgs,
    @Nullable Choice<String> aggregation,
    MainRun main,
    Finish finish,
    @Nullable ServerPlan servers) {

  /** Returns the same plan with these servers. */
  public Plan with(ServerPlan placed) {
    return new Plan(
        safeguards, validation, data, preparation, steps, lbfgs, aggregation, main, finish, placed);
  }

  /**
   * Refuses a model that gossip nodes could not send to each other or to the driver.
   *
   * @param bytesPerWeight in a message
   */
  public void checkGossip(int bytesPerWeight, Resources resources) {
    if (!Messages.areAsync(request().method())) {
      Messages.checkGossip(
          transform().objective().model().numParameters(), bytesPerWeight, resources);
    }
  }

  /** Returns true if the weights and the validation stay away from the driver during training. */
  public boolean hasServersOnExecutors() {
    return servers != null && servers.areOnExecutors().value();
  }

  /**
   * Returns when a fit is validated. Async replicas and gossip in rounds continue meanwhile, unless
   * they must stop for the objective anyway, or the driver cannot take their weights.
   */
  public Budget.Checks checks() {
    if (validation == null) {
      return Budget.Checks.NONE;
    }
    Method.Family mode = request().method().family();
    boolean isGossip = mode.isGossipInRounds();
    long numCopies = isGossip ? numTrainers() : 1;
    boolean isLive =
        (isGossip || (mode == Method.Family.SERVER && steps.outer().local().sendsChanges()))
            && validation.isOnDriver()
            && !hasServersOnExecutors()
            && numCopies * transform().objective().model().numParameters()
                <= CostModel.MAX_COLLECTED_WEIGHTS
            && !request().hasExactTrace()
            && request().limits().target() == null
            && main.plateauTolerance() == 0;
    return isLive ? Budget.Checks.LIVE : Budget.Checks.EPOCHS;
  }

  /** Returns true if the main run can level off above an optimum that L-BFGS would reach. */
  public boolean hasConvexReplicas() {
    return steps.outer().local().sendsChanges() && family().has(ModelFamily.Trait.CONVEX);
  }

  /**
   * Returns true if the refinement starts anew after mini-batches have diverged. With planned
   * steps, one far row and an exponential link can cause that, and the user has no step size to
   * lower.
   */
  public boolean refinesAfterDivergence() {
    return finish.refinement().value() && request().steps().stepSize() == null;
  }

  /** Returns the replicas, or without them the workers. */
  public int numTrainers() {
    return steps.count();
  }

  /** Returns the steps of the mode's trainer, which for replicas are their rounds. */
  public Steps trainerSteps() {
    Choice<Boolean> stealing = stealsWork();
    return steps.outer().withPinnedRows(stealing != null && !stealing.value());
  }

  /**
   * Returns whether fast workers take over the rows of slow ones, or null if no worker can get
   * ahead.
   */
  @Nullable Choice<Boolean> stealsWork() {
    Method method = request().method();
    int count = numTrainers();
    if (count == 1
        || (method.family() != Method.Family.SERVER
            && method.family() != Method.Family.PAIRWISE_GOSSIP)) {
      return null;
    } else if (request().rows().balancing() == Request.Balancing.NONE) {
      return new Choice<>(false, Choice.SET);
    }
    return WorkScheduler.fills(steps.steps(), data.numRows() / count)
        ? new Choice<>(true, "every row counts about once per epoch")
        : new Choice<>(false, "a mini-batch has all rows of a worker");
  }

  public Request request() {
    return safeguards.request();
  }

  /** Returns the family of the model that trainers see. */
  public ModelFamily family() {
    return ModelFamily.of(transform().objective().model());
  }

  public FeatureTransform transform() {
    return preparation.transform().value();
  }

  /** Returns the objective that trainers minimize and trace. */
  public Objective tracedObjective() {
    return transform()
        .objective()
        .withTraceStride(objectiveStride())
        .withSinglePrecision(isSinglePrecision());
  }

  /**
   * Returns from one row in how many the trace estimates the objective. A comparison ranks by it.
   */
  int objectiveStride() {
    if (validation != null) {
      return validation.objectiveStride();
    }
    return family().estimatesTrace(request(), data)
        ? ValidationPlan.stride(request(), data.numRows())
        : 1;
  }

  /** Returns true if a network computes mini-batch gradients in float32. */
  boolean isSinglePrecision() {
    FlexibleSteps own = family().steps(safeguards);
    return own != null
        && own.roundsGradients(data, steps.batchSize().value() / trainerSteps().cores());
  }

  public int warmStartPasses() {
    return lbfgs == null ? 0 : lbfgs.warmStartPasses().value();
  }

  /** Returns the plan as the lines that users read. */
  public List<Decision> decisions() {
    return family().describe(this, PlanText.of(this));
  }
}
