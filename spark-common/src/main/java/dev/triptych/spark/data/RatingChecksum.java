package dev.triptych.spark.data;

import dev.triptych.core.data.IndexPermutation;
import dev.triptych.spark.rdd.GroupedRdd;
import java.util.Iterator;
import java.util.List;
import org.apache.commons.collections4.iterators.LazyIteratorChain;
import org.apache.spark.api.java.JavaRDD;
import org.jspecify.annotations.Nullable;

/** Detects ratings that change when Spark recomputes a partition. Their order does not matter. */
final class RatingChecksum {
  private static final long SEED = 0x9E3779B97F4A7C15L;

  private RatingChecksum() {}

  /** Hashes a chunk of a {@link RatingTable}. A partition's checksum is the sum over its chunks. */
  static long of(int[] chunk) {
    long sum = 0;
    for (int k = 0; k < chunk.length; k += 3) {
      long pair = ((long) chunk[k] << 32) | Integer.toUnsignedLong(chunk[k + 1]);
      sum += IndexPermutation.mix(IndexPermutation.mix(pair + SEED) + chunk[k + 2]);
    }
    return sum;
  }

  /** Returns a view that fails at the end of any partition with another checksum. */
  static JavaRDD<int[]> verified(JavaRDD<int[]> chunks, long[] checksums) {
    return new GroupedRdd<int[], int[]>(
            chunks,
            GroupedRdd.consecutive(chunks.getNumPartitions(), 1),
            (partition, members) -> verify(members.get(0).iterator(), checksums[partition]),
            List.of())
        .toJavaRDD();
  }

  private static Iterator<int[]> verify(Iterator<int[]> chunks, long expected) {
    return new LazyIteratorChain<>() {
      private long sum;

      @Override
      protected @Nullable Iterator<int[]> nextIterator(int count) {
        if (!chunks.hasNext()) {
          RowChecksum.requireUnchanged(sum == expected);
          return null;
        }
        int[] chunk = chunks.next();
        sum += of(chunk);
        return List.of(chunk).iterator();
      }
    };
  }
}
