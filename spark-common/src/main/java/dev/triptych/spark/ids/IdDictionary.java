package dev.triptych.spark.ids;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.Id;
import dev.triptych.core.data.IdMap;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.Shared;
import java.io.Serializable;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.HashPartitioner;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.storage.StorageLevel;
import scala.Tuple2;

/**
 * Numbers the IDs that occur in enough rows. They are divided among buckets by their hash, and the
 * driver learns only how many each bucket has. One shuffle takes the distinct IDs of every chunk to
 * their buckets, and another brings their numbers back; the rows stay where they are.
 *
 * <p>The numeric features come first. Then each column has its shared entry, followed by its IDs in
 * an order that does not depend on the input's partitions.
 */
public final class IdDictionary implements AutoCloseable {
  /** An entry of an {@link IdMap} with its index, without any text. */
  static final int KEY_BYTES = 40;

  /** What a task takes to count a bucket, if no two chunks have an ID in common. */
  private static final long BUCKET_BYTES = 1 << 25;

  private final JavaRDD<IdChunk> chunks;
  private final JavaRDD<Addressed> counted;
  private final JavaRDD<Bucket> buckets;
  private final int numColumns;
  private final int numNumeric;
  private final long[] sharedCounts;
  private final Numbering numbering;
  private final Shared<Numbering> shared;

