package dev.triptych.spark.cluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkJobInfo;
import org.apache.spark.scheduler.AccumulableInfo;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerExecutorMetricsUpdate;
import org.apache.spark.status.api.v1.StageData;
import org.apache.spark.status.api.v1.StageStatus;
import org.apache.spark.util.AccumulatorContext;
import org.apache.spark.util.AccumulatorV2;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Notices when the jobs with one tag make no progress. Spark's status store tells it which tasks
 * have ended. It can lack their metrics until then, so the executors' heartbeats tell it which are
 * reading input, cached blocks included.
 */
final class Watchdog extends SparkListener implements AutoCloseable {
  private static final int MAX_NAMED = 5;

  private final SparkContext spark;
  private final String tag;
  private final String what;
  private final Duration maxSilence;
  private final Map<Long, Long> readByTask = new ConcurrentHashMap<>();
  // The heartbeats in which a task had read more.
  private final Map<Integer, Long> advancesByStage = new ConcurrentHashMap<>();
  private boolean isListening;
  private List<Object> state = List.of();
  private long since;

  Watchdog(SparkContext spark, String tag, String what, Duration maxSilence) {
    this.spark = spark;
    this.tag = tag;
    this.what = what;
    this.maxSilence = maxSilence;
  }

  /** Throws if neither the jobs nor the caller's own count have advanced for too long. */
  void check(long ownProgress) {
    if (!isListening) {
      WatchedJob.listen(spark, this); // Short jobs never get here.
      isListening = true;
    }
    List<StageData> stages = stages();
    long progress = ownProgress;
    int running = 0;
    int waiting = 0;
    for (StageData stage : stages) {
      progress += stage.numCompleteTasks() + stage.numFailedTasks();
      progress += advancesByStage.getOrDefault(stage.stageId(), 0L);
      running += stage.numActiveTasks();
      if (stage.status() == StageStatus.ACTIVE) {
        waiting +=
            Math.max(0, stage.numTasks() - stage.numCompleteTasks() - stage.numActiveTasks());
      }
    }
    Duration timeout = running > 0 || waiting == 0 ? maxSilence : timeInQueue();
    List<Object> latest = List.of(progress, timeout);
    if (!latest.equals(state)) {
      state = latest;
      since = System.nanoTime();
    } else if (System.nanoTime() - since > timeout.toNanos()) {
      String names = runningTasks(stages);
      throw new IllegalStateException(
          "%s: no task finished within %d s; waiting for %d running and %d waiting tasks%s"
              .formatted(
                  what,
                  timeout.toSeconds(),
                  running,
                  waiting,
                  names.isEmpty() ? "" : ": " + names));
    }
  }

  private Duration timeInQueue() {
    return TaskSlots.now(spark) > 0
        ? Timeouts.QUEUE
        : Timeouts.forExecutors(spark.conf(), maxSilence);
  }

  private List<StageData> stages() {
    List<StageData> stages = new ArrayList<>();
    for (int job : spark.statusTracker().getJobIdsForTag(tag)) {
      Option<SparkJobInfo> info = spark.statusTracker().getJobInfo(job);
      for (int stage : info.isEmpty() ? new int[0] : info.get().stageIds()) {
        try {
          stages.add(spark.statusStore().lastStageAttempt(stage));
        } catch (NoSuchElementException e) {
          // The store has evicted this stage, or has not received it yet.
        }
      }
    }
    return stages;
  }

  /** Names the first few running tasks with their executors and hosts. */
  private String runningTasks(List<StageData> stages) {
    return stages.stream()
        .filter(stage -> stage.numActiveTasks() > 0)
        .map(
            each ->
                spark.statusStore().taskList(each.stageId(), each.attemptId(), Integer.MAX_VALUE))
        .flatMap(tasks -> CollectionConverters.asJava(tasks).stream())
        .filter(task -> task.status().equals("RUNNING"))
        .limit(MAX_NAMED)
        .map(task -> WatchedJob.name(task.partitionId(), task.executorId(), task.host()))
        .collect(Collectors.joining(", "));
  }

  @Override
  public void onExecutorMetricsUpdate(SparkListenerExecutorMetricsUpdate heartbeat) {
    for (var task : CollectionConverters.asJava(heartbeat.accumUpdates())) {
      long read =
          CollectionConverters.asJava(task._4()).stream().mapToLong(Watchdog::amountRead).sum();
      Long before = readByTask.put((Long) task._1(), read);
      if (read > (before == null ? 0 : before)) {
        advancesByStage.merge((Integer) task._2(), 1L, Long::sum);
      }
    }
  }

  /** Heartbeats identify a metric by its accumulator, whose name only the driver has. */
  private static long amountRead(AccumulableInfo metric) {
    Option<AccumulatorV2<?, ?>> known = AccumulatorContext.get(metric.id());
    String name = known.isEmpty() || known.get().name().isEmpty() ? "" : known.get().name().get();
    boolean isRead =
        name.startsWith("internal.metrics.input.")
            || name.startsWith("internal.metrics.shuffle.read.");
    return isRead && metric.update().isDefined() && metric.update().get() instanceof Long amount
        ? amount
        : 0;
  }

  @Override
  public void close() {
    if (isListening) {
      spark.removeSparkListener(this);
    }
  }
}
