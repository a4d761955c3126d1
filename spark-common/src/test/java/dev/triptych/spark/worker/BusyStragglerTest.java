package dev.triptych.spark.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.Stragglers;
import java.lang.management.ManagementFactory;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BusyStragglerTest {
  private static final long MILLISECOND = 1_000_000;

  /** Returns how often the thread gave up its core during a mini-batch. */
  private static long numSleeps(Stragglers stragglers) throws InterruptedException {
    Pacer pacer = new Pacer(stragglers, 0, 1);
    long before = waitedCount();
    pacer.finish(0, System.nanoTime() - MILLISECOND);
    return waitedCount() - before;
  }

  private static long waitedCount() {
    return ManagementFactory.getThreadMXBean()
        .getThreadInfo(Thread.currentThread().getId())
        .getWaitedCount();
  }

  @Test
  void onlyAThrottledWorkerLeavesItsCoreToTheOthers() throws InterruptedException {
    assertThat(numSleeps(Stragglers.of(0, false, Map.of(0, 20.0), 0))).isZero();
    assertThat(numSleeps(Stragglers.of(500 * MILLISECOND, false, Map.of(), 0))).isPositive();
  }
}
