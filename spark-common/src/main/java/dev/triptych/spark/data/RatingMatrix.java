package dev.triptych.spark.data;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RatingRows;
import dev.triptych.core.plan.Layout;
import dev.triptych.spark.cluster.ReplicaPlacement;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.rdd.GroupedRdd;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.HashPartitioner;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * Shuffles a {@link RatingTable} into cached {@link RatingRows}, one block per partition. Users and
 * items are numbered in a random order, and the blocks hold consecutive numbers. Thread-safe.
 */
public final class RatingMatrix implements AutoCloseable {
  private static final long RATINGS_PER_BLOCK = 1 << 19;

  private final RatingTable table;
  private final int numShares;
  private final Layout layout;
  private final Broadcast<IdIndex[]> indexes;
  private final JavaRDD<ExampleBlock> byUser;
  private @Nullable JavaRDD<ExampleBlock> byItem;

  /** Places the blocks for the workers of a layout. Runs no job. */
  public RatingMatrix(RatingTable table, Layout layout, long seed) {
    this.table = table;
    this.layout = layout;
    this.numShares = IntStream.of(layout.shares()).sum();
    // Never destroyed, because lost blocks are computed again from it.
    indexes =
        JavaSparkContext.fromSparkContext(table.triples.context())
            .broadcast(
                new IdIndex[] {
                  new IdIndex(table.summary.users, seed), new IdIndex(table.summary.items, seed + 1)
                });
    byUser = shuffle(table, 0).setName("ratings by user").persist(StorageLevel.MEMORY_AND_DISK());
  }

  /** Returns the IDs of the users by their numbers. */
  public int[] users() {
    return indexes.value()[0].ids();
  }

  public int[] items() {
    return indexes.value()[1].ids();
  }

  /**
   * Replaces the number of each block's first user by the IDs of all its users; a Spark job. Its
   * cache outlives this matrix, until the result is garbage collected.
   */
  public JavaPairRDD<int[], float[]> withUserIds(JavaPairRDD<Integer, float[]> blocks, int width) {
    Broadcast<IdIndex[]> numbers = indexes;
    JavaPairRDD<int[], float[]> named =
        blocks.mapToPair(
            block ->
                new Tuple2<>(
                    Arrays.copyOfRange(
                        numbers.value()[0].ids(),
                        block._1(),
                        block._1() + block._2().length / width),
                    block._2()));
    named.setName("user factors").persist(StorageLevel.MEMORY_AND_DISK());
    Caching.fill(named.rdd(), named::count);
    return named;
  }

  public JavaRDD<ExampleBlock> byUser() {
    return byUser;
  }

  /** Groups other ratings in the same way, without those of unknown users and items; not cached. */
  public JavaRDD<ExampleBlock> byUser(RatingTable others) {
    return shuffle(others, 0);
  }

  public synchronized JavaRDD<ExampleBlock> byItem() {
    if (byItem == null) {
      byItem = shuffle(table, 1).setName("ratings by item").persist(StorageLevel.MEMORY_AND_DISK());
    }
    return byItem;
  }

  /** Each share of a worker has the same number of blocks, if there are enough rows. */
  private EvenRanges blocks(int numRows) {
    long wanted = (table.numRatings() - 1) / (numShares * RATINGS_PER_BLOCK) + 1;
    long perShare = Math.max(1, Math.min(wanted, numRows / numShares));
    return new EvenRanges(numRows, (int) Math.min(numRows, perShare * numShares));
  }

