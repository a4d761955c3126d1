package dev.triptych.spark.rdd;

import java.util.function.Supplier;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;

/** Broadcasts for a few jobs, which are freed as soon as no task can need them. */
public final class Broadcasts {
  private Broadcasts() {}

  /** Broadcasts a value for {@link #destroyAfter}. In local mode it is not serialized. */
  public static <T> Broadcast<T> of(SparkContext spark, T value) {
    return spark.isLocal()
        ? LocalBroadcast.of(value)
        : JavaSparkContext.fromSparkContext(spark).broadcast(value);
  }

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
