package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.LabelSums;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.rdd.GroupedRdd;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The held-out rows of a stratified split. Stratum 0 has the rows without weight, and stratum k + 1
 * those of class k.
 *
 * @param quotas the number of held-out rows, by partition and stratum
 */
@SuppressWarnings("ArrayRecordComponent")
record Strata(LabelKind kind, long[][] quotas) implements Serializable {
  /** Sums the labels of each partition, in a Spark job with one task per worker. */
  static List<LabelSums> labels(WorkerBlocks all, LabelKind kind) {
    int[][] groups = all.layout.groups();
    GroupedRdd.Reader<ExampleBlock, LabelSums> reader =
        (worker, members) ->
            members.stream().map(blocks -> LabelSums.of(blocks, kind)).toList().iterator();
    Iterator<LabelSums> sums =
        Collect.toList(new GroupedRdd<>(all.parts, groups, reader, List.of()).toJavaRDD())
            .iterator();
    LabelSums[] byPartition = new LabelSums[all.parts.getNumPartitions()];
    Arrays.setAll(byPartition, p -> new LabelSums(kind));
    Arrays.stream(groups).flatMapToInt(Arrays::stream).forEach(p -> byPartition[p] = sums.next());
    return List.of(byPartition);
  }

  /**
   * Divides each partition's held-out rows among the strata. Rounding errors carry over to the next
   * partition, so a class gets its share even if no partition has two of its rows.
   */
  static Strata of(List<LabelSums> labels, long[] rows, long[] heldOut) {
    LabelKind kind = labels.get(0).kind();
    LabelSums total = labels.stream().reduce(new LabelSums(kind), LabelSums::merge);
    long[] remaining = sizes(total, total.numClasses(), Arrays.stream(rows).sum());
    long[][] quotas = new long[rows.length][remaining.length];
    double[] due = new double[remaining.length];
    for (int p = 0; p < rows.length; p++) {
      long[] sizes = sizes(labels.get(p), total.numClasses(), rows[p]);
      for (int s = 0; s < due.length; s++) {
        due[s] += (double) heldOut[p] * (double) sizes[s] / (double) Math.max(1, rows[p]);
      }
      for (long row = 0; row < heldOut[p]; row++) {
        int next = 0;
        double highest = Double.NEGATIVE_INFINITY;
        for (int s = 0; s < due.length; s++) {
          // Training keeps the last row of a class, unless the partition has no other rows.
          double priority = remaining[s] > 1 ? due[s] : -Double.MAX_VALUE;
          if (quotas[p][s] < sizes[s] && priority > highest) {
            next = s;
            highest = priority;
          }
        }
        quotas[p][next]++;
        due[next]--;
        remaining[next]--;
      }
    }
    return new Strata(kind, quotas);
  }

  private static long[] sizes(LabelSums labels, int numClasses, long numRows) {
    long[] sizes = new long[1 + numClasses];
    Arrays.setAll(sizes, s -> s == 0 ? 0 : labels.numRows(s - 1));
    sizes[0] = numRows - Arrays.stream(sizes).sum();
    return sizes;
  }

  /** Reads a partition, and selects the rows of each stratum that come first in a random order. */
  long[] heldOutRows(
      int partition, Iterable<ExampleBlock> blocks, IndexPermutation order, long numRows) {
    int[] stratumOf = new int[Math.toIntExact(numRows)];
    int next = 0;
    for (ExampleBlock block : blocks) {
      for (int r = 0; r < block.numRows(); r++) {
        stratumOf[next++] = block.weight(r) > 0 ? 1 + LabelSums.classOf(kind, block.label(r)) : 0;
      }
    }
    long[] wanted = quotas[partition].clone();
    return LongStream.range(0, numRows)
        .map(order::invert)
        .filter(row -> wanted[stratumOf[(int) row]]-- > 0)
        .limit(Arrays.stream(quotas[partition]).sum())
        .toArray();
  }
}
