package dev.triptych.experiment;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The modes of an experiment that are not run, or not run again. Not thread-safe. */
final class ModeFailures {
  private static final Logger LOG = LoggerFactory.getLogger(ModeFailures.class);

  private final ResultSink sink;
  private final Map<String, String> reasons = new LinkedHashMap<>();
  private @Nullable Exception first;

  ModeFailures(Experiment experiment, ResultSink sink) {
    this.sink = sink;
    if (experiment.estimator() != null && !experiment.timesWholeFits()) {
      reasons.putAll(experiment.estimator().refusals());
    }
  }

  /** Returns the live reasons, by label. */
  Map<String, String> reasons() {
    return reasons;
  }

  boolean has(Variant variant) {
    return reasons.containsKey(variant.label());
  }

  /** Records a failure, or throws it if the sink does not tolerate it. */
  void add(String label, Exception failure) {
    reasons.put(label, sink.tolerate(failure));
    first = first == null ? failure : first;
  }

  /** Warns at once, because the other variants may take minutes. */
  void warn(String label, List<Variant> all) {
    if (!all.stream().allMatch(this::has)) {
      LOG.warn("continuing without {}: {}", label, reasons.get(label));
    }
  }

  /** Throws the first failure, or returns {@code other} if there was none. */
  RuntimeException firstOr(RuntimeException other) {
    return first != null ? ExceptionUtils.rethrow(first) : other;
  }
}
