package dev.triptych.spark.data;

import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.plan.Preparation;
import java.nio.ByteBuffer;
import java.nio.DoubleBuffer;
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
  private @Nullable Copy latest;
  private boolean isClosed;

  /** Cached rows, which are released by their last holder. */
  final class Copy {
    final TrainingData data;
    private final List<?> key;
    private int numHolders;

    private Copy(List<?> key, TrainingData data) {
      this.key = key;
      this.data = data;
    }

    void release() {
      synchronized (PreparedCache.this) {
        if (--numHolders == 0) {
          data.release();
        }
      }
    }
  }

  /** Finds or makes the prepared form of some assigned rows. The caller must release it. */
  interface Access {
    Copy acquire(Preparation preparation, boolean withSample, Supplier<TrainingData> prepare);
  }

  /** Returns the access for rows that are equal whenever their assignments are. */
  Access forRows(List<?> assignment) {
    return (preparation, withSample, prepare) ->
        acquire(key(assignment, preparation, withSample), prepare);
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

  private synchronized Copy acquire(List<?> key, Supplier<TrainingData> prepare) {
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
    return copy;
  }

  private void dropLatest() {
    if (latest != null) {
      latest.release();
      latest = null;
    }
  }

  /** Releases the latest copy once no fit uses it. */
  synchronized void close() {
    isClosed = true;
    dropLatest();
  }
}
