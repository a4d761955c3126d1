package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.testing.SparkSessions;
import java.util.List;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Test;

class FeatureSamplesIT {
  private static final int ROWS_PER_BLOCK = 16_000;
  private static final int NUM_FEATURES = 100 + 4 * ROWS_PER_BLOCK;

  /** Each row has one of 100 common features, and one of its own. */
  private static ExampleBlock block(int index) {
    BlockBuilder rows = new BlockBuilder(NUM_FEATURES);
    for (int row = index * ROWS_PER_BLOCK; row < (index + 1) * ROWS_PER_BLOCK; row++) {
      rows.addSparse(1, new int[] {row % 100, 100 + row}, new double[] {1, 1}, 2);
    }
    return rows.build();
  }

  private static List<Integer> counts(int numPartitions) {
    JavaSparkContext spark =
        JavaSparkContext.fromSparkContext(SparkSessions.local().sparkContext());
    Input input =
        Input.of(
            spark.parallelize(List.of(0, 1, 2, 3), numPartitions).map(FeatureSamplesIT::block));
    try (PackedRows rows = PackedRows.read(input, false)) {
      return FeatureSums.touched(rows.byCore(), NUM_FEATURES).counts();
    }
  }

  @Test
  void countsTheFeaturesOfEachSampleWhateverThePartitions() {
    List<Integer> counts = counts(4);

    assertThat(counts.get(0)).isCloseTo(8100, withinPercentage(4));
    assertThat(counts.get(1)).isCloseTo(1100, withinPercentage(10));
    assertThat(counts(1)).isEqualTo(counts);
  }
}
