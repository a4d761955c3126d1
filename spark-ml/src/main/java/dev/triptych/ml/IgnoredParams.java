package dev.triptych.ml;

import dev.triptych.core.OptionName;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.plan.Request;
import dev.triptych.ml.settings.Architecture;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Keys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.commons.collections4.map.LRUMap;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.Params;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns once per estimator about params that the user set and that have no effect on its fit. */
final class IgnoredParams {
  private static final Logger LOG = LoggerFactory.getLogger(IgnoredParams.class);
  private static final int MAX_REMEMBERED = 1000;

  // The copies that a cross-validator fits share their uid.
  private static final Map<String, Boolean> WARNED =
      Collections.synchronizedMap(new LRUMap<>(MAX_REMEMBERED));

  private static final List<String> OF_STEPS =
      List.of("epochs", "batchSize", "stepSize", "schedule", "optimizer");

  private IgnoredParams() {}

  /** For a fit that follows a plan. */
  static void warn(ModeParams<?> params, Plan plan) {
    Request request = plan.request();
    List<String> names = new ArrayList<>(params.unusedParams());
    names.addAll(ofOtherModes(params));
    names.add(plan.steps() instanceof ReplicaPlan ? "" : "numReplicas");
    if (request.method().isLbfgs()) {
      names.addAll(OF_STEPS);
    } else if (plan.finish().refinement().value()) {
      names.remove("aggregation");
    } else {
      boolean limitsEpochs =
          request.limits().epochs() == null
              && (plan.safeguards().isActive() || params.iteratesInEpochs());
      names.add(limitsEpochs ? "" : "maxIter");
      names.add(plan.main().plateauTolerance() > 0 ? "" : "tol");
      names.add(request.steps().stepSize() != null ? "" : "stepSize");
    }
    warn(params, names, request.method().name());
  }

  /** For a fit without a trainer. */
  static void warnForDirect(ModeParams<?> params, String solver) {
    List<String> names = new ArrayList<>(ofOtherModes(params));
    names.addAll(OF_STEPS);
    names.remove("stepSize"); // MLlib's solver may use it.
    names.addAll(
        List.of("checkpointDir", "resumeFrom", "validationFraction", "numWorkers", "numReplicas"));
    warn(params, names, solver);
  }

  /** For alternating least squares. */
  static void warnForAlternating(ModeParams<?> params) {
    List<String> names = new ArrayList<>(params.unusedParams());
    names.addAll(ofOtherModes(params));
    names.addAll(OF_STEPS);
    names.addAll(List.of("numReplicas", "syncAlgorithm", "syncParallelism", "localPasses"));
    names.removeAll(List.of("numUserBlocks", "numItemBlocks")); // They seed the initial factors.
    warn(params, names, "alternating least squares");
  }

  private static List<String> ofOtherModes(ModeParams<?> params) {
    Architecture mode = OptionName.parse(Architecture.class, params.getMode());
    return Keys.params().stream().filter(key -> !key.appliesTo(mode)).map(Key::paramName).toList();
  }

  /** A replayed param map sets every default. */
  private static boolean isChanged(Params params, Param<?> param) {
    return params.isSet(param) && !params.get(param).equals(params.getDefault(param));
  }

  private static void warn(Params params, List<String> candidates, String solver) {
    List<String> names =
        candidates.stream()
            .filter(name -> params.hasParam(name) && isChanged(params, params.getParam(name)))
            .filter(name -> WARNED.put(params.uid() + " " + name, true) == null)
            .sorted()
            .toList();
    if (!names.isEmpty()) {
      LOG.warn(
          "{}: {} {} no effect in this plan ({})",
          params.uid(),
          String.join(", ", names),
          names.size() == 1 ? "has" : "have",
          solver);
    }
  }
}
