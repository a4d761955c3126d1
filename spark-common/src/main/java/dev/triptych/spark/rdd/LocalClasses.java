package dev.triptych.spark.rdd;

import static dev.triptych.core.InvalidInputException.require;

import java.util.List;
import java.util.UUID;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaSparkContext;

/**
 * Checks that local tasks use the driver's classes. In local mode, Spark hands broadcasts to tasks
 * as objects, and deserializes their results with the executor's class loader, so neither side
 * could use the other's objects. Internal; public for the estimators.
 */
public final class LocalClasses {
  /** Makes an executor prefer its own jars to the driver's class loader. */
  public static final String CHILD_FIRST = "spark.executor.userClassPathFirst";

  /** Differs between two copies of this class. */
  private static final String COPY = UUID.randomUUID().toString();

  private LocalClasses() {}

  /** Throws if the local executor has loaded Triptych again. Runs a job only if it may have. */
  public static void requireShared(SparkContext spark) {
    if (spark.isLocal() && spark.conf().getBoolean(CHILD_FIRST, false)) {
      String ofTasks =
          JavaSparkContext.fromSparkContext(spark)
              .parallelize(List.of(0), 1)
              .map(x -> COPY)
              .first();
      require(
          ofTasks.equals(COPY),
          "%s: the local executor has loaded a second copy of Triptych's jar; unset it, or pass that jar only with --driver-class-path",
          CHILD_FIRST);
    }
  }
}
