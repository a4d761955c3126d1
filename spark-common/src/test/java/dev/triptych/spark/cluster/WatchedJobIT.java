package dev.triptych.spark.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.spark.worker.Busy;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.spark.SparkConf;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WatchedJobIT {
  private static final BlockingQueue<TaskContext> STARTED = new ArrayBlockingQueue<>(8);

  private final JavaSparkContext spark = SparkSessions.local2Context();

  @Test
  void cancellingTheCallersGroupOrTagStopsTheJob() throws Exception {
    assertStoppedBy(context -> context.cancelJobGroup("note"));
    assertStoppedBy(context -> context.cancelJobsWithTag("paragraph"));
  }

  private void assertStoppedBy(Consumer<JavaSparkContext> stopButton) throws Exception {
    FutureTask<Long> caller =
        new FutureTask<>(
            () -> {
              spark.setJobGroup("note", "what the caller says");
              spark.addJobTag("paragraph");
              return WatchedJob.run(spark, "training", Duration.ofSeconds(50), this::hang);
            });
    new Thread(caller).start();
    TaskContext task = STARTED.poll(30, TimeUnit.SECONDS);

    stopButton.accept(spark);

    assertThatThrownBy(() -> caller.get(20, TimeUnit.SECONDS))
        .hasStackTraceContaining("SPARK_JOB_CANCELLED");
    assertThat(task.getLocalProperty("spark.job.description")).isEqualTo("what the caller says");
  }

  @Test
  @Tag("slow")
  void aJobThatStandsStillIsCancelledAndNamed() throws Exception {
    // Until its task has started the job makes progress.
    LongSupplier progress = () -> STARTED.isEmpty() ? System.nanoTime() : 0;

    assertThatThrownBy(
            () -> WatchedJob.run(spark, "training", Duration.ofMillis(1), progress, this::hang))
        .hasMessageStartingWith("training: no task finished within 0 s; waiting for ");

    assertThat(STARTED.take().getLocalProperty("spark.job.description")).isEqualTo("training");
  }

  @Test
  @Tag("slow")
  void timeInTheQueueIsNoTimeout() throws Exception {
    FutureTask<Long> queued =
        new FutureTask<>(
            () ->
                WatchedJob.run(
                    spark,
                    "training",
                    Duration.ofMillis(600),
                    () -> spark.parallelize(List.of(1), 1).count()));
    try (Busy unused = new Busy(spark, 2)) {
      new Thread(queued).start();
      assertThatThrownBy(() -> queued.get(2, TimeUnit.SECONDS))
          .isInstanceOf(TimeoutException.class);
    }
    assertThat(queued.get()).isEqualTo(1);
  }

  @Test
  @Tag("slow")
  void aLongTaskThatKeepsReadingIsNoTimeout() throws Exception {
    try (SparkSession session =
        SparkSessions.local2(Map.of("spark.executor.heartbeatInterval", "500ms"))) {
      JavaSparkContext context = JavaSparkContext.fromSparkContext(session.sparkContext());
      JavaRDD<Integer> cached = context.parallelize(Collections.nCopies(80, 1), 1).cache();
      assertThat(cached.count()).isEqualTo(80);
      JavaRDD<Integer> slow =
          cached.map(
              x -> {
                TimeUnit.MILLISECONDS.sleep(100);
                return x;
              });

      assertThat(WatchedJob.run(context, "a pass", Duration.ofSeconds(4), slow::count))
          .isEqualTo(80);
    }
  }

  @Test
  void defaultTimeoutsFollowSparksNetworkTimeout() {
    SparkConf conf = new SparkConf(false).set("spark.network.timeout", "5min");
    Duration byDefault = Timeouts.defaultMaxWait(conf);

    assertThat(byDefault).hasMinutes(15);
    assertThat(Timeouts.forExecutors(conf, byDefault)).hasDays(1);
    assertThat(Timeouts.forExecutors(conf, Duration.ofSeconds(40))).hasSeconds(40);
  }

  private long hang() {
    return spark
        .parallelize(List.of(1), 1)
        .map(
            x -> {
              STARTED.add(TaskContext.get());
              TimeUnit.SECONDS.sleep(50);
              return x;
            })
        .count();
  }
}
