package dev.triptych.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class ShortRowsPropertyTest {
  private static final int FEATURES = 40;

  /** The numbers are small integers, so the order of the sums does not matter. */
  @Property(tries = 500, seed = "1")
  void anyRangeOfRowsWithEmptyOnesGivesTheProductsOfItsRows(
      @ForAll @Size(max = 12) List<@IntRange(max = 3) Integer> lengths,
      @ForAll @IntRange(min = 1, max = 5) int largestValue,
      @ForAll long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    BlockBuilder builder = new BlockBuilder(FEATURES);
    for (int length : lengths) {
      int[] columns = random.ints(0, FEATURES).distinct().limit(length).sorted().toArray();
      builder.addSparse(0, columns, integers(random, length, largestValue), length);
    }
    RowStorage rows = builder.build().rows();
    int from = random.nextInt(lengths.size() + 1);
    int to = random.nextInt(from, lengths.size() + 1);
    double[] weights = integers(random, FEATURES, 9);
    double[] scales = integers(random, to - from, 9);

    // Both kernels find earlier values in their output, and the scores have a spare entry.
    double[] scores = integers(random, to - from + 1, 9);
    double[] expectedScores = scores.clone();
    double[] sums = Arrays.copyOf(weights, FEATURES);
    double[] expectedSums = sums.clone();
    for (int row = from; row < to; row++) {
      expectedScores[row - from] = RowKernels.dot(rows, row, weights);
      RowKernels.addRow(rows, row, scales[row - from], expectedSums);
    }
    RowKernels.scores(rows, from, to, weights, scores);
    RowKernels.addRows(rows, from, to, scales, sums);

    assertThat(scores).containsExactly(expectedScores);
    assertThat(sums).containsExactly(expectedSums);
  }

  private static double[] integers(SplittableRandom random, int count, int largest) {
    return random.ints(count, 1, largest + 1).asDoubleStream().toArray();
  }
}
