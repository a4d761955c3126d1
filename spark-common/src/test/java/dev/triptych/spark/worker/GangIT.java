package dev.triptych.spark.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.worker.WorkerGroup.TaskBody;
import dev.triptych.testing.GeneratedData;
import dev.triptych.testing.LoggedWarnings;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class GangIT {
  private static final int WORKERS = 2;

  // Local tasks share the test's process.
  private static final Map<Integer, CountDownLatch> GATES = new ConcurrentHashMap<>();
  private static final AtomicInteger NEXT_GATE = new AtomicInteger();

  @ParameterizedTest
  @ValueSource(strings = {"FIFO", "FAIR"})
  @Tag("slow")
  void concurrentGangsNeverHoldEachOthersSlots(String mode) throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try (SparkSession session = SparkSessions.local2(Map.of("spark.scheduler.mode", mode));
        LoggedWarnings warnings = new LoggedWarnings(Gang.class)) {
      JavaSparkContext spark = JavaSparkContext.fromSparkContext(session.sparkContext());
      Callable<List<Boolean>> fit =
          () -> {
            spark.setLocalProperty("spark.scheduler.pool", Thread.currentThread().getName());
            return gang(spark, Duration.ofSeconds(45)).run((workers, launch) -> meet(workers));
          };

      for (Future<List<Boolean>> met : threads.invokeAll(Collections.nCopies(12, fit))) {
        assertThat(met.get()).containsOnly(true);
      }
      assertThat(warnings.lines()).isEmpty();
    } finally {
      threads.shutdownNow();
    }
  }

  @Test
  void aGangThatLosesACountedSlotIsResubmittedWithFewerTasks() throws Exception {
    JavaSparkContext spark = SparkSessions.local2Context();
    Gang gang = gang(spark, Duration.ofSeconds(3));
    ExecutorService other = Executors.newSingleThreadExecutor();
    other.submit(() -> {}).get(); // A thread started later would inherit the gang's job tag.
    List<Future<Busy>> rival = new ArrayList<>();

    List<Boolean> met =
        gang.run(
            (workers, launch) -> {
              if (rival.isEmpty()) {
                rival.add(other.submit(() -> new Busy(spark, 1)));
                Awaitility.await().until(rival.get(0)::isDone);
              }
              return meet(workers);
            });

    rival.get(0).get().close();
    other.shutdown();
    assertThat(met).containsExactly(true);
    assertThat(gang.numTasks()).isEqualTo(1);
  }

  /** The threads of PySpark's pools share one object as their local properties. */
  @Test
  void aStalledGangCancelsNoJobOfAThreadWithTheSameProperties() throws Exception {
    JavaSparkContext spark = SparkSessions.local2Context();
    Gang gang = gang(spark, Duration.ofSeconds(3));
    Properties shared = new Properties();
    ExecutorService first = threadWith(shared, spark);
    ExecutorService second = threadWith(shared, spark);
    List<Future<Busy>> rival = new ArrayList<>();
    Gang.Job<List<Boolean>> job =
        (workers, launch) -> {
          if (rival.isEmpty()) {
            rival.add(second.submit(() -> new Busy(spark, 1)));
            Awaitility.await().until(rival.get(0)::isDone);
          }
          return meet(workers);
        };

    List<Boolean> met = first.submit(() -> gang.run(job)).get();

    rival.get(0).get().close(); // Throws if its job was cancelled.
    assertThat(met).containsExactly(true);
    assertThat(gang.numTasks()).isEqualTo(1);
    assertThat(first.submit(spark.sc()::getLocalProperties).get()).isSameAs(shared);
    first.shutdown();
    second.shutdown();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theCallersGroupOrTagCancelsAGangAndItsPropertiesStayUnchanged(boolean byTag)
      throws Exception {
    JavaSparkContext spark = SparkSessions.local2Context();
    Gang gang = gang(spark, Duration.ofSeconds(45));
    Properties shared = new Properties();
    shared.setProperty("spark.jobGroup.id", "note");
    shared.setProperty("spark.job.tags", "paragraph");
    Map<Object, Object> before = Map.copyOf(shared);
    ExecutorService thread = threadWith(shared, spark);
    int gate = NEXT_GATE.incrementAndGet();
    GATES.put(gate, new CountDownLatch(WORKERS));
    TaskBody<Boolean> hang =
        hosted -> {
          hosted.forEach(worker -> GATES.get(gate).countDown());
          TimeUnit.SECONDS.sleep(50);
          return true;
        };
    Future<List<Boolean>> fit =
        thread.submit(
            () ->
                gang.run(
                    (workers, launch) -> WatchedJob.run(spark, "fit", () -> workers.run(hang))));
    GATES.get(gate).await();
    Map<Object, Object> during = Map.copyOf(shared);

    if (byTag) {
      spark.cancelJobsWithTag("paragraph");
    } else {
      spark.cancelJobGroup("note");
    }

    assertThatThrownBy(fit::get).hasStackTraceContaining("SPARK_JOB_CANCELLED");
    assertThat(during).isEqualTo(before);
    thread.shutdown();
  }

  private static ExecutorService threadWith(Properties properties, JavaSparkContext spark)
      throws Exception {
    ExecutorService thread = Executors.newSingleThreadExecutor();
    thread.submit(() -> spark.sc().setLocalProperties(properties)).get();
    return thread;
  }

  private static Gang gang(JavaSparkContext spark, Duration maxWait) {
    TrainingData data =
        TrainingData.of(
            spark.parallelize(GeneratedData.logistic(WORKERS, 2, 2, 1), WORKERS),
            2,
            new long[] {2, 2},
            8,
            1);
    return Gangs.of(data, maxWait);
  }

  /** Returns for each task whether it met all workers. A job per task is the hardest case. */
  private static List<Boolean> meet(WorkerGroup workers) throws InterruptedException {
    int gate = NEXT_GATE.incrementAndGet();
    GATES.put(gate, new CountDownLatch(WORKERS));
    List<Boolean> met = new ArrayList<>();
    workers.<Boolean>runApart(
        hosted -> {
          hosted.forEach(worker -> GATES.get(gate).countDown());
          for (int wait = 0; wait < 200 && !TaskContext.get().isInterrupted(); wait++) {
            if (GATES.get(gate).await(50, TimeUnit.MILLISECONDS)) {
              return true;
            }
          }
          return false;
        },
        met::add);
    return met;
  }
}
