package dev.triptych.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.triptych.core.BuiltIn;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaSparkContext;

/**
 * Halts the oldest executor of a local cluster from within a training task, without shutdown hooks,
 * as {@code kill -9} would. Closing fails unless that has happened.
 */
public final class ExecutorCrash implements AutoCloseable {
  private static final AtomicBoolean IS_ARMED = new AtomicBoolean();

  private final int executor;

  private ExecutorCrash(int executor) {
    this.executor = executor;
  }

  /** Crashes when the executor's replica is about to send its n-th update from now. */
  public static ExecutorCrash atUpdate(SparkContext spark, int n) {
    int executor = ExecutorProcesses.running().keySet().iterator().next();
    var tasks = JavaSparkContext.fromSparkContext(spark).parallelize(List.of(1, 2, 3, 4), 4);
    await("a task on executor " + executor)
        .atMost(Duration.ofMinutes(1))
        .until(() -> tasks.filter(task -> arm(executor, n)).count() > 0);
    return new ExecutorCrash(executor);
  }

  private static boolean arm(int executor, int n) {
    if (!SparkEnv.get().executorId().equals(String.valueOf(executor)) || IS_ARMED.getAndSet(true)) {
      return false;
    }
    var unused =
        new Breakpoint(
            BuiltIn.class.getPackageName(),
            "finished round",
            n,
            () -> Runtime.getRuntime().halt(137));
    return true;
  }

  @Override
  public void close() {
    ProcessHandle survivor = ExecutorProcesses.running().get(executor);
    if (survivor != null) {
      ExecutorProcesses.killFirst(); // Otherwise it would crash in a later test.
    }
    assertThat(survivor).as("executor %d, which should have crashed", executor).isNull();
  }
}
