package dev.triptych.gossip.train;

import java.io.Serializable;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.storage.BlockResult;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.reflect.ClassTag;

/**
 * Numbered values on the executors' local disks, readable from any process of the application.
 *
 * <p>They are blocks of an RDD that is never computed. Spark therefore treats them as cached data
 * for encryption, dynamic allocation and decommissioning, but never reruns training to replace one.
 */
record BlockStore(int rddId) implements Serializable {
  private static final Logger log = LoggerFactory.getLogger(BlockStore.class);
  private static final ClassTag<Object> ANY = ClassTag.apply(Object.class);

  static BlockStore create(SparkContext spark) {
    return new BlockStore(spark.newRddId());
  }

  /** Stores a value in this process. It must not contain records, which Kryo cannot serialize. */
  void put(int index, Serializable value) {
    RDDBlockId id = new RDDBlockId(rddId, index);
    if (!SparkEnv.get().blockManager().putSingle(id, value, StorageLevel.DISK_ONLY(), true, ANY)) {
      throw new IllegalStateException("could not write block " + id + " to spark.local.dir");
    }
  }

  /** Returns a copy of a value, or null if it is lost. Spark's network timeout bounds the wait. */
  <T> @Nullable T get(int index, Class<T> type) {
    RDDBlockId id = new RDDBlockId(rddId, index);
    try {
      Option<BlockResult> block = SparkEnv.get().blockManager().get(id, ANY);
      // Only an exhausted iterator releases the block's read lock.
      return block.isEmpty() ? null : type.cast(block.get().data().toList().head());
    } catch (Exception e) { // Scala throws checked exceptions without declaring them
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while reading block " + id, e);
      }
      log.warn("block {} is unreadable", id, e);
      return null;
    }
  }

  /** Removes all values asynchronously. */
  void remove(SparkContext spark) {
    if (!spark.isStopped()) {
      spark.unpersistRDD(rddId, false);
    }
  }
}
