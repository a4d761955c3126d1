package dev.triptych.spark.rdd;

import java.util.function.Supplier;
import org.apache.spark.broadcast.Broadcast;

/** Frees a broadcast as soon as no task can need it. */
public final class Broadcasts {
  private Broadcasts() {}

  /**
   * Runs jobs and destroys their broadcast if they succeed. After a failure or cancellation Spark
   * may still serialize or start tasks, which would log errors about a destroyed broadcast; its
   * context cleaner frees the broadcast then.
   */
  public static <T> T destroyAfter(Broadcast<?> broadcast, Supplier<T> jobs) {
    T result = jobs.get();
    broadcast.destroy();
    return result;
  }
}
