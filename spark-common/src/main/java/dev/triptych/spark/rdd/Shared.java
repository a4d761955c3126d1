package dev.triptych.spark.rdd;

import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.network.util.JavaUtils;
import org.jspecify.annotations.Nullable;
import scala.reflect.ClassTag$;

/**
 * A value in the lineage of a cached RDD. A large one is broadcast, so that it is not serialized
 * again with every later job. It may contain records, which Kryo cannot broadcast.
 */
public final class Shared<T> implements Serializable {
  private static final long serialVersionUID = 1L;

  private static final int MAX_INLINE_FEATURES = 1 << 12;

  private final @Nullable T inline;
  private final @Nullable Broadcast<byte[]> bytes;
  private transient volatile @Nullable T decoded;

  /** Shares a serializable value whose size is proportional to {@code numFeatures}. */
  public Shared(SparkContext spark, T value, int numFeatures) {
    boolean isSmall = numFeatures <= MAX_INLINE_FEATURES;
    inline = isSmall ? value : null;
    bytes =
        isSmall
            ? null
            : JavaSparkContext.fromSparkContext(spark)
                .broadcast(
                    JavaUtils.bufferToArray(
                        SparkEnv.get()
                            .closureSerializer()
                            .newInstance()
                            .serialize(value, ClassTag$.MODULE$.AnyRef())));
  }

  public T get() {
    T value = inline == null ? decoded : inline;
    if (value == null) {
      value =
          SparkEnv.get()
              .closureSerializer()
              .newInstance()
              .deserialize(
                  ByteBuffer.wrap(Objects.requireNonNull(bytes).value()),
                  Thread.currentThread().getContextClassLoader(),
                  ClassTag$.MODULE$.<T>apply(Object.class));
      decoded = value;
    }
    return value;
  }

  /** Releases the broadcast; no task may read the value afterward. */
  public void destroy() {
    if (bytes != null) {
      bytes.destroy();
    }
  }
}
