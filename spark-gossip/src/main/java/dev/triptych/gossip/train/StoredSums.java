package dev.triptych.gossip.train;

import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.rdd.BlockStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;

/** Adds up the snapshot sums that tasks left on their executors, reading one at a time. */
final class StoredSums {
  // The most sums per snapshot that one task, or the driver, reads.
  private static final int FAN_IN = 8;

  private StoredSums() {}

  /**
   * Returns the total for each update. Lost blocks are skipped, as are updates with no block left.
   *
   * @param blocks indices in the store, by update
   */
  static Map<Long, RoundSum> total(
      JavaSparkContext spark, BlockStore store, Map<Long, List<Integer>> blocks) {
    if (blocks.values().stream().anyMatch(indices -> indices.size() > FAN_IN)) {
      BlockStore merged = BlockStore.create(spark.sc());
      try {
        return total(spark, merged, mergeOnExecutors(spark, store, blocks, merged));
      } finally {
        merged.remove(spark.sc());
      }
    }
    Map<Long, RoundSum> totals = new TreeMap<>();
    blocks.forEach(
        (update, indices) -> {
          RoundSum sum = sum(store, indices);
          if (sum != null) {
            totals.put(update, sum);
          }
        });
    return totals;
  }

  /** Runs one level of the aggregation tree and returns the indices of its results. */
  private static Map<Long, List<Integer>> mergeOnExecutors(
      JavaSparkContext spark, BlockStore from, Map<Long, List<Integer>> blocks, BlockStore to) {
    List<List<Integer>> groups = new ArrayList<>();
    Map<Long, List<Integer>> merged = new TreeMap<>();
    blocks.forEach(
        (update, indices) -> {
          for (int k = 0; k < indices.size(); k += FAN_IN) {
            groups.add(new ArrayList<>(indices.subList(k, Math.min(indices.size(), k + FAN_IN))));
            merged.computeIfAbsent(update, key -> new ArrayList<>()).add(indices.get(k));
          }
        });
    JavaRDD<List<Integer>> tasks =
        spark.parallelize(groups, Math.min(groups.size(), spark.defaultParallelism()));
    return WatchedJob.run(
        spark,
        "summing gossip snapshots",
        () -> {
          tasks.foreach(group -> merge(from, group, to));
          return merged;
        });
  }

  private static void merge(BlockStore from, List<Integer> group, BlockStore to) {
    RoundSum sum = sum(from, group);
    if (sum != null) {
      to.handOver(group.get(0), sum);
    }
  }

  private static @Nullable RoundSum sum(BlockStore store, List<Integer> indices) {
    RoundSum total = null;
    for (int index : indices) {
      RoundSum sum = store.take(index, RoundSum.class);
      if (sum != null) {
        total = total == null ? sum : total.add(sum);
      }
    }
    return total;
  }
}
