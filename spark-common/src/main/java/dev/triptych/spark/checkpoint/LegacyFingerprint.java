package dev.triptych.spark.checkpoint;

import dev.triptych.core.optimizer.LegacyOptimizers;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Translates the fingerprint of a checkpoint in state format 2 into the current names. */
final class LegacyFingerprint {
  /** Current manifests have a class name here, which is capitalized. */
  private static final Pattern OPTIMIZER =
      Pattern.compile("(sgd|momentum|nesterov|adagrad|adam|ftrl)\\[(.*)]");

  private LegacyFingerprint() {}

  /** Returns a current fingerprint unchanged. */
  static Map<String, String> migrate(Map<String, String> stored) {
    Matcher optimizer = OPTIMIZER.matcher(stored.getOrDefault("optimizer", ""));
    if (!optimizer.matches()) {
      return stored;
    }
    List<Double> constants =
        Arrays.stream(optimizer.group(2).split(", ", -1))
            .filter(text -> !text.isEmpty())
            .map(Double::valueOf)
            .toList();
    Map<String, String> migrated = new HashMap<>(stored);
    migrated.put("optimizer", LegacyOptimizers.of(optimizer.group(1), constants).toString());
    migrated.replace("model", "MatrixFactorization", "FactorizationMachine");
    String precision = migrated.remove("exchange-precision");
    if (precision != null) {
      migrated.put("wire", precision);
    }
    return migrated;
  }
}
