package dev.triptych.spark.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.MergeRule;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.worker.WorkerGroup.TaskBody;
import dev.triptych.testing.GeneratedData;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.commons.lang3.function.Failable;
import org.apache.spark.JobArtifactSet;
import org.apache.spark.JobArtifactState;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import scala.Option;

@Timeout(120)
class LentCoresIT {
  private static final Duration WAIT = Duration.ofSeconds(30);

  /** Runs a body in the only task of a replica that would like four cores; the session has two. */
  private static <R> R inReplica(TaskBody<R> body) throws InterruptedException {
    JavaSparkContext spark = SparkSessions.local2Context();
    TrainingData data =
        DataLoader.fromRdd(
            spark.parallelize(GeneratedData.sparseLogistic(1, 10, 20, 2, 1), 1),
            LoadOptions.of(1, 1, LabelKind.BINARY));
    Steps steps =
        new LocalSteps(
                new Steps(1, StepSize.constant(1), AveragedAdaGrad.of(1)),
                1,
                4,
                1,
                false,
                false,
                0,
                MergeRule.MEAN,
                ModelFamily.REPLICAS)
            .outer(1);
    RunSettings run = new RunSettings(1, Budget.of(1, 4), steps, 1, Stragglers.none(), WAIT);
    try {
      return new Gang(spark.sc(), run, slots -> WorkerGroup.of(data, slots))
          .run((workers, launch) -> workers.run(body).get(0));
    } finally {
      data.unpersist();
    }
  }

  @Test
  void aTaskWithoutMemoryFailsItsJobAndNotTheSession() throws InterruptedException {
    assertThatThrownBy(() -> inReplica(workers -> new long[Integer.MAX_VALUE - 8].length))
        .hasMessageContaining("raise spark.driver.memory");

    assertThat(LentCoresIT.<Integer>inReplica(List::size)).isOne();
  }

  private static void meet(CyclicBarrier barrier) {
    try {
      barrier.await(10, TimeUnit.MILLISECONDS);
    } catch (InterruptedException | BrokenBarrierException | TimeoutException e) {
      // No other core has come yet.
    }
  }

  @Test
  void partsRunInAllGrantedSlotsWhichAreThenFreed() throws InterruptedException {
    int numTasks =
        inReplica(
            workers -> {
              Set<Long> tasks = ConcurrentHashMap.newKeySet();
              long deadline = System.nanoTime() + WAIT.toNanos();
              while (tasks.size() < 2 && System.nanoTime() < deadline) {
                CyclicBarrier barrier = new CyclicBarrier(2);
                new LentCores(WAIT)
                    .run(
                        4,
                        part -> {
                          tasks.add(TaskContext.get().taskAttemptId());
                          meet(barrier);
                        });
              }
              return tasks.size();
            });

    assertThat(numTasks).isEqualTo(2);
    await()
        .atMost(WAIT)
        .until(() -> TaskSlots.awaitFree(SparkSessions.local2Context().sc(), 2, WAIT) == 2);
  }

  private static int classLoaderId() {
    return System.identityHashCode(Thread.currentThread().getContextClassLoader());
  }

  @Test
  void lendersRunInTheSessionOfTheirGang() {
    JavaSparkContext spark = SparkSessions.local2Context();
    TaskBody<List<Integer>> loadersOfBothCores =
        workers -> {
          Map<Long, Integer> byTask = new ConcurrentHashMap<>();
          long deadline = System.nanoTime() + WAIT.toNanos();
          while (byTask.size() < 2 && System.nanoTime() < deadline) {
            CyclicBarrier barrier = new CyclicBarrier(2);
            new LentCores(WAIT)
                .run(
                    2,
                    part -> {
                      byTask.put(TaskContext.get().taskAttemptId(), classLoaderId());
                      meet(barrier);
                    });
          }
          return new ArrayList<>(byTask.values());
        };
    JobArtifactSet.withActiveJobArtifactState(
        new JobArtifactState("lending", Option.empty()),
        () -> {
          int expected = spark.parallelize(List.of(1), 1).map(unused -> classLoaderId()).first();
          return assertThat(Failable.call(() -> inReplica(loadersOfBothCores)))
              .containsExactly(expected, expected);
        });
    await().atMost(WAIT).until(() -> TaskSlots.awaitFree(spark.sc(), 2, WAIT) == 2);
  }

  @Test
  void aFailedPartFailsTheCaller() {
    assertThatThrownBy(() -> new LentCores(WAIT).run(3, part -> Objects.checkIndex(part, 2)))
        .isInstanceOf(IndexOutOfBoundsException.class);
  }
}