  private JavaRDD<ExampleBlock> shuffle(RatingTable source, int side) {
    Broadcast<IdIndex[]> numbers = indexes;
    EvenRanges blocks = blocks(side == 0 ? table.numUsers() : table.numItems());
    int numColumns = side == 0 ? table.numItems() : table.numUsers();
    boolean knowsAll = source == table;
    // The hash of an Integer is its value, so partition b receives block b.
    JavaRDD<ExampleBlock> rows =
        ReplicaPlacement.balanced(source.triples, source.speeds())
            .flatMapToPair(chunk -> cut(chunk, numbers.value(), side, blocks, knowsAll))
            .partitionBy(new HashPartitioner(blocks.count()))
            .values()
            .mapPartitionsWithIndex(
                (b, pieces) ->
                    List.of(
                            RatingRows.of(
                                (int) blocks.start(b),
                                (int) blocks.size(b),
                                numColumns,
                                IteratorUtils.toList(pieces)))
                        .iterator(),
                true);
    return ReplicaPlacement.placed(rows, layout.replicaShares(), table.speeds());
  }

  /** Joins the same users' training and held-out ratings; see {@link RatingRows#withContext}. */
  public static JavaRDD<ExampleBlock> withContext(
      JavaRDD<ExampleBlock> training, JavaRDD<ExampleBlock> heldOut) {
    return training.zip(heldOut).map(both -> RatingRows.withContext(both._1(), both._2()));
  }

  /** Replaces IDs by numbers, and splits the ratings by their blocks. */
  private static Iterator<Tuple2<Integer, int[]>> cut(
      int[] chunk, IdIndex[] numbers, int side, EvenRanges blocks, boolean knowsAll) {
    int[] numbered = new int[chunk.length];
    int[] lengths = new int[blocks.count()];
    for (int k = 0; k < chunk.length; k += 3) {
      numbered[k] = numbers[side].numberOf(chunk[k + side]);
      numbered[k + 1] = numbers[1 - side].numberOf(chunk[k + 1 - side]);
      boolean isKnown = numbered[k] >= 0 && numbered[k + 1] >= 0;
      RowChecksum.requireUnchanged(isKnown || !knowsAll);
      numbered[k + 2] = isKnown ? blocks.rangeOf(numbered[k]) : -1;
      if (isKnown) {
        lengths[numbered[k + 2]] += 3;
      }
    }
    int[][] pieces = Arrays.stream(lengths).mapToObj(int[]::new).toArray(int[][]::new);
    for (int k = 0; k < chunk.length; k += 3) {
      int block = numbered[k + 2];
      if (block >= 0) {
        int at = lengths[block] -= 3;
        pieces[block][at] = numbered[k];
        pieces[block][at + 1] = numbered[k + 1];
        pieces[block][at + 2] = chunk[k + 2];
      }
    }
    return IntStream.range(0, pieces.length)
        .filter(b -> pieces[b].length > 0)
        .mapToObj(b -> new Tuple2<>(b, pieces[b]))
        .iterator();
  }

  /**
   * Reads a view of {@link #byUser()} or {@link #byItem()} in one task per worker, whose executor
   * then caches its blocks.
   */
  public JavaRDD<ExampleBlock> byWorker(JavaRDD<ExampleBlock> view) {
    return GroupedRdd.concat(view, groups(view.getNumPartitions()));
  }

  private int[][] groups(int numBlocks) {
    return numBlocks < numShares
        ? GroupedRdd.consecutive(numBlocks, 1)
        : GroupedRdd.consecutive(layout.shares(), numBlocks / numShares);
  }

  /** Assigns the blocks of {@link #byUser()} to as many workers as this matrix was made for. */
  public TrainingData forWorkers(Layout planned) {
    EvenRanges blocks = blocks(table.numUsers());
    BlockLayout assigned =
        new BlockLayout(
            BlockLayout.Kind.CONSECUTIVE,
            groups(blocks.count()),
            IntStream.range(0, blocks.count()).mapToLong(blocks::size).toArray(),
            TreeReduction.DEFAULT_DEPTH);
    return TrainingData.of(
        new WorkerBlocks(byUser, assigned, List.of()),
        planned,
        table.numItems(),
        table.numRatings(),
        table.summary.squares / table.numUsers(),
        new DataProfile(0));
  }

  @Override
  public synchronized void close() {
    byUser.unpersist(false);
    if (byItem != null) {
      byItem.unpersist(false);
    }
  }
}
