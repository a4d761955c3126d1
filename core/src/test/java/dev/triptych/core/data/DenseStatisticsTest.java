package dev.triptych.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DenseStatisticsTest {
  /** Checkpoints depend on the rounding of the statistics. */
  @ParameterizedTest
  @ValueSource(ints = {8, 21})
  void denseRowsGiveTheSameBitsAsSingleValues(int width) {
    Random random = new Random(width);
    double[] labels = new double[50];
    double[] values = random.doubles(50L * width, -3, 3).map(x -> x > 2.7 ? 0 : x).toArray();
    double[] weights = random.doubles(50).map(weight -> weight < 0.1 ? 0 : weight).toArray();
    int[] offsets = IntStream.rangeClosed(0, 50).map(row -> row * width).toArray();
    int[] columns = IntStream.range(0, values.length).map(entry -> entry % width).toArray();
    FeatureStatistics dense = new FeatureStatistics(width);
    FeatureStatistics single = new FeatureStatistics(width);

    dense.add(ExampleBlock.dense(width, labels, values).withWeights(weights));
    single.add(ExampleBlock.sparse(width, labels, offsets, columns, values).withWeights(weights));

    assertThat(dense).usingRecursiveComparison().isEqualTo(single);
  }
}
