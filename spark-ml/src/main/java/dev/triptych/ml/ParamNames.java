package dev.triptych.ml;

import dev.triptych.core.Setting;
import dev.triptych.core.SettingMessage;
import java.util.Map;
import org.apache.commons.lang3.exception.ExceptionUtils;

/** Makes library errors name the estimators' params. */
final class ParamNames {
  static final Map<Setting, String> NAMES =
      Map.ofEntries(
          Map.entry(Setting.AGGREGATION, "aggregation"),
          Map.entry(Setting.CHECKPOINT_DIR, "checkpointDir"),
          Map.entry(Setting.DEPLOYMENT, "deployment"),
          Map.entry(Setting.EPOCHS, "epochs"),
          Map.entry(Setting.GOSSIP_ALGORITHM, "gossipAlgorithm"),
          Map.entry(Setting.MIXING, "mixing"),
          Map.entry(Setting.MODEL_REPLICAS, "numReplicas"),
          Map.entry(Setting.OPTIMIZER, "optimizer"),
          Map.entry(Setting.PARALLELISM, "syncParallelism"),
          Map.entry(Setting.RESUME, "resumeFrom"),
          Map.entry(Setting.SCHEDULE, "schedule"),
          Map.entry(Setting.SERVERS, "numServers"),
          Map.entry(Setting.STEP_SIZE, "stepSize"),
          Map.entry(Setting.SYNC_ALGORITHM, "syncAlgorithm"),
          Map.entry(Setting.TOPOLOGY, "topology"),
          Map.entry(Setting.VALIDATION, "validationFraction"),
          Map.entry(Setting.WORKERS, "numWorkers"));

  private ParamNames() {}

  /**
   * Throws the first error in the causal chain that names a setting, with param names, or else the
   * failure itself. Never returns.
   */
  static RuntimeException rethrow(Exception failure) {
    for (Throwable cause : ExceptionUtils.getThrowables(failure)) {
      if (cause instanceof SettingMessage.Carrier carrier) {
        RuntimeException spelled = carrier.spelled(NAMES);
        if (!String.valueOf(spelled.getMessage()).equals(cause.getMessage())) {
          spelled.setStackTrace(cause.getStackTrace());
          throw spelled;
        }
      }
    }
    return ExceptionUtils.rethrow(failure);
  }
}
