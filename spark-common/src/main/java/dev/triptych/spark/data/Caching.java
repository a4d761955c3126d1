package dev.triptych.spark.data;

import dev.triptych.spark.read.ReadFailure;
import java.util.function.Supplier;
import org.apache.spark.rdd.RDD;

/** Fills new caches, which have no owner to release them until their first jobs have succeeded. */
final class Caching {
  private Caching() {}

  /** Runs the first job on a persisted RDD, and unpersists it if the job fails or is cancelled. */
  static <T> T fill(RDD<?> cache, Supplier<T> job) {
    return orRelease(() -> cache.unpersist(false), job);
  }

  /** The same for any caches. Bad input in a task is reported without Spark's wrapper. */
  static <T> T orRelease(Runnable release, Supplier<T> jobs) {
    try {
      return ReadFailure.unwrapped(jobs);
    } catch (Exception e) { // Spark throws checked exceptions without declaring them.
      release.run();
      throw e;
    }
  }
}
