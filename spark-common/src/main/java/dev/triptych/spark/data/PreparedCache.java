package dev.triptych.spark.data;

import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.plan.Preparation;
import java.nio.ByteBuffer;
import java.nio.DoubleBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.apache.commons.lang3.SerializationUtils;
import org.jspecify.annotations.Nullable;

/**
 * Lets fits on the same {@link PackedRows} shuffle and transform them once. It keeps only the
 * latest copy, so a search needs no more storage than its running fits. Thread-safe.
 */
final class PreparedCache {
  /** Cached rows, which are released by their last holder. */
  private static final class Copy {
    final List<?> key;
    final SummarizedData rows;
    int numHolders;

    Copy(List<?> key, SummarizedData rows) {
      this.key = key;
      this.rows = rows;
    }
  }

  private @Nullable Copy latest;
  private boolean isClosed;

  /** The copies that one fit uses. */
  final class Lease {
    private final List<Copy> held = new ArrayList<>();

    /** Returns the access for rows that are equal whenever their assignments are. */
    Access forRows(List<?> assignment) {
      return (preparation, withSample, prepare) ->
          acquire(key(assignment, preparation, withSample), prepare, held);
    }

    void close() {
      synchronized (PreparedCache.this) {
        held.forEach(PreparedCache::release);
        held.clear();
      }
    }
  }

  /** Finds or makes the prepared form of some assigned rows. */
  interface Access {
    /** Returns rows that stay cached until the lease is closed. */
    SummarizedData get(
        Preparation preparation, boolean withSample, Supplier<SummarizedData> prepare);
  }

  private static List<?> key(List<?> assignment, Preparation preparation, boolean withSample) {
    FeatureTransform transform = preparation.transform().value();
    FeatureTransform.Rows change = transform.rows();
    // Unlike arrays, buffers are equal if their elements are.
    return Arrays.asList(
        assignment,
        preparation.storage(),
        withSample,
        transform.splitsRows(),
        change.factors() == null ? null : DoubleBuffer.wrap(change.factors()),
        ByteBuffer.wrap(SerializationUtils.serialize(change.change())));
  }

  private synchronized SummarizedData acquire(
      List<?> key, Supplier<SummarizedData> prepare, List<Copy> held) {
    Copy copy = latest;
    if (copy == null || !copy.key.equals(key)) {
      dropLatest();
      copy = new Copy(key, prepare.get());
      if (!isClosed) {
        copy.numHolders++;
        latest = copy;
      }
    }
    copy.numHolders++;
    held.add(copy);
    return copy.rows;
  }

  private void dropLatest() {
    if (latest != null) {
      release(latest);
      latest = null;
    }
  }

  private static void release(Copy copy) {
    if (--copy.numHolders == 0 && !copy.rows.data().blocks().context().isStopped()) {
      copy.rows.data().blocks().unpersist(false);
    }
  }

  /** Releases the latest copy once no fit uses it. */
  synchronized void close() {
    isClosed = true;
    dropLatest();
  }
}
