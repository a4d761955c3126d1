package dev.triptych.core.plan;

import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Decision;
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
    return ModelFamily.of(model).rows().safeguards(request, numRows, numStored);
  }

  /** Assigns the rows to workers. */
  public static Layout layout(Request request, Layout.Input input, Resources resources) {
    return Layout.of(Safeguards.of(request, input.numRows(), input.numStored()), input, resources);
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
    Choice<Double> epochs = MainRun.epochs(safeguards, work, validation != null, savedEpochs);

    StepPlan steps = work.data().layout().steps(safeguards, saved, work, epochs.value());

    boolean hasTrainedStart = preparation.transform().value().hasTrainedStart();
    Finish finish =
        Finish.of(safeguards, validation, work, resources, steps.outer(), hasTrainedStart);
    MainRun main = MainRun.of(request, work, epochs, steps.optimizer().value().averages());
    if (finish.refinement().value() && validation == null) {
      main = main.beforeRefinement(request, work.objective(), savedEpochs != null);
    }
    return new Plan(
        safeguards,
        validation,
        work.data(),
        preparation,
        steps,
        method.isLbfgs()
            ? LbfgsPlan.of(request, work, steps.batchSize().value(), epochs.value())
            : null,
        method.family().isSync()
            ? Messages.aggregation(safeguards, validation, method.isLbfgs(), work, resources)
            : null,
        method.family().isSync() ? main.withoutPlateau() : main,
        finish,
        null);
  }
}
