package dev.triptych.experiment;

import dev.triptych.core.model.Model;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Replicas;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.experiment.Fitter.Setup;
import dev.triptych.spark.cluster.LinkProbe;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.read.InputNotes;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;

/** Chooses and describes the replicas of whole fits, where the planner's own would mislead. */
record FitLayouts(Experiment experiment, LoadedProblem problem, Resources resources) {
  static final String OF_ALL_ROWS = "as for all rows";

  FitLayouts(Experiment experiment, LoadedProblem problem, SparkContext spark) {
    this(experiment, problem, TaskSlots.resources(spark, TaskSlots.now(spark)));
  }

  /** Returns a variant's default fit; may run Spark jobs. */
  Setup usual(Variant variant) {
    return new Setup(
        variant,
        experiment.training(variant, null),
        experiment.training(variant, replicasOfAllRows(variant)));
  }

  /** Returns null unless the loaded rows are a sample, and all rows would get replicas. */
  private @Nullable Choice<Integer> replicasOfAllRows(Variant variant) {
    Double share = problem.notes().sampleShare();
    if (share == null || experiment.numReplicas() != null || problem.ratings() != null) {
      return null;
    }
    Experiment training = experiment.training(variant, null);
    Request request = training.layout(null, problem.training().validationRequest());
    Model model = problem.objective().model();
    DataSummary summary = problem.data().summary();
    Replicas replicas = Replicas.ofWhole(request, model, summary, share, resources);
    if (replicas != null && replicas.dependOnNetwork()) {
      Resources measured = LinkProbe.measured(problem.data().blocks().context(), resources);
      replicas = Replicas.ofWhole(request, model, summary, share, measured);
    }
    return replicas == null ? null : new Choice<>(replicas.count().value(), OF_ALL_ROWS);
  }

  /**
   * Returns the same variant with a replica on every executor if its run left some idle, or null.
   */
  @Nullable Setup onAllExecutors(Variant usual, TrainingRun run) {
    int count = resources.numExecutors();
    if (!run.hasReplicas()
        || run.workers().size() >= count
        || count > problem.data().numRows() / 2
        || experiment.numReplicas() != null) {
      return null;
    }
    Experiment training = experiment.training(usual, new Choice<>(count, Choice.SET));
    String label = usual.label() + " on all executors";
    return new Setup(
        new Variant(usual.mode(), usual.choices(), label, false, usual.question()),
        training,
        training);
  }

  /** Returns text such as {@code 2 replicas of 4 cores on 2 of 4 executors}. */
  String describe(TrainingRun run) {
    int count = run.workers().size();
    if (!run.hasReplicas()) {
      return count == 0 ? "" : InputNotes.count(count, "worker");
    }
    String cores = run.settings().get(LocalSteps.CORES);
    int numExecutors = resources.numExecutors();
    return InputNotes.count(count, "replica")
        + ("1".equals(cores) ? "" : " of " + cores + " cores")
        + (numExecutors == 1
            ? ""
            : " on %d of %d executors".formatted(Math.min(count, numExecutors), numExecutors));
  }
}
