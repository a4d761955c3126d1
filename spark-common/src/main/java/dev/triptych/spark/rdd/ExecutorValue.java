package dev.triptych.spark.rdd;

import dev.triptych.spark.rdd.Broadcasts.PerExecutor;
import java.io.Serializable;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;

/**
 * An immutable value that each executor receives and decodes once, for all its tasks. A closure
 * that refers to it stays small.
 */
public final class ExecutorValue<T> implements Serializable, AutoCloseable {
  private static final long serialVersionUID = 1L;

  private final transient @Nullable T onDriver;
  private final transient SparkContext spark;
  private final Shared<T> encoded;
  private final Broadcast<PerExecutor<T>> decoded;

  /** Shares a serializable value with arrays of about this length. */
  public ExecutorValue(SparkContext spark, T value, int length) {
    this.onDriver = value;
    this.spark = spark;
    this.encoded = new Shared<>(spark, value, length);
    this.decoded = PerExecutor.broadcast(spark);
  }

  public T get() {
    try {
      return onDriver != null ? onDriver : decoded.value().get(encoded::get);
    } catch (Exception e) {
      return ExceptionUtils.rethrow(e);
    }
  }

  /** Frees the executors' copies; call it on the driver. */
  @Override
  public void close() {
    if (!spark.isStopped()) {
      encoded.destroy();
      decoded.destroy();
    }
  }
}
