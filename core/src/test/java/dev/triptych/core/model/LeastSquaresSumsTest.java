package dev.triptych.core.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LeastSquaresSumsTest {
  /** Rows of every density, with an offset, over more than two tiles. */
  @ParameterizedTest
  @ValueSource(ints = {1, 7, 10, 15, 45})
  void theyAreTheWeightedProductsOfFeaturesAndOne(int numFeatures) {
    Random random = new Random(numFeatures);
    int size = numFeatures + 1;
    LeastSquaresSums sums = new LeastSquaresSums(numFeatures);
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
      sums.add(row % 3 == 0 ? block.toDense() : block, 0, weight);
      for (int j = 0, at = 0; j < size; j++) {
        for (int i = 0; i <= j; i++) {
          expected[at++] += weight * z[i] * z[j];
        }
      }
    }
    assertThat(sums.finish()).containsExactly(expected, within(1e-11));
  }
}
