package dev.triptych.spark.data;

import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureIndex;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.HashPartitioner;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import scala.Tuple2;

/**
 * How many rows store each of some features; on its way from a worker's block to the task that adds
 * up a range of the features, or back with the sums. Nothing of the size of all features comes to
 * the driver or is held by anyone. A plain final class: Spark's Kryo cannot read records.
 */
final class FeatureCounts implements Serializable {
  private static final int MANY_FEATURES = 1 << 14;

  private final int from;
  private final int to;
  private final FeatureHistogram histogram;

  private FeatureCounts(int from, int to, int[] features, long[] counts) {
    this.from = from;
    this.to = to;
    this.histogram = new FeatureHistogram(features, counts);
  }

  /** Returns one block without rows per partition, with its features and their frequencies. */
  static JavaRDD<CompactBlock> columns(
      JavaRDD<ExampleBlock> blocks, int numFeatures, long numRows) {
    EvenRanges ranges = new EvenRanges(numFeatures, blocks.getNumPartitions());
    JavaRDD<FeatureCounts> counts =
        blocks.mapPartitionsWithIndex(
            (worker, mine) -> cut(worker, FeatureHistogram.of(mine, numFeatures), ranges), true);
    JavaRDD<FeatureCounts> sums = sent(counts, ranges.count()).mapPartitions(FeatureCounts::sums);
    return sent(sums, ranges.count())
        .mapPartitions(pieces -> List.of(columns(pieces, numRows, numFeatures)).iterator())
        .setName("feature frequencies");
  }

  /** Restricts the blocks of a partition to its {@link #columns}. */
  static Iterator<CompactBlock> renumbered(
      Iterator<ExampleBlock> blocks, Iterator<CompactBlock> columns) {
    CompactBlock empty = IteratorUtils.toList(columns).get(0);
    FeatureIndex index = new FeatureIndex(empty.features());
    return IteratorUtils.transformedIterator(
        blocks, block -> empty.withRows(index.renumber(block)));
  }

  private static JavaRDD<FeatureCounts> sent(JavaRDD<FeatureCounts> counts, int numWorkers) {
    return JavaPairRDD.fromJavaRDD(counts.map(piece -> new Tuple2<>(piece.to, piece)))
        .partitionBy(new HashPartitioner(numWorkers))
        .values();
  }

  private static Iterator<FeatureCounts> cut(int worker, FeatureHistogram own, EvenRanges ranges) {
    int[] features = own.features();
    long[] counts = own.counts();
    List<FeatureCounts> pieces = new ArrayList<>();
    int next = 0;
    while (next < features.length) {
      int begin = next;
      int range = ranges.rangeOf(features[begin]);
      long end = ranges.start(range + 1);
      while (next < features.length && features[next] < end) {
        next++;
      }
      pieces.add(
          new FeatureCounts(
              worker,
              range,
              Arrays.copyOfRange(features, begin, next),
              Arrays.copyOfRange(counts, begin, next)));
    }
    return pieces.iterator();
  }

  /** Adds up the pieces of one range, and answers each with the sums of its own features. */
  private static Iterator<FeatureCounts> sums(Iterator<FeatureCounts> pieces) {
    List<FeatureCounts> all = IteratorUtils.toList(pieces);
    FeatureHistogram sums = FeatureHistogram.sum(all.iterator(), piece -> piece.histogram);
    return IteratorUtils.transformedIterator(
        all.iterator(),
        piece -> {
          int[] own = piece.histogram.features();
          return new FeatureCounts(piece.to, piece.from, own, sums.countsOf(own));
        });
  }

  private static CompactBlock columns(Iterator<FeatureCounts> sums, long numRows, int numFeatures) {
    FeatureHistogram own = FeatureHistogram.sum(sums, piece -> piece.histogram);
    // With many features, keeping all costs less than renumbering every block in every epoch.
    boolean keepsAll = own.features().length >= Math.max(MANY_FEATURES, numFeatures / 4);
    return CompactBlock.of(
        ExampleBlock.empty(0),
        keepsAll ? IntStream.range(0, numFeatures).toArray() : own.features(),
        new FeatureFrequency(numRows, keepsAll ? own.countsOfAll(numFeatures) : own.counts()));
  }
}
