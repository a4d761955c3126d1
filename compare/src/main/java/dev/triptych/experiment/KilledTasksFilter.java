package dev.triptych.experiment;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.config.LoggerConfig;
import org.apache.logging.log4j.core.filter.AbstractFilter;

/** Keeps Spark from reporting the tasks that a budget has cancelled as lost. */
final class KilledTasksFilter extends AbstractFilter {
  /** Spark reports a killed task after its job has ended. */
  private static final long SECONDS = 10;

  private KilledTasksFilter() {}

  /** Hides killed tasks, but no failed ones, for a few seconds. */
  static void install() {
    if (LogManager.getContext(false) instanceof LoggerContext context) {
      LoggerConfig logger =
          context.getConfiguration().getLoggerConfig("org.apache.spark.scheduler.TaskSetManager");
      KilledTasksFilter filter = new KilledTasksFilter();
      logger.addFilter(filter);
      CompletableFuture.delayedExecutor(SECONDS, TimeUnit.SECONDS)
          .execute(() -> logger.removeFilter(filter));
    }
  }

  @Override
  public Result filter(LogEvent event) {
    return String.valueOf(event.getMessage().getFormattedMessage()).contains("TaskKilled")
        ? Result.DENY
        : Result.NEUTRAL;
  }
}
