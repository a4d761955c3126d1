package dev.triptych.spark.rdd;

import java.io.Serializable;
import java.util.concurrent.Callable;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;

/** A value that the first task of an executor computes for all. A plain class, for Kryo. */
public final class PerExecutor<T> implements Serializable {

  private static final long serialVersionUID = 1L;

  private transient @Nullable T value;

  /** Returns a holder without a value. Destroying the broadcast frees the values. */
  public static <T> Broadcast<PerExecutor<T>> broadcast(SparkContext spark) {
    return JavaSparkContext.fromSparkContext(spark).broadcast(new PerExecutor<>());
  }

  public synchronized T get(Callable<T> computation) throws Exception {
    if (value == null) {
      value = computation.call();
    }
    return value;
  }
}
