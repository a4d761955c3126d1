package dev.triptych.spark.data;

import java.util.function.Supplier;
import org.apache.spark.rdd.RDD;

/** Fills new caches, which have no owner to release them until their first job has succeeded. */
final class Caching {
  private Caching() {}

  /** Runs the first job on a persisted RDD, and unpersists it if the job fails or is cancelled. */
  static <T> T fill(RDD<?> cache, Supplier<T> job) {
    try {
      return job.get();
    } catch (Exception e) { // Spark throws checked exceptions without declaring them.
      cache.unpersist(false);
      throw e;
    }
  }
}
