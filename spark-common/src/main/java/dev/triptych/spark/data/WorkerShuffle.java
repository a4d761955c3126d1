package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.core.plan.Layout;
import dev.triptych.spark.cluster.ReplicaPlacement;
import dev.triptych.spark.rdd.GroupedRdd;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.HashPartitioner;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import scala.Tuple2;

/**
 * Moves every row to its position on a worker. Each shuffle partition becomes one block, so no task
 * holds more than a few blocks, and Spark can spill and read each of them separately.
 *
 * @param workers the positions of each worker. One with several {@link Layout#shares} counts as so
 *     many
 * @param interleaves whether consecutive positions go to different blocks, so that each block is a
 *     sample of a worker whose rows are sorted by label
 */
record WorkerShuffle(
    EvenRanges workers, int blocksPerWorker, boolean interleaves, int numFeatures, boolean dense)
    implements Serializable {
  private static final long MAX_SINGLE_BLOCK_VALUES = 1 << 21;
  private static final long MIN_BLOCK_VALUES = 1 << 19;
  private static final long MAX_BLOCK_VALUES = 1 << 24;

  /** Blocks grow beyond this count, because shuffles with many tiny partitions are slow. */
  private static final int PREFERRED_NUM_BLOCKS = 1024;

  /** Shorter rows are sized as if they had this many values. */
  private static final int MIN_VALUES_PER_ROW = 8;

  private static final int MIN_VALUES_PER_PIECE = 1024;
  private static final long MIN_VALUES_PER_CUT = 1 << 20;

  /** A permutation of all rows. */
  interface RowOrder extends Serializable {
    /** Where the row goes that is at {@code sorted} when rows are sorted by label. */
    long position(long sorted);

    /** Replaces many such numbers by their positions. */
    default void toPositions(long[] sorted) {
      Arrays.setAll(sorted, k -> position(sorted[k]));
    }
  }

  private record RandomOrder(IndexPermutation permutation) implements RowOrder {
    @Override
    public long position(long sorted) {
      return permutation.apply(sorted);
    }

    @Override
    public void toPositions(long[] sorted) {
      permutation.applyAll(sorted);
    }
  }

  static WorkerShuffle of(
      InputIndex index, int numWorkers, boolean isIid, int numFeatures, boolean dense) {
    long numRows = index.numRows();
    int numBlocks =
        blocksPerWorker(numRows, dense ? numRows * numFeatures : index.numEntries(), numWorkers);
    return new WorkerShuffle(
        new EvenRanges(numRows, numWorkers),
        numBlocks,
        numBlocks > 1 && !isIid,
        numFeatures,
        dense);
  }

  /** Depends on the data alone, so that mini-batches are the same on every cluster. */
  static int blocksPerWorker(long numRows, long numEntries, int numWorkers) {
    long numValues = Math.max(numEntries, MIN_VALUES_PER_ROW * numRows);
    long perWorker = numValues / numWorkers;
    long perBlock =
        Math.max(MIN_BLOCK_VALUES, Math.min(MAX_BLOCK_VALUES, numValues / PREFERRED_NUM_BLOCKS));
    return perWorker <= MAX_SINGLE_BLOCK_VALUES
        ? 1
        : (int) Math.min(numRows / numWorkers, (perWorker + perBlock - 1) / perBlock);
  }

  /** Returns the workers' blocks, not yet cached. */
  WorkerBlocks apply(
      PackedRows rows, LoadOptions options, BlockTransform transform, Layout layout) {
    JavaRDD<ExampleBlock> blocks =
        layout.shufflesInMemory()
            ? InMemoryShuffle.apply(rows.cached, rows.index, this, options.seed(), transform)
            : throughFiles(
                ReplicaPlacement.balanced(rows.cached, rows.speeds),
                rows.index,
                options,
                transform);
    return new WorkerBlocks(
        ReplicaPlacement.placed(blocks, layout.replicaShares(), rows.speeds),
        new BlockLayout(
            interleaves ? BlockLayout.Kind.INTERLEAVED : BlockLayout.Kind.CONSECUTIVE,
            GroupedRdd.consecutive(layout.shares(), blocksPerWorker),
            IntStream.range(0, numBlocks()).mapToLong(this::numRows).toArray(),
            rows.aggregationDepth),
        rows.storage());
  }

  JavaRDD<ExampleBlock> throughFiles(
      JavaRDD<InputBlock> input, InputIndex index, LoadOptions options, BlockTransform transform) {
    RowOrder order =
        switch (options.distribution().kind()) {
          case IID -> new RandomOrder(new IndexPermutation(index.numRows(), options.seed()));
          case BY_LABEL -> row -> row;
          case DIRICHLET ->
              new LabelSkew(
                  index.rowsPerLabel(), workers, options.distribution().alpha(), options.seed());
        };
    JavaRDD<Tuple2<Integer, Piece>> pieces =
        index.mapNumbered(
            input,
            (blocks, numbers) ->
                GroupedRdd.flatMap(blocks, first -> cut(first, blocks, numbers, order, transform)));
    // The hash of an Integer is its value, so partition b receives block b.
    return JavaPairRDD.fromJavaRDD(pieces)
        .partitionBy(new HashPartitioner(numBlocks()))
        .values()
        .mapPartitionsWithIndex(this::assemble, true);
  }

  int numBlocks() {
    return workers.count() * blocksPerWorker;
  }

  /** Returns the position of a block's first row, unless blocks are interleaved. */
  long start(int block) {
    int worker = block / blocksPerWorker;
    return workers.start(worker) + blocksOf(worker).start(block % blocksPerWorker);
  }

  int numRows(int block) {
    return Math.toIntExact(blocksOf(block / blocksPerWorker).size(block % blocksPerWorker));
  }

  private EvenRanges blocksOf(int worker) {
    return new EvenRanges(workers.size(worker), blocksPerWorker);
  }

  /** Takes enough input blocks for pieces of a useful size, and makes one piece per destination. */
  private Iterator<Tuple2<Integer, Piece>> cut(
      ExampleBlock first,
      Iterator<ExampleBlock> rest,
      RowNumbers numbers,
      RowOrder order,
      BlockTransform transform) {
    List<ExampleBlock> sources = new ArrayList<>(List.of(first));
    long wanted =
        Math.min(
            MAX_BLOCK_VALUES,
            Math.max(MIN_VALUES_PER_CUT, (long) MIN_VALUES_PER_PIECE * numBlocks()));
    for (long taken = first.numStored(); taken < wanted && rest.hasNext(); ) {
      ExampleBlock next = rest.next();
      sources.add(next);
      taken += next.numStored() + next.numRows();
    }
    // By destination, triples of source, row and place.
    Map<Integer, IntStream.Builder> moves = new HashMap<>();
    for (int s = 0; s < sources.size(); s++) {
      long[] positions = new long[sources.get(s).numRows()];
      for (int r = 0; r < positions.length; r++) {
        positions[r] = numbers.next(sources.get(s), r);
      }
      order.toPositions(positions);
      for (int r = 0; r < positions.length; r++) {
        long position = positions[r];
        int worker = workers.rangeOf(position);
        long inWorker = position - workers.start(worker);
        EvenRanges blocks = blocksOf(worker);
        int block = interleaves ? (int) (inWorker % blocksPerWorker) : blocks.rangeOf(inWorker);
        long place = interleaves ? inWorker / blocksPerWorker : inWorker - blocks.start(block);
        moves
            .computeIfAbsent(worker * blocksPerWorker + block, key -> IntStream.builder())
            .add(s)
            .add(r)
            .add((int) place);
      }
    }
    sources.replaceAll(transform);
    return IteratorUtils.transformedIterator(
        moves.entrySet().iterator(),
        move -> {
          int[] triples = move.getValue().build().toArray();
          ExampleBlock rows =
              ExampleBlock.gatherEncoded(
                  numFeatures, sources, everyThird(triples, 0), everyThird(triples, 1), dense);
          return new Tuple2<>(move.getKey(), new Piece(everyThird(triples, 2), rows.compressed()));
        });
  }

  private static int[] everyThird(int[] triples, int first) {
    int[] values = new int[triples.length / 3];
    Arrays.setAll(values, i -> triples[3 * i + first]);
    return values;
  }

  private Iterator<ExampleBlock> assemble(int block, Iterator<Piece> pieces) {
    List<ExampleBlock> sources = new ArrayList<>();
    int[] sourceOf = new int[numRows(block)];
    int[] rowOf = new int[sourceOf.length];
    Arrays.fill(sourceOf, -1);
    while (pieces.hasNext()) {
      Piece piece = pieces.next();
      for (int r = 0; r < piece.places.length; r++) {
        RowChecksum.requireUnchanged(sourceOf[piece.places[r]] < 0);
        sourceOf[piece.places[r]] = sources.size();
        rowOf[piece.places[r]] = r;
      }
      sources.add(piece.rows);
    }
    if (Arrays.stream(sourceOf).anyMatch(source -> source < 0)) {
      // The senders have verified their rows. Spark deletes shuffle files when it shuts down.
      throw new IllegalStateException("the shuffle output for block " + block + " is incomplete");
    }
    return List.of(
            blocksPerWorker > 1
                ? ExampleBlock.gatherEncoded(numFeatures, sources, sourceOf, rowOf, dense)
                    .compressed()
                : ExampleBlock.gather(numFeatures, sources, sourceOf, rowOf, dense))
        .iterator();
  }

  /** Rows on their way to a block. A plain final class: Spark's Kryo cannot read records. */
  private static final class Piece implements Serializable {
    final int[] places;
    final ExampleBlock rows;

    Piece(int[] places, ExampleBlock rows) {
      this.places = places;
      this.rows = rows;
    }
  }
}
