package dev.triptych.spark.rdd;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.spark.NarrowDependency;
import org.apache.spark.Partition;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.rdd.RDD;
import org.apache.spark.scheduler.ExecutorCacheTaskLocation;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.RDDBlockId;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Groups partitions by the executor that has cached them. Spark's coalescer knows only hosts, and
 * allows an imbalance of a tenth of all partitions.
 */
public final class Placement {
  private Placement() {}

  /**
   * Returns the executor that has cached each partition, or its nearest ancestor; else an empty
   * string.
   */
  public static List<String> locations(JavaRDD<?> rdd) {
    if (rdd.context().isLocal()) {
      return Collections.nCopies(rdd.getNumPartitions(), "");
    }
    // The scheduler's preferred locations are stale until the next job starts.
    BlockId[] blocks =
        IntStream.range(0, rdd.getNumPartitions())
            .mapToObj(p -> cachedBlock(rdd.rdd(), p))
            .toArray(BlockId[]::new);
    return CollectionConverters.asJava(SparkEnv.get().blockManager().master().getLocations(blocks))
        .stream()
        .map(holders -> holders.isEmpty() ? "" : holders.head().executorId())
        .toList();
  }

  /** Names an executor as a preferred location. */
  public static String location(String host, String executorId) {
    return new ExecutorCacheTaskLocation(host, executorId).toString();
  }

  /** Returns the same RDD with a preferred {@link #location} for each partition. */
  public static <T> JavaRDD<T> preferring(JavaRDD<T> rdd, List<String> locations) {
    return new Preferring<>(rdd, locations).toJavaRDD();
  }

  private static final class Preferring<T> extends GroupedRdd<T, T> {
    private static final long serialVersionUID = 1L;

    private final transient List<String> locations;

    Preferring(JavaRDD<T> parent, List<String> locations) {
      super(parent, consecutive(locations.size(), 1), GroupedRdd::inSequence, List.of());
      this.locations = locations;
    }

    @Override
    public Seq<String> getPreferredLocations(Partition split) {
      return CollectionConverters.asScala(List.of(locations.get(split.index()))).toSeq();
    }
  }

  private static BlockId cachedBlock(RDD<?> rdd, int partition) {
    if (!rdd.getStorageLevel().isValid()
        && !rdd.dependencies().isEmpty()
        && rdd.dependencies().head() instanceof NarrowDependency<?> parent
        && !parent.getParents(partition).isEmpty()) {
      return cachedBlock(parent.rdd(), (Integer) parent.getParents(partition).head());
    }
    return new RDDBlockId(rdd.id(), partition);
  }

  /**
   * Returns non-empty groups of similar size. Executors are assumed to have equally many slots.
   *
   * @param numGroups at most the number of partitions
   * @param maxSize a partition leaves its location rather than grow a group beyond this
   */
  public static int[][] groups(List<String> locations, long[] sizes, int numGroups, long maxSize) {
    List<Integer> largestFirst =
        IntStream.range(0, sizes.length)
            .boxed()
            .sorted(Comparator.comparingLong(p -> -sizes[p]))
            .toList();
    // The first partition of every location founds a group, then the second of every location, and
    // so on.
    Map<String, Integer> seen = new HashMap<>();
    int[] rank = new int[sizes.length];
    largestFirst.forEach(p -> rank[p] = seen.merge(locations.get(p), 1, Integer::sum));
    List<Group> all = new ArrayList<>();
    Map<String, List<Group>> byLocation = new HashMap<>();
    List<Integer> moved = new ArrayList<>();
    for (int p :
        largestFirst.stream().sorted(Comparator.comparingInt(each -> rank[each])).toList()) {
      List<Group> local =
          byLocation.computeIfAbsent(locations.get(p), location -> new ArrayList<>());
      if (all.size() < numGroups) {
        Group group = new Group();
        group.add(p, sizes[p]);
        all.add(group);
        local.add(group);
      } else if (!local.isEmpty() && smallest(local).size + sizes[p] <= maxSize) {
        smallest(local).add(p, sizes[p]);
      } else {
        moved.add(p);
      }
    }
    if (Arrays.stream(sizes).allMatch(size -> size == sizes[0])) {
      byLocation.values().forEach(Placement::makeConsecutive);
    }
    moved.forEach(p -> smallest(all).add(p, sizes[p]));
    return all.stream()
        .map(group -> group.members.stream().mapToInt(p -> p).toArray())
        .sorted(Comparator.comparingInt(members -> members[0]))
        .toArray(int[][]::new);
  }

  /** Consecutive workers are neighbors in a ring, which stays connected if their task is lost. */
  private static void makeConsecutive(List<Group> groups) {
    Iterator<Integer> ascending =
        groups.stream().flatMap(group -> group.members.stream()).sorted().toList().iterator();
    groups.forEach(group -> group.members.replaceAll(member -> ascending.next()));
  }

  private static Group smallest(List<Group> groups) {
    return Collections.min(groups, Comparator.comparingLong(group -> group.size));
  }

  private static final class Group {
    final List<Integer> members = new ArrayList<>();
    long size;

    void add(int partition, long partitionSize) {
      members.add(partition);
      size += partitionSize;
    }
  }
}
