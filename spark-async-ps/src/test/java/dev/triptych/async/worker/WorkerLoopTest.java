package dev.triptych.async.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The order of what a worker does, and how much its gradients count. */
class WorkerLoopTest {
  private final List<String> events = new ArrayList<>();
  private long numUpdates;

  /** While a message is under way the keys of the step after the next one are worked out. */
  @Test
  void theMiniBatchAfterTheNextIsPreparedWhileTheWeightsAreUnderWay() {
    WorkerLoop loop = new WorkerLoop(this::prepare, 7, new Recorder(), 0);
    loop.start();
    step(loop);
    step(loop);
    assertThat(events)
        .containsExactly(
            "prepare 7",
            "prepare 8",
            "pull 7",
            "compute 7",
            "push 7 [1.0], pull 8",
            "prepare 9",
            "compute 8",
            "push 8 [1.0], pull 9",
            "prepare 10");
  }

  /** 16 pushes are added on both sides: (updates/N + 16) / (own + 16), at most 10. */
  @Test
  void gradientsOfSlowWorkersCountMore() {
    WorkerLoop loop = new WorkerLoop(this::prepare, 4, new Recorder(), 2);
    numUpdates = 48;
    step(loop);
    numUpdates = 100_000;
    step(loop);
    assertThat(events).contains("push 4 [2.0], pull 5", "push 5 [10.0], pull 6");
  }

  private static void step(WorkerLoop loop) {
    loop.compute();
    loop.push();
    loop.prepare();
  }

  private MiniBatch prepare(long step) {
    events.add("prepare " + step);
    return new MiniBatch(
        step,
        1,
        new int[1],
        new double[1],
        () -> {
          events.add("compute " + step);
          return new double[] {1};
        });
  }

  private final class Recorder implements WorkerLoop.Servers {
    @Override
    public void pull(MiniBatch batch) {
      events.add("pull " + batch.step());
    }

    @Override
    public void push(MiniBatch batch, double[] gradient, MiniBatch next) {
      events.add("push %d [%s], pull %d".formatted(batch.step(), gradient[0], next.step()));
    }

    @Override
    public long numUpdates() {
      return numUpdates;
    }
  }
}
