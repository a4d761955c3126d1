package dev.triptych.core.plan;

import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.Steps;
import org.jspecify.annotations.Nullable;

/**
 * Turns a request into a {@link Plan}. Preparation takes up to three Spark jobs, and each step here
 * uses what the jobs before it have found:
 *
 * <ol>
 *   <li>{@link #safeguards} and {@link #layout}, from the size of the input: the algorithm,
 *       held-out rows, workers, and whether rows are shuffled.
 *   <li>{@link #prepare}, from the statistics of the features: the transform and the cache.
 *   <li>{@link #plan}, from a sample of the prepared rows: steps, messages and phases.
 * </ol>
 */
public final class Planner {
  /** The reason of a value that a checkpoint has stored. */
  public static final String RESUMED = "as in the checkpoint";

  /** The line of a plan that starts from an initial model. */
  public static final Decision TRAINED_START =
      new Decision("Start", "the initial model", Choice.SET);

  private Planner() {}

  /** Decides how to prevent overfitting. The later steps take its request. */
  public static Safeguards safeguards(Request request, Model model, long numRows, long numStored) {
    return ModelFamily.of(model).rows().safeguards(request, model, numRows, numStored);
  }

  /** Assigns the rows to workers. */
  public static Layout layout(Request request, Layout.Input input, Resources resources) {
    long numWeights = (long) input.numFeatures() * input.weightsPerFeature();
    return Layout.of(
        Safeguards.of(request, input.numRows(), input.numStored(), numWeights), input, resources);
  }

  /**
   * Chooses the variables and the cache that training uses.
   *
   * @param factors null, or by feature: the objective refers to the values times these, as with
   *     MLlib's {@code standardization}
   * @param data with a profile
   */
  public static Preparation prepare(
      Request request, Objective objective, double @Nullable [] factors, DataSummary data) {
    return Preparation.with(
        Preparation.transform(request, objective, factors, data), request, data);
  }

  /**
   * Completes the plan.
   *
   * @param work the prepared problem, with a sample if the request {@linkplain Request#needsSample
   *     needs one}
   * @param saved the steps of a checkpoint that the run resumes
   * @param savedEpochs its epochs, or null
   * @param validationSize null without validation rows
   */
  public static Plan plan(
      Safeguards safeguards,
      Preparation preparation,
      Workload work,
      Resources resources,
      Request.StepSettings saved,
      @Nullable Double savedEpochs,
      ValidationPlan.@Nullable Size validationSize) {
    Request request = safeguards.request();
    ValidationPlan validation =
        validationSize == null ? null : ValidationPlan.of(request, work, validationSize);
    Method method = request.method();
    Objective objective = work.objective();
    int localPasses = request.maxLocalPasses();
    boolean mayWarmStart =
        !method.isModelParallel()
            && LbfgsPlan.obstacleToWarmStart(
                    objective, work.data().layout().inPlace().value(), localPasses)
                == null;
    Choice<Double> epochs = MainRun.epochs(safeguards, work, validation != null, savedEpochs);
    Replicas layout = work.data().layout().replicasOf(request);
    ReplicaPlan replicas =
        layout == null ? null : ReplicaPlan.of(layout, safeguards, saved, work, epochs.value());
    StepPlan stepPlan =
        replicas != null
            ? StepPlan.ofReplicas(replicas, safeguards, saved, work)
            : StepPlan.of(
                safeguards, saved, work, epochs.value(), mayWarmStart || !method.isLbfgs());
    Steps steps = stepPlan.steps();
    MainRun main = MainRun.of(request, work, epochs, steps.optimizer().averages());

    LbfgsPlan lbfgs = null;
    if (method.isLbfgs()) {
      lbfgs =
          method.isModelParallel() || method.isSharded()
              ? new LbfgsPlan(
                  new Choice<>(
                      0,
                      method.isSharded()
                          ? "local passes need all weights"
                          : "local passes need whole rows"),
                  null,
                  // Nothing else corrects the scale of sharded features.
                  method.isSharded()
                      || LbfgsPlan.hasDiagonalPreconditioner(objective.model(), localPasses))
              : LbfgsPlan.of(
                  objective, work.data(), localPasses, steps.batchSize(), epochs.value());
    }
    boolean isAsync =
        method.family().usesServers() || method.family() == Method.Family.SHARED_MEMORY;
    if (!isAsync && !method.family().isSync() && !request.has(Request.Option.SIMULATED)) {
      Messages.checkGossip(request, replicas != null, work.numWeights(), resources);
    }
    return new Plan(
        safeguards,
        validation,
        work.data(),
        preparation,
        stepPlan,
        lbfgs,
        method.family().isSync()
            ? Messages.aggregation(safeguards, validation, method.isLbfgs(), work, resources)
            : null,
        !isAsync
            ? null
            : replicas != null
                ? new Choice<>(false, "replicas choose their own keys")
                : Messages.areSparse(work, steps, method.pushEvery()),
        main,
        Finish.of(
            safeguards,
            validation,
            work,
            resources,
            steps.optimizer(),
            main,
            preparation.transform().value().hasTrainedStart()),
        replicas,
        null);
  }
}
