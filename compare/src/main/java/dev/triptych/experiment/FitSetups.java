package dev.triptych.experiment;

import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Replicas;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.cluster.LinkProbe;
import dev.triptych.spark.read.InputNotes;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Lists the ways to fit that a comparison times. */
record FitSetups(Experiment experiment, LoadedProblem problem, Resources resources) {

  /** Returns each variant with its default plan, the given mode first. */
  List<Fitter.Setup> defaults(Mode given) {
    return Variant.all(experiment).stream()
        .filter(each -> !each.slowed())
        .sorted(Comparator.comparing(each -> each.mode() != given))
        .map(each -> new Fitter.Setup(each, replicasOfAllRows(each), false))
        .toList();
  }

  /** Returns the same variant with a replica on every executor, if its run left some idle. */
  Optional<Fitter.Setup> onAllExecutors(Fitter.Setup setup, TrainingRun run) {
    int count = resources.numExecutors();
    return run.hasReplicas()
            && run.workers().size() < count
            && count <= problem.data().numRows() / 2
            && !setup.setsReplicas()
            && experiment.run().numReplicas() == null
        ? Optional.of(new Fitter.Setup(setup.variant(), new Choice<>(count, Choice.SET), true))
        : Optional.empty();
  }

  /** Returns null unless the loaded rows are a sample, and all rows would get replicas. */
  private @Nullable Choice<Integer> replicasOfAllRows(Variant variant) {
    Double share = problem.notes().sampleShare();
    if (share == null || experiment.run().numReplicas() != null || problem.ratings() != null) {
      return null;
    }
    Experiment training = experiment.training(variant, null);
    Request request = new Requests(training, problem.training().generalization()).ofLayout(null);
    DataSummary sample = problem.input().summarized().summary();
    Replicas replicas =
        LinkProbe.plan(
            problem.data().blocks().context(),
            resources,
            cluster ->
                Replicas.ofWhole(request, problem.objective().model(), sample, share, cluster));
    return replicas == null ? null : new Choice<>(replicas.count().value(), "as for all rows");
  }

  /** Returns text such as {@code 2 replicas of 4 cores, on 2 of 4 executors}. */
  String layoutOf(TrainingRun run) {
    int count = run.workers().size();
    if (!run.hasReplicas()) {
      return count == 0 ? "" : InputNotes.count(count, "worker");
    }
    int cores = Integer.parseInt(run.settings().get(LocalSteps.CORES));
    int numExecutors = resources.numExecutors();
    return InputNotes.count(count, "replica")
        + (cores == 1 ? "" : " of " + cores + " cores")
        + (numExecutors == 1
            ? ""
            : " on %d of %d executors".formatted(Math.min(count, numExecutors), numExecutors));
  }
}
