package dev.triptych.spark.cluster;

import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.commons.collections4.map.LRUMap;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Makes work of many Spark jobs stop as a whole. Spark cancels only the jobs that are running, so
 * work that is between two jobs or waits for slots would go on. Once the caller's job group or one
 * of its job tags is cancelled, this cancels every further job until it is closed.
 *
 * <p>It covers the thread that creates it, and those that inherit its job tags. Internal; public
 * for the other modules and Python.
 */
public final class Cancellation implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Cancellation.class);
  private static final String TAG_PREFIX = "triptych-work-";
  private static final long REPEAT_MILLIS = 20;
  private static final Set<Cancellation> OPEN = ConcurrentHashMap.newKeySet();

  /** The reasons by tag. They outlive their owner, because Python can leave before a fit begins. */
  private static final Map<String, String> CANCELLED =
      Collections.synchronizedMap(new LRUMap<>(1000));

  private final SparkContext spark;
  private final @Nullable String group;
  private final Set<String> callersTags;
  private final String tag = TAG_PREFIX + UUID.randomUUID();
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Begins to follow the job group and tags that the current thread has now. */
  public Cancellation(SparkContext spark) {
    this.spark = spark;
    this.group = spark.getLocalProperty("spark.jobGroup.id");
    // Pools keep the tags of the thread that started them, and a request for one may still arrive.
    CollectionConverters.asJava(spark.getJobTags()).stream()
        .filter(Cancellation::hasEnded)
        .forEach(spark::removeJobTag);
    this.callersTags = Set.copyOf(CollectionConverters.asJava(spark.getJobTags()));
    // An application that embeds Spark may have replaced Log4j.
    if (LoggerFactory.getILoggerFactory().getClass().getName().startsWith("org.apache.logging.")) {
      CancelRequests.listen();
    }
    spark.addJobTag(tag);
    OPEN.add(this);
  }

  private static boolean hasEnded(String tag) {
    return tag.startsWith(TAG_PREFIX)
        && !CANCELLED.containsKey(tag)
        && OPEN.stream().noneMatch(work -> work.tag.equals(tag));
  }

  /**
   * Runs work, and throws a {@code SparkException} that says so if it was cancelled, unless it was
   * also interrupted.
   */
  public static <T> T during(SparkContext spark, Supplier<T> work) {
    Cancellation scope = new Cancellation(spark);
    try (scope) {
      T result;
      try {
        check(spark);
        result = work.get();
      } catch (Exception e) { // Spark throws checked exceptions without declaring them.
        LOG.debug("the work has ended early", e);
        if (ExceptionUtils.indexOfType(e, InterruptedException.class) < 0) {
          check(spark);
        }
        throw e;
      }
      check(spark);
      return result;
    } finally {
      CANCELLED.remove(scope.tag);
    }
  }

  /** Throws if the current thread's work is cancelled. Waits that have no job must call this. */
  public static void check(SparkContext spark) {
    for (String each : CollectionConverters.asJava(spark.getJobTags())) {
      String reason = CANCELLED.get(each);
      if (reason != null) {
        // A streaming query looks for its group in the message. For Python, it matches the trace
        // with a pattern that overflows the stack on long text.
        Exception stop = new SparkException("Training was cancelled " + reason);
        stop.setStackTrace(new StackTraceElement[0]);
        ExceptionUtils.rethrow(stop);
      }
    }
  }

  static void ofGroup(String group) {
    OPEN.stream()
        .filter(work -> group.equals(work.group))
        .forEach(work -> work.cancel("as part of cancelled job group " + group));
  }

  static void ofTag(String tag) {
    OPEN.stream()
        .filter(work -> work.callersTags.contains(tag))
        .forEach(work -> work.cancel("as part of cancelled job tag " + tag));
  }

  /** Stops the work, and any that it has started, without waiting. Any thread may call this. */
  public void cancel(String reason) {
    if (CANCELLED.putIfAbsent(tag, reason) == null) {
      OPEN.stream()
          .filter(work -> work.callersTags.contains(tag))
          .forEach(work -> work.cancel(reason));
      Thread thread = new Thread(() -> cancelJobs(reason), "triptych-cancellation");
      thread.setDaemon(true);
      thread.start();
    }
  }

  /** Does not interrupt the work, so that it can release its caches and servers. */
  private void cancelJobs(String reason) {
    try {
      do {
        spark.cancelJobsWithTag(tag, reason);
      } while (!closed.await(REPEAT_MILLIS, TimeUnit.MILLISECONDS));
    } catch (InterruptedException | IllegalStateException e) {
      LOG.debug("Spark has stopped", e);
    }
  }

  @Override
  public void close() {
    OPEN.remove(this);
    closed.countDown();
    spark.removeJobTag(tag);
  }
}
