package dev.triptych.spark.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.plan.ExecutorSpeeds;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ReplicaPlacementTest {
  private static final List<String> EXECUTORS = List.of("c", "a", "b");

  private static List<String> ofAnotherFit(int count) throws Exception {
    FutureTask<List<String>> fit =
        new FutureTask<>(
            () -> {
              try (var unused = new ReplicaPlacement()) {
                return ReplicaPlacement.choose(EXECUTORS, count, ExecutorSpeeds.EQUAL);
              }
            });
    new Thread(fit).start();
    return fit.get(1, TimeUnit.MINUTES);
  }

  @Test
  void successiveFitsGetTheSameExecutors() throws Exception {
    assertThat(ofAnotherFit(2)).containsExactly("a", "b");
    assertThat(ofAnotherFit(1)).containsExactly("a");
    assertThat(ofAnotherFit(9)).containsExactly("a", "b", "c");
  }

  @Test
  void aSlowExecutorComesLastEvenIfTheFitHasIt() {
    ExecutorSpeeds speeds =
        new ExecutorSpeeds(List.of(new ExecutorSpeeds.Executor("a", "host", 0.3)));
    try (var unused = new ReplicaPlacement()) {
      ReplicaPlacement.choose(EXECUTORS, 1, ExecutorSpeeds.EQUAL);
      assertThat(ReplicaPlacement.choose(EXECUTORS, 3, speeds)).containsExactly("b", "c", "a");
    }
  }

  @Test
  void concurrentFitsSpread() throws Exception {
    try (var unused = new ReplicaPlacement()) {
      ReplicaPlacement.choose(EXECUTORS, 2, ExecutorSpeeds.EQUAL);
      new ReplicaPlacement().close();
      assertThat(ofAnotherFit(2)).containsExactly("c", "a");
    }
  }

  @Test
  void aFitKeepsItsExecutorsWhileTheyLive() {
    try (var unused = new ReplicaPlacement()) {
      assertThat(ReplicaPlacement.choose(List.of("b", "c"), 1, ExecutorSpeeds.EQUAL))
          .containsExactly("b");
      assertThat(ReplicaPlacement.choose(EXECUTORS, 1, ExecutorSpeeds.EQUAL)).containsExactly("b");
      assertThat(ReplicaPlacement.choose(List.of("c"), 1, ExecutorSpeeds.EQUAL))
          .containsExactly("c");
    }
  }
}
