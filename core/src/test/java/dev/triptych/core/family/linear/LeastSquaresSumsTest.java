package dev.triptych.core.family.linear;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeastSquaresSumsTest {
  /** Rows of every density, with an offset, over more than two tiles. */
  @ParameterizedTest
  @ValueSource(ints = {1, 7, 10, 15, 45, 111})
  void theyAreTheWeightedProductsOfFeaturesAndOne(int numFeatures) {
    Random random = new Random(numFeatures);
    int size = numFeatures + 1;
    LeastSquaresSums sums = new LeastSquaresSums(numFeatures, 0, size);
    int[] bounds = LeastSquaresSums.bands(size, 5);
    List<LeastSquaresSums> bands =
        IntStream.range(1, bounds.length)
            .mapToObj(k -> new LeastSquaresSums(numFeatures, bounds[k - 1], bounds[k]))
            .toList();
    double[] expected = new double[LeastSquaresSums.startOf(size)];
    for (int row = 0; row < 200; row++) {
      double density = row / 180.0;
      int[] stored =
          IntStream.rangeClosed(0, numFeatures)
              .filter(j -> random.nextDouble() < density)
              .toArray();
      double[] values = random.doubles(stored.length, -1, 1).toArray();
      BlockBuilder builder = new BlockBuilder(numFeatures + 1);
      builder.addSparse(7, stored, values, stored.length);
      ExampleBlock block = builder.build();
      double[] z = new double[size];
      block.addRow(0, 1, z);
      z[numFeatures] = 1;
      double weight = random.nextDouble(-1, 3);
      ExampleBlock added = row % 3 == 0 ? block.toDense() : block;
      sums.add(added, 0, weight);
      bands.forEach(band -> band.add(added, 0, weight));
      for (int j = 0, at = 0; j < size; j++) {
        for (int i = 0; i <= j; i++) {
          expected[at++] += weight * z[i] * z[j];
        }
      }
    }
    double[] whole = sums.finish();
    assertThat(whole).containsExactly(expected, within(1e-11));
    assertThat(bands.stream().flatMapToDouble(band -> Arrays.stream(band.finish())).toArray())
        .containsExactly(whole);
  }
}
