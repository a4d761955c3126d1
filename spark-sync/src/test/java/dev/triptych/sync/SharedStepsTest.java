package dev.triptych.sync;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.sync.AlternatingLeastSquares.SharedSteps;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SharedStepsTest {
  private final AtomicInteger runs = new AtomicInteger();

  @Test
  void twoTasksRunDifferentStepsAtOnce() throws Exception {
    CyclicBarrier both = new CyclicBarrier(2);
    Runnable step =
        () -> {
          assertThatCode(() -> both.await(30, SECONDS)).doesNotThrowAnyException();
          runs.incrementAndGet();
        };
    SharedSteps steps = new SharedSteps(List.of(step, step));

    CompletableFuture<Void> other = CompletableFuture.runAsync(steps::complete);
    steps.complete();

    assertThat(runs).hasValue(2);
    other.get(30, SECONDS);
  }

  @Test
  void theNextTaskRepeatsAFailedStep() {
    SharedSteps steps =
        new SharedSteps(
            List.of(
                () -> {
                  if (runs.incrementAndGet() == 1) {
                    throw new IllegalStateException("first attempt");
                  }
                }));

    assertThatThrownBy(steps::complete).hasMessage("first attempt");
    steps.complete();
    steps.complete();

    assertThat(runs).hasValue(2);
  }
}
