package dev.triptych.spark.rdd;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import scala.collection.Iterator;
import scala.reflect.ClassTag;
import scala.runtime.AbstractFunction2;

/**
 * {@code RDD.collect} without its lambdas. Spark's closure cleaner parses a large class file for
 * each of them, which takes longer than a small job. Internal.
 */
public final class PlainCollect {
  private PlainCollect() {}

  /** Returns the elements in order. */
  @SuppressWarnings("unchecked")
  public static <T> List<T> toList(JavaRDD<T> rdd) {
    Object partitions = rdd.context().runJob(rdd.rdd(), new ToArray<T>(), ClassTag.Object());
    List<T> all = new ArrayList<>();
    for (Object partition : (Object[]) partitions) {
      all.addAll(Arrays.asList((T[]) partition));
    }
    return all;
  }

  private static final class ToArray<T> extends AbstractFunction2<TaskContext, Iterator<T>, Object>
      implements Serializable {
    private static final long serialVersionUID = 1L;

    @Override
    public Object apply(TaskContext task, Iterator<T> partition) {
      return partition.toArray(ClassTag.Object());
    }
  }
}