  /**
   * Where the features of each column and bucket begin.
   *
   * @param sharedFeatures by column, and finally the number of all features
   * @param shifts by bucket and column: a feature's number minus its position in the bucket
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Numbering(int[] sharedFeatures, int[][] shifts, long[] checksums)
      implements Serializable {
    /** Returns the IDs of this task's bucket. A recomputed one must have the same. */
    IdMap ids(int index, Iterator<Bucket> cached) {
      Bucket bucket = IteratorUtils.toList(cached).get(0);
      require(
          bucket.sizes.checksum == checksums[index],
          "the IDs changed when Spark recomputed a partition; expected the same rows on every read. Write a nondeterministic query to files or checkpoint it first");
      return bucket.ids;
    }
  }

  /** Counts the IDs of cached chunks; a Spark job. */
  public IdDictionary(
      JavaRDD<IdChunk> chunks, IdChunk.Summary seen, IdColumns columns, int minCount) {
    this.chunks = chunks;
    int width = columns.numIdColumns();
    numColumns = width;
    numNumeric = seen.features().numFeatures();
    long needed = 1 + seen.numKeyBytes / BUCKET_BYTES;
    counted =
        toBuckets(
            chunks,
            (int)
                Math.max(
                    needed,
                    Math.min(chunks.getNumPartitions(), chunks.context().defaultParallelism())));
    buckets =
        GroupedRdd.mapPartitions(
                counted, (b, pieces) -> List.of(new Bucket(pieces, width, minCount)).iterator())
            .setName("dictionary of IDs")
            .persist(StorageLevel.MEMORY_AND_DISK());
    sharedCounts = new long[width];
    try {
      numbering =
          number(
              Collect.toList(
                  GroupedRdd.mapPartitions(
                      buckets,
                      (b, own) -> IteratorUtils.transformedIterator(own, all -> all.sizes))));
    } catch (Exception e) { // Spark throws checked exceptions without declaring them.
      buckets.unpersist(false);
      throw e;
    }
    shared = new Shared<>(chunks.context(), numbering, width * buckets.getNumPartitions());
  }

  private Numbering number(List<Sizes> sizes) {
    long total = (long) numNumeric + numColumns;
    total +=
        sizes.stream().flatMapToInt(bucket -> Arrays.stream(bucket.numKept)).asLongStream().sum();
    require(
        total < ExampleBlock.MAX_ENTRIES,
        "idCols: expected at most %,d frequent IDs, got %,d; raise minCount",
        ExampleBlock.MAX_ENTRIES,
        total);
    int[] sharedFeatures = new int[numColumns + 1];
    int[][] shifts = new int[sizes.size()][numColumns];
    int[] positions = new int[sizes.size()];
    int next = numNumeric;
    for (int c = 0; c < numColumns; c++) {
      sharedFeatures[c] = next++;
      for (int b = 0; b < shifts.length; b++) {
        shifts[b][c] = next - positions[b];
        next += sizes.get(b).numKept[c];
        positions[b] += sizes.get(b).numKept[c];
        sharedCounts[c] += sizes.get(b).rareCounts[c];
      }
    }
    sharedFeatures[numColumns] = next;
    return new Numbering(
        sharedFeatures, shifts, sizes.stream().mapToLong(bucket -> bucket.checksum).toArray());
  }

  private static JavaRDD<Addressed> toBuckets(JavaRDD<IdChunk> chunks, int numBuckets) {
    return shuffled(
        GroupedRdd.mapPartitions(
            chunks,
            (partition, own) ->
                GroupedRdd.flatMap(own, chunk -> cut(chunk.counts, partition, numBuckets))),
        numBuckets);
  }

  private static Iterator<Tuple2<Integer, Addressed>> cut(IdMap ids, int from, int numBuckets) {
    int[][] positions = ids.buckets(numBuckets);
    return IntStream.range(0, numBuckets)
        .filter(b -> positions[b].length > 0)
        .mapToObj(b -> new Tuple2<>(b, new Addressed(from, ids.pick(positions[b]))))
        .iterator();
  }

  /** Sends each value to the partition that its key names. */
  static <T> JavaRDD<T> shuffled(JavaRDD<Tuple2<Integer, T>> addressed, int numPartitions) {
    return GroupedRdd.mapPartitions(
        JavaPairRDD.fromJavaRDD(addressed)
            .partitionBy(new HashPartitioner(numPartitions))
            .rdd()
            .toJavaRDD(),
        (p, pairs) -> IteratorUtils.transformedIterator(pairs, Tuple2::_2));
  }

  /** Returns the numeric features, the shared entries and the frequent IDs together. */
  public int numFeatures() {
    return numbering.sharedFeatures[numColumns];
  }

  int numColumns() {
    return numColumns;
  }

  /** Returns the IDs that have an entry of their own. */
  public int numIds() {
    return numFeatures() - numNumeric - numColumns;
  }

  /** Returns a view of the counted chunks, or of other ones, over these features. */
  public JavaRDD<ExampleBlock> encode(JavaRDD<IdChunk> rows, IdChunk.Change change) {
    Shared<Numbering> numbers = shared;
    JavaRDD<Tuple2<Integer, IdMap>> answers =
        buckets.zipPartitions(
            rows == chunks ? counted : toBuckets(rows, buckets.getNumPartitions()),
            (own, questions) -> answer(numbers.get(), own, questions));
    JavaRDD<ExampleBlock> encoded =
        rows.zipPartitions(
            shuffled(answers, rows.getNumPartitions()),
            (own, found) -> {
              IdMap features = joined(IteratorUtils.toList(found));
              return IteratorUtils.transformedIterator(
                  own, chunk -> encode(chunk, features, numbers.get(), change));
            });
    return new InOrderOf<>(rows, encoded).toJavaRDD();
  }

  /** Answers name their IDs, so that a recomputed partition may have its rows in another order. */
  private static Iterator<Tuple2<Integer, IdMap>> answer(
      Numbering numbering, Iterator<Bucket> cached, Iterator<Addressed> questions) {
    int bucket = TaskContext.getPartitionId();
    IdMap known = numbering.ids(bucket, cached);
    Id key = new Id();
    // The chunks of a partition arrive together, and it needs each answer once.
    BitSet answered = new BitSet(known.size());
    int[] asking = {-1};
    return IteratorUtils.transformedIterator(
        questions,
        question -> {
          if (question.partition != asking[0]) {
            asking[0] = question.partition;
            answered.clear();
          }
          IdMap asked = question.ids;
          int[] positions = known.findAll(asked);
          IntStream.Builder found = IntStream.builder();
          for (int k = 0; k < asked.size(); k++) {
            int position = positions[k];
            if (position >= 0 && !answered.get(position)) {
              answered.set(position);
              asked.setNumber(
                  k, (long) position + numbering.shifts[bucket][asked.keyAt(k, key).column()]);
              found.add(k);
            }
          }
          return new Tuple2<>(question.partition, asked.pick(found.build().toArray()));
        });
  }

  private static IdMap joined(List<IdMap> answers) {
    IdMap all = new IdMap(answers.stream().mapToInt(IdMap::size).sum());
    Id key = new Id();
    for (IdMap some : answers) {
      for (int k = 0; k < some.size(); k++) {
        all.setNumber(all.add(some.keyAt(k, key)), some.numberAt(k));
      }
    }
    return all;
  }

  private static ExampleBlock encode(
      IdChunk chunk, IdMap features, Numbering numbering, IdChunk.Change change) {
    int[] shared = numbering.sharedFeatures;
    return chunk.encode(features, column -> shared[column], shared[shared.length - 1], change);
  }

  /** Returns the {@linkplain Embeddings#headIds entries that are no IDs}. */
  Entries head(IdChunk.Summary seen) {
    LongStream ofNumeric = IntStream.range(0, numNumeric).mapToLong(seen.features()::numNonZeros);
    IdMap counts =
        Embeddings.headIds(
            numNumeric, LongStream.concat(ofNumeric, Arrays.stream(sharedCounts)).toArray());
    IntStream sharedFeatures = Arrays.stream(numbering.sharedFeatures, 0, numColumns);
    return new Entries(
        counts, IntStream.concat(IntStream.range(0, numNumeric), sharedFeatures).toArray());
  }

  /** Returns the IDs in pieces of at most this many. */
  JavaRDD<Entries> ids(int pieceSize) {
    Shared<Numbering> numbers = shared;
    return GroupedRdd.mapPartitions(
        buckets,
        (bucket, cached) -> {
          IdMap ids = numbers.get().ids(bucket, cached);
          int[] shifts = numbers.get().shifts[bucket];
          Id key = new Id();
          return Arrays.stream(GroupedRdd.consecutive(ids.size(), pieceSize))
              .map(
                  some ->
                      new Entries(
                          ids.pick(some),
                          Arrays.stream(some)
                              .map(k -> k + shifts[ids.keyAt(k, key).column()])
                              .toArray()))
              .iterator();
        });
  }

  @Override
  public void close() {
    buckets.unpersist(false);
  }

  /** Some IDs with their counts, and their ascending features. */
  @SuppressWarnings("ArrayRecordComponent")
  record Entries(IdMap counts, int[] features) {}

  /** The IDs of one chunk in one bucket, and the chunk's partition. A plain class, for Kryo. */
  private static final class Addressed implements Serializable {
    private static final long serialVersionUID = 1L;

    final int partition;
    final IdMap ids;

    Addressed(int partition, IdMap ids) {
      this.partition = partition;
      this.ids = ids;
    }
  }

  /** The frequent IDs of a range of hashes, with their counts. */
  private static final class Bucket implements Serializable {
    private static final long serialVersionUID = 1L;

    final IdMap ids;
    final Sizes sizes;

    Bucket(Iterator<Addressed> pieces, int numColumns, int minCount) {
      IdMap all = new IdMap(0);
      pieces.forEachRemaining(piece -> all.addAll(piece.ids));
      sizes = new Sizes(numColumns);
      IntStream.Builder kept = IntStream.builder();
      Id key = new Id();
      for (int k = 0; k < all.size(); k++) {
        int column = all.keyAt(k, key).column();
        if (all.numberAt(k) >= minCount) {
          kept.add(k);
          sizes.numKept[column]++;
        } else {
          sizes.rareCounts[column] += all.numberAt(k);
        }
      }
      ids = all.pick(kept.build().toArray()).sorted(numColumns);
      sizes.checksum = ids.checksum();
    }
  }

  /** What the driver learns of a bucket, by column. */
  private static final class Sizes implements Serializable {
    private static final long serialVersionUID = 1L;

    final int[] numKept;
    final long[] rareCounts;
    long checksum;

    Sizes(int numColumns) {
      numKept = new int[numColumns];
      rareCounts = new long[numColumns];
    }
  }
}
