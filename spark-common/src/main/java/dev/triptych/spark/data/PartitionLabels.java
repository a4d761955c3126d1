package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.LabelSums;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.PlainCollect;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/** The label sums of each partition of some training data, which a stratified split needs. */
public record PartitionLabels(LabelKind kind, List<LabelSums> partitions) {
  /** Sums the labels in a Spark job with one task per worker. */
  public static PartitionLabels of(TrainingData data, LabelKind kind) {
    WorkerBlocks all = data.grouped();
    int[][] groups = all.layout.groups();
    GroupedRdd.Reader<ExampleBlock, LabelSums> reader =
        (worker, members) -> members.stream().map(blocks -> sum(blocks, kind)).toList().iterator();
    Iterator<LabelSums> sums =
        PlainCollect.toList(new GroupedRdd<>(all.parts, groups, reader, List.of()).toJavaRDD())
            .iterator();
    LabelSums[] byPartition = new LabelSums[all.parts.getNumPartitions()];
    Arrays.setAll(byPartition, p -> new LabelSums(kind));
    Arrays.stream(groups).flatMapToInt(Arrays::stream).forEach(p -> byPartition[p] = sums.next());
    return new PartitionLabels(kind, List.of(byPartition));
  }

  private static LabelSums sum(Iterable<ExampleBlock> blocks, LabelKind kind) {
    LabelSums sums = new LabelSums(kind);
    blocks.forEach(sums::add);
    return sums;
  }

  public LabelSums total() {
    return partitions.stream().reduce(new LabelSums(kind), LabelSums::merge);
  }
}
