package dev.triptych.experiment;

import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.LogEvent;
import org.apache.logging.log4j.core.LoggerContext;
import org.apache.logging.log4j.core.config.LoggerConfig;
import org.apache.logging.log4j.core.filter.AbstractFilter;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkStatusTracker;

/**
 * Hides Spark's reports on the tasks of cancelled jobs. Spark kills them asynchronously, so they
 * can first fail on an interrupted read or a closed server.
 */
final class KilledTasksFilter extends AbstractFilter {
  /** Spark reports a killed task after its job has ended. */
  private static final long SECONDS = 10;

  /** In the scheduler's messages, and in the names of task threads. */
  private static final Pattern STAGE = Pattern.compile("in stage (\\d{1,9})\\.");

  private final SparkContext spark;
  private final String tag;
  private final long submitter;

  private KilledTasksFilter(SparkContext spark, String tag, long submitter) {
    this.submitter = submitter;
    this.spark = spark;
    this.tag = tag;
  }

  /** Applies to the jobs with this tag and to their interrupted thread, for a few seconds. */
  static void install(SparkContext spark, String tag, Thread submitter) {
    if (LogManager.getContext(false) instanceof LoggerContext context) {
      LoggerConfig logger = context.getConfiguration().getRootLogger();
      KilledTasksFilter filter = new KilledTasksFilter(spark, tag, submitter.getId());
      logger.addFilter(filter);
      CompletableFuture.delayedExecutor(SECONDS, TimeUnit.SECONDS)
          .execute(() -> logger.removeFilter(filter));
    }
  }

  @Override
  public Result filter(LogEvent event) {
    if (!event.getLevel().isMoreSpecificThan(Level.WARN)) {
      return Result.NEUTRAL;
    }
    String text = event.getThreadName() + " " + event.getMessage().getFormattedMessage();
    Matcher stage = STAGE.matcher(text);
    return event.getThreadId() == submitter
            || text.contains("TaskKilled")
            || (stage.find() && isCancelled(Integer.parseInt(stage.group(1))))
        ? Result.DENY
        : Result.NEUTRAL;
  }

  private boolean isCancelled(int stage) {
    SparkStatusTracker tracker = spark.statusTracker();
    return !spark.isStopped()
        && Arrays.stream(tracker.getJobIdsForTag(tag))
            .mapToObj(tracker::getJobInfo)
            .filter(job -> job.isDefined())
            .flatMapToInt(job -> Arrays.stream(job.get().stageIds()))
            .anyMatch(id -> id == stage);
  }
}
