package dev.triptych.ml;

import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Planner;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.plan.WorkerSettings;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.ml.training.ReplicaTraining;
import dev.triptych.spark.checkpoint.Checkpoints;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.SparkContext;
import org.apache.spark.ml.param.Param;
import org.jspecify.annotations.Nullable;

/** Finds out whether an estimator's params and checkpoint leave room for replicas. */
final class ReplicaParams {

  /** For tests only, whose data is too small for the planner to choose several cores. */
  private static final String TEST_CORES = "spark.triptych.testing.replicaCores";

  private ReplicaParams() {}

  /** Returns null for model parallelism, and for a checkpoint of workers. */
  static @Nullable ReplicaRequest request(ModeParams<?> params, SparkContext spark) {
    if (params.isModelParallel()) {
      return null;
    }
    Map<String, String> explicit = new HashMap<>();
    for (Param<?> param : params.params()) {
      if (params.isSet(param)) {
        Object value = params.getOrDefault(param);
        explicit.put(param.name(), value instanceof String text ? text : "");
      }
    }
    String conflict = WorkerSettings.conflict(List.of(params.getMode()), explicit);
    if (conflict != null) {
      return ReplicaRequest.ruledOutBy(conflict);
    }
    ReplicaRequest request =
        ReplicaTraining.request(
            params.isDefined(params.numReplicas()) ? (Integer) params.getNumReplicas() : null,
            manifest(params, spark));
    int cores = spark.conf().getInt(TEST_CORES, 0);
    return request == null || cores < 1
        ? request
        : new ReplicaRequest(
            request.count(), request.saved(), null, new Choice<>(cores, "set by " + TEST_CORES));
  }

  /** Returns null to leave the workers to the planner. A checkpoint of mini-batches fixes them. */
  static @Nullable Choice<Integer> workers(ModeParams<?> params, SparkContext spark) {
    if (params.isDefined(params.numWorkers())) {
      return new Choice<>(params.getNumWorkers(), Choice.SET);
    }
    Map<String, String> saved = ResumedManifest.of(params, spark);
    return saved.containsKey("workers") && !saved.containsKey(LocalSteps.CORES)
        ? new Choice<>(Integer.valueOf(saved.get("workers")), Planner.RESUMED)
        : null;
  }

  /** A run may have saved only its refinement, whose held-out rows depend on the layout too. */
  private static Map<String, String> manifest(ModeParams<?> params, SparkContext spark) {
    Map<String, String> main = ResumedManifest.of(params, spark);
    return !main.isEmpty() || !params.isDefined(params.resumeFrom())
        ? main
        : ResumedManifest.of(
            Checkpoints.refinementDirectory(params.getResumeFrom()), "sync", "", spark);
  }
}
