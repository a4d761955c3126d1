package dev.triptych.cli;

import java.util.Optional;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerApplicationStart;
import org.apache.spark.scheduler.SparkListenerExecutorAdded;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says that executors cannot start, as soon as one fails. Spark only counts them, and then ends the
 * process. Public because {@code spark.extraListeners} creates it.
 */
public final class FailedExecutors extends SparkListener {
  private static final Logger log = LoggerFactory.getLogger(FailedExecutors.class);

  /** Of the process's current application, until an executor starts. */
  private static volatile @Nullable String failure;

  private boolean hasStarted;

  @Override
  public void onApplicationStart(SparkListenerApplicationStart event) {
    failure = null;
  }

  @Override
  public void onExecutorAdded(SparkListenerExecutorAdded event) {
    hasStarted = true;
    failure = null;
  }

  @Override
  public void onExecutorRemoved(SparkListenerExecutorRemoved event) {
    if (!hasStarted) {
      failure =
          "no executor could start; see the log of executor %s: %s"
              .formatted(event.executorId(), event.reason().strip().lines().findFirst().orElse(""));
      log.error(failure);
    }
  }

  /** Returns the cause of a failed command, if executors have failed and none has started. */
  static Optional<String> failure() {
    return Optional.ofNullable(failure);
  }
}
