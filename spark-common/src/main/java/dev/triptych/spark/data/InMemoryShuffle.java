package dev.triptych.spark.data;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.spark.rdd.GroupedRdd;
import java.lang.ref.SoftReference;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.api.java.JavaRDD;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * Makes the blocks of an IID {@link WorkerShuffle} without shuffle files, by copying their rows
 * straight from the cached input. Every task reads all of the input, so this suits only local mode.
 */
final class InMemoryShuffle implements GroupedRdd.Reader<Tuple2<Long, ExampleBlock>, ExampleBlock> {
  private static final long serialVersionUID = 1L;

  private final WorkerShuffle shape;
  private final IndexPermutation order;
  private final BlockTransform transform;

  // Each task has its own reader, and computes many blocks with it.
  private transient volatile @Nullable SoftReference<Sources> opened;

  /** The input's blocks, and the ascending number of the first row of each. */
  @SuppressWarnings("ArrayRecordComponent")
  private record Sources(List<ExampleBlock> blocks, long[] starts) {
    /** A binary search without branches, which random rows would mispredict. */
    int blockOf(long row) {
      int block = 0;
      for (int count = starts.length; count > 1; count -= count / 2) {
        block += (count / 2) & ~(int) ((row - starts[block + count / 2]) >> 63);
      }
      return block;
    }
  }

  private InMemoryShuffle(WorkerShuffle shape, IndexPermutation order, BlockTransform transform) {
    this.shape = shape;
    this.order = order;
    this.transform = transform;
  }

  /** Returns one block per partition. */
  static JavaRDD<ExampleBlock> apply(
      JavaRDD<InputBlock> input,
      InputIndex index,
      WorkerShuffle shape,
      long seed,
      BlockTransform transform) {
    check(index.rowsPerLabel().length == 1, "rows must not be numbered by label");
    int[] all = IntStream.range(0, input.getNumPartitions()).toArray();
    return new GroupedRdd<>(
            index.mapNumbered(
                input,
                (blocks, numbers) ->
                    IteratorUtils.transformedIterator(blocks, block -> numbered(block, numbers))),
            Collections.nCopies(shape.numBlocks(), all).toArray(int[][]::new),
            new InMemoryShuffle(shape, new IndexPermutation(index.numRows(), seed), transform),
            List.of())
        .toJavaRDD();
  }

  private static Tuple2<Long, ExampleBlock> numbered(ExampleBlock block, RowNumbers numbers) {
    long first = numbers.next(block, 0);
    for (int row = 1; row < block.numRows(); row++) {
      numbers.next(block, row);
    }
    return new Tuple2<>(first, block);
  }

  private Sources open(List<Iterable<Tuple2<Long, ExampleBlock>>> partitions) {
    SoftReference<Sources> known = opened;
    Sources sources = known == null ? null : known.get();
    if (sources == null) {
      Map<Long, ExampleBlock> byStart = new TreeMap<>();
      partitions.forEach(blocks -> blocks.forEach(each -> byStart.put(each._1(), each._2())));
      sources =
          new Sources(
              List.copyOf(byStart.values()),
              byStart.keySet().stream().mapToLong(start -> start).toArray());
      opened = new SoftReference<>(sources);
    }
    return sources;
  }

  @Override
  public Iterator<ExampleBlock> read(
      int block, List<Iterable<Tuple2<Long, ExampleBlock>>> partitions) {
    Sources sources = open(partitions);
    long first = shape.start(block);
    int[] sourceOf = new int[shape.numRows(block)];
    int[] rowOf = new int[sourceOf.length];
    long[] numbers = LongStream.range(first, first + rowOf.length).toArray();
    order.invertAll(numbers);
    for (int i = 0; i < rowOf.length; i++) {
      sourceOf[i] = sources.blockOf(numbers[i]);
      rowOf[i] = (int) (numbers[i] - sources.starts[sourceOf[i]]);
    }
    ExampleBlock rows =
        ExampleBlock.gatherEncoded(
            sources.blocks.stream().mapToInt(ExampleBlock::numFeatures).max().orElseThrow(),
            sources.blocks,
            sourceOf,
            rowOf,
            sources.blocks.stream().allMatch(ExampleBlock::isDense));
    return List.of(
            transform.apply(rows).withLayout(shape.numFeatures(), shape.dense()).compressed())
        .iterator();
  }
}
