package dev.triptych.spark.cluster;

import dev.triptych.core.plan.ExecutorSpeeds;
import dev.triptych.spark.rdd.GroupedRdd;
import java.io.Serializable;
import java.util.List;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.util.CollectionAccumulator;
import org.apache.spark.util.TaskCompletionListener;

/** Times the tasks of the job that reads a fit's input, which shows the slow executors. */
public final class ReadingTimes {
  private final CollectionAccumulator<ExecutorSpeeds.Task> tasks;

  /** The work of reading a block, in any unit. */
  public interface Size<T> extends Serializable {
    long of(T block);
  }

  public ReadingTimes(SparkContext spark) {
    tasks = spark.collectionAccumulator();
  }

  /** Returns a view for the one job that computes the blocks. */
  public <T> JavaRDD<T> timed(JavaRDD<T> blocks, Size<T> size) {
    CollectionAccumulator<ExecutorSpeeds.Task> done = tasks;
    GroupedRdd.Reader<T, T> reader =
        (partition, members) -> {
          long start = System.nanoTime();
          long[] work = {0};
          BlockManagerId here = SparkEnv.get().blockManager().blockManagerId();
          TaskCompletionListener report =
              task ->
                  done.add(
                      new ExecutorSpeeds.Task(
                          here.executorId(), here.host(), work[0], System.nanoTime() - start));
          TaskContext.get().addTaskCompletionListener(report);
          return IteratorUtils.transformedIterator(
              members.get(0).iterator(),
              block -> {
                work[0] += size.of(block);
                return block;
              });
        };
    return new GroupedRdd<>(
            blocks, GroupedRdd.consecutive(blocks.getNumPartitions(), 1), reader, List.of())
        .toJavaRDD();
  }

  /** Returns what that job has shown. */
  public ExecutorSpeeds speeds() {
    return ExecutorSpeeds.of(tasks.value());
  }
}
