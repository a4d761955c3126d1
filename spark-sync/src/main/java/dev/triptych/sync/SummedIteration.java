package dev.triptych.sync;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.ratings.ItemEquations;
import dev.triptych.core.family.ratings.RatingSolver;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.data.EvenRanges;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.worker.HostClock;
import dev.triptych.spark.worker.Pacer;
import dev.triptych.sync.AlternatingLeastSquares.Factors;
import dev.triptych.sync.AlternatingLeastSquares.Part;
import java.io.Serializable;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.parquet.example.data.Group;
import org.apache.spark.HashPartitioner;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * An iteration of alternating least squares whose user factors never leave their task: it solves
 * for its users, and shuffles their {@link ItemEquations}. The lineage has only the broadcast
 * items.
 *
 * @param itemRanges each is solved by one task
 * @param groupValues bounds the user weights and the ratings that a task holds at once
 * @param solvesItems false to compute only the users' sums
 */
record SummedIteration(
    AlternatingLeastSquares als,
    EvenRanges itemRanges,
    long groupValues,
    boolean solvesItems,
    Stragglers stragglers,
    long step)
    implements Serializable {

  /** A value takes up to 16 bytes, so a group fills at most a third of a slot's heap. */
  private static final long HEAP_BYTES_PER_VALUE = 48;

  private static final long MAX_GROUP_VALUES = 1 << 28;

  private static final long RANGE_BYTES = 64L << 20;

  /** The next items, their penalty, the workers' parts without weights, and the shuffled bytes. */
  @SuppressWarnings("ArrayRecordComponent")
  record Result(float[] items, double penalty, List<Part> workers, long bytes) {}

  /** A message, a worker's part, or solved items. A plain class, for Kryo. */
  private static final class Piece implements Serializable {
    private static final long serialVersionUID = 1L;
    long order;
    byte[] message = {};
    @Nullable Part worker;
    float[] items = {};
    double penalty;
    long bytes;
  }

  /**
   * Returns ranges whose messages fit a task's memory even if they are all single ratings, and
   * whose factors fit a result.
   */
  static EvenRanges ranges(
      int numItems, long numRatings, int width, int numWorkers, long maxResultBytes) {
    long count = Math.max(numWorkers, numRatings * Float.BYTES * (width + 1) / RANGE_BYTES);
    count = Math.max(count, 2L * Float.BYTES * numItems * width / maxResultBytes + 1);
    return new EvenRanges(numItems, (int) Math.min(numItems, count));
  }

  /** Larger groups send less, because more of their ratings share the equations of an item. */
  static long groupValues(Resources resources) {

    return Math.min(
        MAX_GROUP_VALUES,
        resources.executorHeapBytes()
            / Math.max(1, resources.slotsPerExecutor())
            / HEAP_BYTES_PER_VALUE);
  }

  Result run(JavaRDD<ExampleBlock> byUser, float[] items) {
    Broadcast<Factors> shared = Factors.broadcast(byUser, items);
    JavaRDD<Piece> solved =
        JavaPairRDD.fromJavaRDD(
                byUser.mapPartitionsWithIndex(
                    (worker, blocks) -> send(worker, blocks, shared.value()), false))
            .partitionBy(new HashPartitioner(solvesItems ? itemRanges.count() : 1))
            .values()
            .mapPartitionsWithIndex(this::receive, false);
    List<Piece> pieces = new ArrayList<>();
    FloatBuffer next = FloatBuffer.allocate(solvesItems ? items.length : 0);
    Collect.inJobs(
        solved,
        (long) Float.BYTES * items.length,
        Collect.maxResultBytes(byUser.context()) / 2,
        "least squares",
        piece -> {
          next.put(piece.items);
          piece.items = new float[0];
          pieces.add(piece);
        });
    shared.destroy();
    solved.rdd().cleanShuffleDependencies(false);
    return new Result(
        next.array(),
        pieces.stream().mapToDouble(piece -> piece.penalty).sum(),
        pieces.stream().map(piece -> piece.worker).filter(Objects::nonNull).toList(),
        pieces.stream().mapToLong(piece -> piece.bytes).sum());
  }

  /** Returns the messages of one group of users after the other, and last the worker's part. */
  private Iterator<Tuple2<Integer, Piece>> send(
      int worker, Iterator<ExampleBlock> blocks, Factors items) {
    Part part = new Part();
    RatingSolver solver = items.solver(als);
    part.ready = HostClock.nanos();
    long begin = System.nanoTime();
    Iterator<Tuple2<Integer, Piece>> messages =
        GroupedRdd.flatMap(blocks, first -> messages(first, blocks, solver));
    return IteratorUtils.chainedIterator(
        messages,
        GroupedRdd.flatMap(
            List.of(new Piece()).iterator(),
            last -> {
              pace(worker, begin);
              part.sums = solver.sums();
              part.done = HostClock.nanos();
              last.order = worker;
              last.worker = part;
              return List.of(new Tuple2<>(0, last)).iterator();
            }));
  }

  private void pace(int worker, long begin) {
    try {
      new Pacer(stragglers, worker, 1).finish(step, begin);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while simulating a straggler", e);
    }
  }

  private Iterator<Tuple2<Integer, Piece>> messages(
      ExampleBlock first, Iterator<ExampleBlock> rest, RatingSolver solver) {
    List<ExampleBlock> blocks = new ArrayList<>(List.of(first));
    int width = als.loss().width(als.rank());
    for (long size = size(first, width);
        size < groupValues && rest.hasNext();
        size += size(blocks.get(blocks.size() - 1), width)) {
      blocks.add(rest.next());
    }
    FloatBuffer users =
        FloatBuffer.allocate(
            Math.multiplyExact(width, blocks.stream().mapToInt(ExampleBlock::numRows).sum()));
    blocks.forEach(block -> users.put(solver.solveAll(block)));
    if (!solvesItems) {
      return Collections.emptyIterator();
    }
    ItemEquations.Group group =
        new ItemEquations(als.loss(), als.rank()).new Group(blocks, users.array());
    return IteratorUtils.transformedIterator(
        IntStream.range(0, itemRanges.count()).iterator(),
        range -> {
          Piece piece = new Piece();
          piece.order = (long) first.label(0);
          piece.message =
              group.message((int) itemRanges.start(range), (int) itemRanges.start(range + 1));
          return new Tuple2<>(range, piece);
        });
  }

  private static long size(ExampleBlock block, int width) {
    return (long) block.numRows() * width + block.numStored();
  }

  /** Sorts the messages, since the order of a shuffle is arbitrary and that of sums matters. */
  private Iterator<Piece> receive(int range, Iterator<Piece> arrived) {
    Map<Boolean, List<Piece>> areParts =
        IteratorUtils.toList(arrived).stream()
            .sorted(Comparator.comparingLong(piece -> piece.order))
            .collect(Collectors.partitioningBy(piece -> piece.worker != null));
    Piece solved = new Piece();
    if (solvesItems) {
      List<byte[]> messages =
          Objects.requireNonNull(areParts.get(false)).stream().map(piece -> piece.message).toList();
      ItemEquations equations = new ItemEquations(als.loss(), als.rank());
      solved.items =
          equations.solve(
              messages, (int) itemRanges.start(range), (int) itemRanges.start(range + 1));
      solved.penalty = equations.penalty();
      solved.bytes = messages.stream().mapToLong(message -> message.length).sum();
    }
    return Stream.concat(Objects.requireNonNull(areParts.get(true)).stream(), Stream.of(solved))
        .iterator();
  }
}
