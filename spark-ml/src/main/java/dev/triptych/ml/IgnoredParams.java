package dev.triptych.ml;

import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.plan.Request;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.commons.collections4.map.LRUMap;
import org.apache.spark.ml.classification.MultilayerPerceptronClassifier;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.Params;
import org.apache.spark.ml.recommendation.ALS;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns once per estimator about params that the user set and that have no effect on its fit. */
final class IgnoredParams {
  private static final Logger LOG = LoggerFactory.getLogger(IgnoredParams.class);
  private static final int MAX_REMEMBERED = 1000;

  // The copies that a cross-validator fits share their uid.
  private static final Map<String, Boolean> WARNED =
      Collections.synchronizedMap(new LRUMap<>(MAX_REMEMBERED));

  private static final List<String> OF_MLLIBS_SOLVERS =
      List.of(
          "miniBatchFraction",
          "maxBlockSizeInMB",
          "numUserBlocks",
          "numItemBlocks",
          "numPartitions",
          "checkpointInterval",
          "intermediateStorageLevel",
          "finalStorageLevel");
  private static final List<String> OF_STEPS =
      List.of("epochs", "batchSize", "stepSize", "schedule", "optimizer");
  private static final List<String> OF_GRADIENT_METHODS =
      List.of("epochs", "batchSize", "schedule", "optimizer", "checkpointDir", "resumeFrom");
  private static final Map<String, List<String>> OF_MODE =
      Map.of(
          "sync", List.of("syncAlgorithm", "syncParallelism", "localPasses"),
          "async", List.of("consistency", "staleness", "numServers", "deployment"),
          "gossip", List.of("topology", "mixing", "gossipAlgorithm"));

  private IgnoredParams() {}

  /** For a fit that follows a plan. */
  static void warn(ModeParams<?> params, Plan plan) {
    Request request = plan.request();
    List<String> names = new ArrayList<>(OF_MLLIBS_SOLVERS);
    names.addAll(ofOtherModes(params));
    if (params instanceof MultilayerPerceptronClassifier) {
      names.addAll(List.of("solver", "blockSize"));
    }
    names.addAll(ofValidation(params));
    names.add(plan.steps() instanceof ReplicaPlan ? "" : "numReplicas");
    if (request.method().isLbfgs()) {
      names.addAll(OF_STEPS);
    } else if (!plan.finish().refinement().value()) {
      boolean limitsEpochs =
          request.limits().epochs() == null
              && (plan.safeguards().isActive() || params instanceof ALS);
      names.add(limitsEpochs ? "" : "maxIter");
      names.add(plan.main().plateauTolerance() > 0 ? "" : "tol");
      names.add(request.steps().stepSize() != null ? "" : "stepSize");
    }
    warn(params, names, "in this plan (" + request.method().name() + ")");
  }

  /** For a fit without a trainer. */
  static void warnForDirect(ModeParams<?> params, String solver) {
    List<String> names = new ArrayList<>(ofOtherModes(params));
    names.addAll(OF_GRADIENT_METHODS);
    names.addAll(List.of("validationFraction", "numWorkers", "numReplicas"));
    warn(params, names, "in this plan (" + solver + ")");
  }

  /** For alternating least squares. */
  static void warnForAlternating(ModeParams<?> params) {
    List<String> names = new ArrayList<>(ofOtherModes(params));
    names.addAll(OF_MLLIBS_SOLVERS);
    names.addAll(OF_STEPS);
    names.add("numReplicas");
    names.addAll(OF_MODE.getOrDefault("sync", List.of()));
    names.addAll(ofValidation(params));
    names.removeAll(List.of("numUserBlocks", "numItemBlocks")); // They seed the initial factors.
    warn(params, names, "in this plan (alternating least squares)");
  }

  private static List<String> ofValidation(ModeParams<?> params) {
    return params instanceof ALS als && als.getImplicitPrefs()
        ? List.of("validationFraction")
        : List.of();
  }

  private static List<String> ofOtherModes(ModeParams<?> params) {
    return OF_MODE.entrySet().stream()
        .filter(mode -> !mode.getKey().equals(params.getMode()))
        .flatMap(mode -> mode.getValue().stream())
        .toList();
  }

  /** A replayed param map sets every default. */
  private static boolean isChanged(Params params, Param<?> param) {
    return params.isSet(param) && !params.get(param).equals(params.getDefault(param));
  }

  private static void warn(Params params, List<String> candidates, String reason) {
    List<String> names =
        candidates.stream()
            .filter(name -> params.hasParam(name) && isChanged(params, params.getParam(name)))
            .filter(name -> WARNED.put(params.uid() + " " + name, true) == null)
            .sorted()
            .toList();
    if (!names.isEmpty()) {
      LOG.warn(
          "{}: {} {} no effect {}",
          params.uid(),
          String.join(", ", names),
          names.size() == 1 ? "has" : "have",
          reason);
    }
  }
}
