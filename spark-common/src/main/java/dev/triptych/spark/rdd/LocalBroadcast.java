package dev.triptych.spark.rdd;

import java.util.Collections;
import java.util.Map;
import org.apache.commons.collections4.map.AbstractReferenceMap.ReferenceStrength;
import org.apache.commons.collections4.map.ReferenceMap;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;
import scala.reflect.ClassTag;

/**
 * A broadcast for local mode. Spark's own also gives local tasks the original object, but first
 * serializes and compresses it for executors that do not exist.
 */
final class LocalBroadcast<T> extends Broadcast<T> {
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
