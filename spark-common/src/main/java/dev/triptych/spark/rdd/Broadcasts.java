package dev.triptych.spark.rdd;

import java.io.Serializable;
import java.util.Collections;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.apache.commons.collections4.map.AbstractReferenceMap.ReferenceStrength;
import org.apache.commons.collections4.map.ReferenceMap;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;
import scala.reflect.ClassTag;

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

  /** A value that the first task of an executor computes for all. A plain class, for Kryo. */
  public static final class PerExecutor<T> implements Serializable {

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

  /**
   * A broadcast for local mode. Spark's own also gives local tasks the original object, but first
   * serializes and compresses it for executors that do not exist.
   */
  private static final class LocalBroadcast<T> extends Broadcast<T> {
    private static final long serialVersionUID = 1L;

    /** Lets the copies in tasks find their original, for as long as the driver refers to it. */
    private static final Map<Long, LocalBroadcast<?>> ORIGINALS =
        Collections.synchronizedMap(
            new ReferenceMap<>(ReferenceStrength.HARD, ReferenceStrength.WEAK));

    private static long nextId;

    private transient volatile @Nullable T value;

    private LocalBroadcast(long id, T value) {
      super(id, ClassTag.apply(Object.class));
      this.value = value;
    }

    /** The caller must keep the result until its jobs have ended. */
    static synchronized <T> Broadcast<T> of(T value) {
      LocalBroadcast<T> original = new LocalBroadcast<>(nextId++, value);
      ORIGINALS.put(original.id(), original);
      return original;
    }

    @Override
    @SuppressWarnings("unchecked") // An ID belongs to one original and its copies.
    public T getValue() {
      T known = value;
      if (known == null) {
        LocalBroadcast<?> original = ORIGINALS.get(id());
        known = original == null ? null : (T) original.value;
        value = known;
      }
      if (known == null) {
        throw new IllegalStateException("the driver has released " + this);
      }
      return known;
    }

    @Override
    public void doUnpersist(boolean blocking) {
      // There are no copies of the value to delete.
    }

    @Override
    public void doDestroy(boolean blocking) {
      value = null;
      ORIGINALS.remove(id());
    }
  }
}
