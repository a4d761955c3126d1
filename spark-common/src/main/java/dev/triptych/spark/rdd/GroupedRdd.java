package dev.triptych.spark.rdd;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.Dependency;
import org.apache.spark.NarrowDependency;
import org.apache.spark.Partition;
import org.apache.spark.TaskContext;
import org.apache.spark.TaskContext$;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.Function2;
import org.apache.spark.rdd.RDD;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;
import scala.reflect.ClassTag$;

/**
 * An RDD in which each partition stands for a group of its parent's partitions. Unlike with {@code
 * coalesce}, a task can read the members in any order and repeatedly. Spark caches, spills and
 * recomputes each member separately, and prefers the executor that has cached the first.
 */
public class GroupedRdd<T, U> extends RDD<U> {
  private static final long serialVersionUID = 1L;

  private final RDD<T> parent;
  private final Reader<T, U> reader;
  private final transient int[][] groups;
  private final transient List<RDD<?>> caches;

  /** Computes a partition from its members, which stay readable until the task ends. */
  public interface Reader<T, U> extends Serializable {
    Iterator<U> read(int group, List<Iterable<T>> members) throws Exception;
  }

  /**
   * Creates the RDD.
   *
   * @param groups the parent's partition numbers, by group
   * @param caches ancestors that {@link #unpersist} releases
   */
  public GroupedRdd(JavaRDD<T> parent, int[][] groups, Reader<T, U> reader, List<RDD<?>> caches) {
    super(
        parent.context(),
        CollectionConverters.asScala(List.<Dependency<?>>of(new Members<>(parent.rdd(), groups)))
            .toSeq(),
        ClassTag$.MODULE$.apply(Object.class));
    this.parent = parent.rdd();
    this.reader = reader;
    this.groups = groups;
    this.caches = caches;
  }

  /** Concatenates the members of each group. */
  public static <T> JavaRDD<T> concat(JavaRDD<T> parent, int[][] groups) {
    return new GroupedRdd<T, T>(parent, groups, GroupedRdd::inSequence, List.of()).toJavaRDD();
  }

  /** Like {@code mapPartitionsWithIndex}, without the cost of Spark's closure cleaner. */
  public static <T, U> JavaRDD<U> mapPartitions(
      JavaRDD<T> parent, Function2<Integer, Iterator<T>, Iterator<U>> function) {
    return new GroupedRdd<T, U>(
            parent,
            consecutive(parent.getNumPartitions(), 1),
            (partition, members) -> function.call(partition, members.get(0).iterator()),
            List.of())
        .toJavaRDD();
  }

  /** A {@link Reader} that opens each member when the previous one is exhausted. */
  public static <T> Iterator<T> inSequence(int group, List<Iterable<T>> members) {
    return flatMap(members.iterator(), Iterable::iterator);
  }

  /** Flattens lazily, which the iterator of a Java stream does not. */
  public static <A, B> Iterator<B> flatMap(
      Iterator<A> source, java.util.function.Function<A, Iterator<B>> expand) {
    return CollectionConverters.asJava(
        CollectionConverters.asScala(source)
            .<B>flatMap(each -> CollectionConverters.asScala(expand.apply(each))));
  }

  /** Cuts 0..numPartitions into consecutive groups of at most {@code size}. */
  public static int[][] consecutive(int numPartitions, int size) {
    return IntStream.iterate(0, first -> first < numPartitions, first -> first + size)
        .mapToObj(first -> IntStream.range(first, Math.min(numPartitions, first + size)).toArray())
        .toArray(int[][]::new);
  }

  /** Cuts the partitions into consecutive groups of {@code size} times each share. */
  public static int[][] consecutive(int[] shares, int size) {
    int[][] groups = new int[shares.length][];
    for (int g = 0, first = 0; g < groups.length; first += groups[g++].length) {
      groups[g] = IntStream.range(first, first + size * shares[g]).toArray();
    }
    return groups;
  }

  @Override
  public Partition[] getPartitions() {
    Partition[] all = parent.partitions();
    return IntStream.range(0, groups.length)
        .mapToObj(g -> new Group(g, Arrays.stream(groups[g]).mapToObj(p -> all[p]).toList()))
        .toArray(Partition[]::new);
  }

  @Override
  public scala.collection.Iterator<U> compute(Partition split, TaskContext task) {
    List<Iterable<T>> members = new ArrayList<>();
    for (Partition member : ((Group) split).members()) {
      members.add(
          () -> {
            // A worker's own thread needs the context for block locks and fetch failures.
            TaskContext$.MODULE$.setTaskContext(task);
            return CollectionConverters.asJava(read(member, task));
          });
    }
    try {
      return CollectionConverters.asScala(reader.read(split.index(), members));
    } catch (Exception e) {
      return ExceptionUtils.rethrow(e);
    }
  }

  /** A decommissioning executor refuses to cache a member, but can still compute it. */
  private scala.collection.Iterator<T> read(Partition member, TaskContext task) {
    try {
      return BlockCopies.read(parent, member, task);
    } catch (Exception e) { // Scala throws checked exceptions without declaring them.
      if (!Decommissioning.isRefusal(e) || !parent.getStorageLevel().isValid()) {
        throw e;
      }
      return parent.computeOrReadCheckpoint(member, task);
    }
  }

  @Override
  public RDD<U> unpersist(boolean blocking) {
    caches.stream()
        .filter(cache -> cache.getStorageLevel().isValid())
        .forEach(cache -> cache.unpersist(blocking));
    return super.getStorageLevel().isValid() ? super.unpersist(blocking) : this;
  }

  private record Group(int index, List<Partition> members) implements Partition {}

  private static final class Members<T> extends NarrowDependency<T> {
    private static final long serialVersionUID = 1L;

    private final transient int[][] groups;

    Members(RDD<T> parent, int[][] groups) {
      super(parent);
      this.groups = groups;
    }

    @Override
    public Seq<Object> getParents(int group) {
      return CollectionConverters.asScala(
              Arrays.stream(groups[group]).<Object>mapToObj(p -> p).toList())
          .toSeq();
    }
  }
}
