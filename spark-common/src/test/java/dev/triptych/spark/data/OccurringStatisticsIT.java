package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.testing.SparkSessions;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class OccurringStatisticsIT {
  private static final int FEATURES = 1 << 20;
  private static final int ROWS = 12_000;
  private static final int VALUES_PER_ROW = 32;

  /** Weighted rows with stored zeros. The first worker has no feature in most ranges. */
  private static ExampleBlock block(int worker) {
    SplittableRandom random = new SplittableRandom(worker);
    BlockBuilder rows = new BlockBuilder(FEATURES);
    int stride = worker == 0 ? 100 : FEATURES / VALUES_PER_ROW;
    for (int r = 0; r < ROWS; r++) {
      int[] columns =
          IntStream.range(0, VALUES_PER_ROW)
              .map(k -> k * stride + random.nextInt(stride))
              .toArray();
      rows.addSparse(
          1, columns, random.ints(VALUES_PER_ROW, 0, 5).asDoubleStream().toArray(), VALUES_PER_ROW);
      rows.weigh(1 + r % 3);
    }
    return rows.build();
  }

  @Test
  @Tag("slow")
  void statisticsMergedByRangeEqualThoseOfAllRows() {
    List<ExampleBlock> blocks =
        IntStream.range(0, 4).mapToObj(OccurringStatisticsIT::block).toList();
    JavaSparkContext spark =
        JavaSparkContext.fromSparkContext(SparkSessions.local().sparkContext());
    FeatureStatistics expected = new FeatureStatistics(FEATURES);
    blocks.forEach(expected::add);
    assertThat(
            TreeReduction.fitsDriver(
                spark.sc(), 4, FeatureSums.STATISTICS_BYTES * ROWS * VALUES_PER_ROW))
        .isFalse();

    OccurringFeatures found =
        OccurringFeatures.of(
            WorkerBlocks.of(spark.parallelize(blocks, 4), new long[] {ROWS, ROWS, ROWS, ROWS}),
            FEATURES,
            4L * ROWS * VALUES_PER_ROW);

    int[] features = found.features();
    FeatureStatistics actual = found.statistics();
    assertThat(features)
        .isEqualTo(IntStream.range(0, FEATURES).filter(j -> expected.count(j) > 0).toArray());
    assertThat(actual.numRows()).isEqualTo(4 * ROWS);
    assertThat(
            IntStream.range(0, features.length)
                .filter(
                    k ->
                        actual.numNonZeros(k) != expected.numNonZeros(features[k])
                            || actual.max(k) != expected.max(features[k])
                            || Math.abs(actual.mean(k) - expected.mean(features[k])) > 1e-12
                            || Math.abs(actual.variance(k) - expected.variance(features[k]))
                                > 1e-12)
                .limit(5))
        .isEmpty();
  }
}
