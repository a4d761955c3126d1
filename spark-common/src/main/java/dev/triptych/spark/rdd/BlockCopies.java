package dev.triptych.spark.rdd;

import org.apache.spark.InterruptibleIterator;
import org.apache.spark.Partition;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.rdd.RDD;
import org.apache.spark.storage.BlockResult;
import org.apache.spark.storage.RDDBlockId;
import scala.Option;
import scala.collection.Iterator;

/**
 * An executor's private copies of blocks that other executors have cached. Internal.
 *
 * <p>A copy belongs to the RDD of its original, so Spark drops it with that RDD. It has another
 * partition number, because an executor silently discards a migrating block whose ID it already
 * has, and the driver would then know no location of that block.
 */
public final class BlockCopies {
  private BlockCopies() {}

  /** Returns the ID under which to store a copy. */
  public static RDDBlockId idOf(RDDBlockId original) {
    return new RDDBlockId(original.rddId(), Integer.MAX_VALUE - original.splitIndex());
  }

  /** Like {@link RDD#iterator}, but prefers this executor's copy of the partition. */
  @SuppressWarnings("unchecked")
  public static <T> Iterator<T> read(RDD<T> rdd, Partition partition, TaskContext task) {
    if (rdd.getStorageLevel().isValid()) {
      Option<BlockResult> copy =
          SparkEnv.get()
              .blockManager()
              .getLocalValues(idOf(new RDDBlockId(rdd.id(), partition.index())));
      if (copy.isDefined()) {
        task.taskMetrics().inputMetrics().incBytesRead(copy.get().bytes());
        return new InterruptibleIterator<>(task, (Iterator<T>) copy.get().data());
      }
    }
    return rdd.iterator(partition, task);
  }
}
