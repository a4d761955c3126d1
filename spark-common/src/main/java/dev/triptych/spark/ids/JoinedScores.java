package dev.triptych.spark.ids;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.Id;
import dev.triptych.core.data.IdMap;
import dev.triptych.core.family.fm.EmbeddingTable;
import dev.triptych.spark.rdd.GroupedRdd;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.commons.collections4.iterators.PeekingIterator;
import org.apache.spark.Partitioner;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.JoinedRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeProjection;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.sql.types.StructType;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * Scores rows with a table that no task can hold. Each chunk of rows asks the table's buckets for
 * its distinct IDs, so frequent IDs cause no skew. The rows travel with their questions: they are
 * read once, and return to their partition in their order.
 *
 * @param schema of the rows, whose last field is a struct of the {@link IdColumns#selection}
 */
record JoinedScores(
    StructType schema, IdColumns columns, Embeddings.Header header, Broadcast<EmbeddingTable> head)
    implements Serializable {
  private static final int MAX_ROW_BYTES = 1 << 22;
  private static final int MAX_ASKED_WEIGHTS = 1 << 21;

  /** Returns the rows with their score as one more field. */
  JavaRDD<InternalRow> of(JavaRDD<InternalRow> rows, JavaRDD<EmbeddingTable> buckets) {
    int numBuckets = buckets.getNumPartitions();
    JavaRDD<Parcel> questions =
        IdDictionary.shuffled(
            GroupedRdd.mapPartitions(rows, (p, own) -> ask(p, own, numBuckets)), numBuckets);
    JavaRDD<Tuple2<Long, Parcel>> answers = buckets.zipPartitions(questions, this::answer);
    return GroupedRdd.mapPartitions(
        JavaPairRDD.fromJavaRDD(answers)
            .repartitionAndSortWithinPartitions(
                new ToOrigin(rows.getNumPartitions()), Comparator.naturalOrder())
            .values(),
        (p, parcels) -> {
          PeekingIterator<Parcel> sorted = new PeekingIterator<>(parcels);
          return GroupedRdd.flatMap(
              Chunks.of(sorted, all -> score(sorted, numBuckets)), scored -> scored);
        });
  }

  private Iterator<Tuple2<Integer, Parcel>> ask(
      int partition, Iterator<InternalRow> rows, int numBuckets) {
    UnsafeProjection toBytes = UnsafeProjection.create(schema);
    long[] next = {(long) partition << 32};
    return GroupedRdd.flatMap(
        Chunks.of(rows, all -> pack(all, toBytes, next[0]++, numBuckets)), List::iterator);
  }

  private List<Tuple2<Integer, Parcel>> pack(
      Iterator<InternalRow> rows, UnsafeProjection toBytes, long chunk, int numBuckets) {
    List<byte[]> packed = new ArrayList<>();
    IdMap ids = new IdMap(0);
    Id key = new Id();
    long numBytes = 0;
    while (numBytes < MAX_ROW_BYTES
        && ids.size() < Math.max(1, MAX_ASKED_WEIGHTS / header.width())
        && rows.hasNext()) {
      UnsafeRow row = toBytes.apply(rows.next()).copy();
      columns.forEach(inputOf(row), key, ids::add);
      packed.add(row.getBytes());
      numBytes += row.getSizeInBytes();
    }
    int[][] positions = ids.buckets(numBuckets);
    long checksum = ids.checksum();
    List<Tuple2<Integer, Parcel>> parcels = new ArrayList<>();
    for (int b = 0; b < numBuckets; b++) {
      boolean hasRows = b == Math.floorMod(chunk + (chunk >> 32), numBuckets);
      byte[][] carried = hasRows ? packed.toArray(byte[][]::new) : new byte[0][];
      parcels.add(new Tuple2<>(b, new Parcel(chunk, checksum, carried, ids.pick(positions[b]))));
    }
    return parcels;
  }

  private InternalRow inputOf(InternalRow row) {
    return row.getStruct(schema.size() - 1, columns.numFields());
  }

  private Iterator<Tuple2<Long, Parcel>> answer(
      Iterator<EmbeddingTable> pieces, Iterator<Parcel> questions) {
    EmbeddingTable bucket = EmbeddingTable.concat(IteratorUtils.toList(pieces), header.width());
    return IteratorUtils.transformedIterator(
        questions,
        parcel -> {
          IdMap asked = Objects.requireNonNull(parcel.asked);
          parcel.asked = null;
          parcel.found =
              bucket.pick(
                  Arrays.stream(bucket.counts().findAll(asked))
                      .filter(position -> position >= 0)
                      .toArray());
          return new Tuple2<>(parcel.chunk, parcel);
        });
  }

  /** Takes the answers of all buckets to the next chunk. */
  private Iterator<InternalRow> score(PeekingIterator<Parcel> parcels, int numBuckets) {
    Parcel first = parcels.peek();
    List<EmbeddingTable> found = new ArrayList<>();
    List<byte[]> rows = new ArrayList<>();
    while (parcels.hasNext()
        && parcels.peek().chunk == first.chunk
        && parcels.peek().checksum == first.checksum) {
      Parcel parcel = parcels.next();
      found.add(Objects.requireNonNull(parcel.found));
      rows.addAll(Arrays.asList(parcel.rows));
    }
    require(
        found.size() == numBuckets,
        "the rows changed when Spark recomputed a partition; run the query again, or checkpoint them before scoring");
    EmbeddingScorer scorer =
        new EmbeddingScorer(
            columns, header, head.value(), EmbeddingTable.concat(found, header.width()));
    return IteratorUtils.transformedIterator(
        rows.iterator(),
        bytes -> {
          UnsafeRow row = new UnsafeRow(schema.size());
          row.pointTo(bytes, bytes.length);
          return new JoinedRow(
              row, new GenericInternalRow(new Object[] {scorer.score(inputOf(row))}));
        });
  }

  /** What a chunk sends through one bucket. A plain class, for Kryo. */
  private static final class Parcel implements Serializable {
    private static final long serialVersionUID = 1L;

    /** The partition in the high half, and the chunk's number within it. */
    final long chunk;

    final long checksum;

    /** Empty in all of a chunk's parcels but one. */
    final byte[][] rows;

    @Nullable IdMap asked;
    @Nullable EmbeddingTable found;

    Parcel(long chunk, long checksum, byte[][] rows, IdMap asked) {
      this.chunk = chunk;
      this.checksum = checksum;
      this.rows = rows;
      this.asked = asked;
    }
  }

  private static final class ToOrigin extends Partitioner {
    private static final long serialVersionUID = 1L;

    private final int numPartitions;

    ToOrigin(int numPartitions) {
      this.numPartitions = numPartitions;
    }

    @Override
    public int numPartitions() {
      return numPartitions;
    }

    @Override
    public int getPartition(Object chunk) {
      return (int) ((Long) chunk >> 32);
    }
  }
}
