package dev.triptych.spark.data;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RatingRows;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.Replicas;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.rdd.GroupedRdd;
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
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * Shuffles a {@link RatingTable} into cached {@link RatingRows}, one block per partition. Users and
 * items are numbered in a random order, and the blocks hold consecutive numbers.
 */
public final class RatingMatrix implements AutoCloseable {
  private static final long RATINGS_PER_BLOCK = 1 << 19;

  private final RatingTable table;
  private final int numWorkers;
  private final @Nullable Replicas replicas;
  private final Broadcast<IdIndex[]> indexes;
  private final List<JavaRDD<?>> caches = new ArrayList<>();
  private final @Nullable RatingMatrix owner;

  /** The ratings by user and by item, once a borrower has asked for them. */
  private final Map<Integer, JavaRDD<ExampleBlock>> lent = new HashMap<>();

  /** The same for workers that may be the cores of replicas. */
  public RatingMatrix(RatingTable table, int numWorkers, @Nullable Replicas replicas, long seed) {
    this.replicas = replicas;
    this.table = table;
    this.numWorkers = numWorkers;
    this.owner = null;
    // Never destroyed, because lost blocks are computed again from it.
    indexes =
        JavaSparkContext.fromSparkContext(table.triples.context())
            .broadcast(
                new IdIndex[] {
                  new IdIndex(table.summary.users, seed), new IdIndex(table.summary.items, seed + 1)
                });
  }

  private RatingMatrix(RatingMatrix owner, @Nullable Replicas replicas) {
    this.owner = owner;
    this.replicas = replicas;
    table = owner.table;
    numWorkers = owner.numWorkers;
    indexes = owner.indexes;
  }

  /**
   * Returns a matrix whose {@link #byUser()} and {@link #byItem()} belong to this one, and outlive
   * it. Each thread may have its own.
   *
   * @param planned as many replicas as this matrix has
   */
  public RatingMatrix borrowed(@Nullable Replicas planned) {
    return new RatingMatrix(this, planned);
  }

  private synchronized JavaRDD<ExampleBlock> lend(int side) {
    return lent.computeIfAbsent(side, unused -> side == 0 ? byUser() : byItem());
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
    return owner != null ? owner.lend(0) : shuffle(table, 0, "ratings by user");
  }

  /** Groups other ratings in the same way, without those of unknown users and items. */
  public JavaRDD<ExampleBlock> byUser(RatingTable others) {
    return shuffle(others, 0, "validation ratings");
  }

  public JavaRDD<ExampleBlock> byItem() {
    return owner != null ? owner.lend(1) : shuffle(table, 1, "ratings by item");
  }

  /** Each worker gets the same number of blocks, if there are enough rows. */
  private EvenRanges blocks(int numRows) {
    long wanted = (table.numRatings() - 1) / (numWorkers * RATINGS_PER_BLOCK) + 1;
    long perWorker = Math.max(1, Math.min(wanted, numRows / numWorkers));
    return new EvenRanges(numRows, (int) Math.min(numRows, perWorker * numWorkers));
  }

  private JavaRDD<ExampleBlock> shuffle(RatingTable source, int side, String name) {
    Broadcast<IdIndex[]> numbers = indexes;
    EvenRanges blocks = blocks(side == 0 ? table.numUsers() : table.numItems());
    int numColumns = side == 0 ? table.numItems() : table.numUsers();
    boolean knowsAll = source == table;
    // The hash of an Integer is its value, so partition b receives block b.
    JavaRDD<ExampleBlock> rows =
        source
            .triples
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
    return cached(TaskSlots.placed(rows, replicas), name);
  }

  /** Joins the same users' training and held-out ratings; see {@link RatingRows#withContext}. */
  public static JavaRDD<ExampleBlock> withContext(
      JavaRDD<ExampleBlock> training, JavaRDD<ExampleBlock> heldOut) {
    return training.zip(heldOut).map(both -> RatingRows.withContext(both._1(), both._2()));
  }

  /** Caches rows until {@link #close}. */
  public JavaRDD<ExampleBlock> cached(JavaRDD<ExampleBlock> rows, String name) {
    caches.add(rows);
    return rows.setName(name).persist(StorageLevel.MEMORY_AND_DISK());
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
    int count = view.getNumPartitions();
    return GroupedRdd.concat(view, GroupedRdd.consecutive(count, Math.max(1, count / numWorkers)));
  }

  /**
   * Assigns the blocks of {@link #byUser()} to the workers; they stay cached until {@link #close}.
   */
  public SummarizedData forWorkers(JavaRDD<ExampleBlock> byUser, Choice<Integer> workers) {
    EvenRanges blocks = blocks(table.numUsers());
    BlockLayout layout =
        new BlockLayout(
            BlockLayout.Kind.CONSECUTIVE,
            GroupedRdd.consecutive(blocks.count(), blocks.count() / numWorkers),
            IntStream.range(0, blocks.count()).mapToLong(blocks::size).toArray(),
            TreeReduction.DEFAULT_DEPTH);
    return SummarizedData.of(
        TrainingData.of(
            new WorkerBlocks(byUser, layout, List.of()).toJavaRDD(),
            table.numItems(),
            layout.rowsPerWorker(),
            table.numRatings(),
            table.summary.squares / table.numUsers()),
        new Layout(workers, new Choice<>(false, "each row holds all ratings of a user"), replicas),
        new DataProfile(0),
        null,
        0);
  }

  @Override
  public void close() {
    caches.forEach(cache -> cache.unpersist(false));
  }
}
