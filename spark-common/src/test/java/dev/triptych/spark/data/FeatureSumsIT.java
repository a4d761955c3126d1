package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.plan.DataSummary.Statistics;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.apache.commons.lang3.SerializationUtils;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class FeatureSumsIT {
  private static final int FEATURES = 1_500_001;
  private static final int ROWS = 4;

  /** Weighted rows with stored zeros, which include the first and last features. */
  private static ExampleBlock block(int worker) {
    SplittableRandom random = new SplittableRandom(worker);
    BlockBuilder rows = new BlockBuilder(FEATURES);
    int[] columns = IntStream.iterate(0, j -> j < FEATURES, j -> j + 100).toArray();
    for (int r = 0; r < ROWS; r++) {
      rows.addSparse(
          1,
          columns,
          random.doubles(columns.length).map(x -> x < 0.1 ? 0 : x).toArray(),
          columns.length);
      rows.weigh(1 + random.nextDouble());
    }
    return rows.build();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 5})
  @Sampled(3)
  void mergingByRangeGivesTheSameBitsAsMergingWholeStatistics(int numWorkers) {
    JavaSparkContext spark =
        JavaSparkContext.fromSparkContext(SparkSessions.local().sparkContext());
    WorkerBlocks data =
        WorkerBlocks.of(
            spark
                .parallelize(IntStream.range(0, numWorkers).boxed().toList(), numWorkers)
                .map(FeatureSumsIT::block),
            IntStream.range(0, numWorkers).mapToLong(worker -> ROWS).toArray());
    long bytesEach = FeatureSums.STATISTICS_BYTES * FEATURES;
    assertThat(RangeReduction.isNeeded(spark.sc(), bytesEach)).isTrue();
    FeatureStatistics whole =
        data.summarize(
            blocks -> FeatureSums.statistics(blocks, FEATURES),
            FeatureStatistics::merge,
            bytesEach);

    FeatureStatistics byRange =
        RowSummary.of(data, FEATURES, Statistics.SCALES, false).profile().features();

    assertThat(byRange.count(FEATURES - 1)).isEqualTo((long) numWorkers * ROWS);
    assertThat(
            Arrays.mismatch(
                SerializationUtils.serialize(byRange), SerializationUtils.serialize(whole)))
        .isEqualTo(-1);
  }
}
