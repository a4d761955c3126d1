package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.spark.cluster.Collect;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import scala.Tuple2;

/** Draws rows by their number in the input, so that neither mode nor cluster changes the sample. */
final class RowSample {
  private RowSample() {}

  /** Returns random rows with about this many stored values, in random order; a Spark job. */
  static ExampleBlock of(PackedRows rows, BlockTransform transform, int maxValues, long seed) {
    long numRows = rows.index.numRows();
    double share = (double) maxValues / (double) (rows.index.numEntries() + numRows);
    int count = (int) Math.ceil(Math.min(1, share) * (double) numRows);
    IndexPermutation order = new IndexPermutation(numRows, seed);
    JavaRDD<Tuple2<int[], ExampleBlock>> drawn =
        rows.index.mapNumbered(
            rows.cached, (blocks, numbers) -> draw(blocks, numbers, order, count, transform));
    List<ExampleBlock> parts = new ArrayList<>();
    int[] sources = new int[count];
    int next = 0;
    for (Tuple2<int[], ExampleBlock> part : Collect.toList(drawn)) {
      parts.add(part._2());
      for (int position : part._1()) {
        sources[position] = next++;
      }
    }
    return ExampleBlock.concat(parts).pick(sources);
  }

  /** Returns the rows that the permutation puts first, with their positions. */
  private static Iterator<Tuple2<int[], ExampleBlock>> draw(
      Iterator<ExampleBlock> blocks,
      RowNumbers numbers,
      IndexPermutation order,
      int count,
      BlockTransform transform) {
    List<Tuple2<int[], ExampleBlock>> drawn = new ArrayList<>();
    blocks.forEachRemaining(
        block -> {
          long[] positions = new long[block.numRows()];
          Arrays.setAll(positions, row -> numbers.next(block, row));
          order.applyAll(positions);
          int[] rows =
              IntStream.range(0, positions.length).filter(row -> positions[row] < count).toArray();
          if (rows.length > 0) {
            drawn.add(
                new Tuple2<>(
                    Arrays.stream(rows).map(row -> (int) positions[row]).toArray(),
                    transform.apply(block.pick(rows))));
          }
        });
    return drawn.iterator();
  }
}
