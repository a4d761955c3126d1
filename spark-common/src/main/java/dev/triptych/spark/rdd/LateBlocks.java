package dev.triptych.spark.rdd;

import java.util.BitSet;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerBlockUpdated;
import org.apache.spark.storage.RDDBlockId;
import scala.reflect.ClassTag;

/**
 * Removes the blocks that cancelled tasks write to a {@link BlockStore} after its removal. Spark's
 * cleaner never would, because no RDD owns them. Thread-safe.
 */
final class LateBlocks extends SparkListener {
  private final SparkContext spark;
  private final BitSet removed = new BitSet();

  private LateBlocks(SparkContext spark) {
    this.spark = spark;
  }

  /** Returns the only instance of this context. */
  static synchronized LateBlocks of(SparkContext spark) {
    var found =
        spark.listenerBus().<LateBlocks>findListenersByClass(ClassTag.apply(LateBlocks.class));
    if (found.nonEmpty()) {
      return found.head();
    }
    LateBlocks listener = new LateBlocks(spark);
    spark.addSparkListener(listener);
    return listener;
  }

  synchronized void reject(int rddId) {
    removed.set(rddId);
  }

  private synchronized boolean isRejected(int rddId) {
    return removed.get(rddId);
  }

  @Override
  public void onBlockUpdated(SparkListenerBlockUpdated event) {
    if (event.blockUpdatedInfo().blockId() instanceof RDDBlockId block
        && event.blockUpdatedInfo().storageLevel().isValid()
        && isRejected(block.rddId())
        && !spark.isStopped()) {
      spark.unpersistRDD(block.rddId(), false);
    }
  }
}
