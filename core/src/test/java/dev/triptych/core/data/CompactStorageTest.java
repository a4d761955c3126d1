package dev.triptych.core.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CompactStorageTest {
  private static final int ROWS = 600;
  private static final int FEATURES = 4000;

  /** Full, frequent and rare columns, each with constant and with varying values. */
  private static ExampleBlock mixed(int numDistinct) {
    SplittableRandom random = new SplittableRandom(numDistinct);
    BlockBuilder rows = new BlockBuilder(FEATURES);
    for (int r = 0; r < ROWS; r++) {
      int[] columns = {
        0,
        1,
        2 + random.nextInt(1000),
        1100 + random.nextInt(5),
        1200 + random.nextInt(70),
        2000 + random.nextInt(2000)
      };
      double value = 1 + r % numDistinct;
      rows.addSparse(r, columns, new double[] {value, 1, value, value, 1, 1}, columns.length);
      rows.weigh(1 + r % 2);
    }
    return rows.build();
  }

  private static List<String> entries(ExampleBlock block) {
    List<String> entries = new ArrayList<>();
    for (int r = 0; r < block.numRows(); r++) {
      for (int k = 0; k < block.rowLength(r); k++) {
        entries.add(
            block.label(r)
                + " "
                + block.weight(r)
                + " "
                + block.columnAt(r, k)
                + ":"
                + block.valueAt(r, k));
      }
    }
    return entries;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 256, 257})
  void everyEncodingKeepsTheEntriesAndTheGradient(int numDistinct) {
    ExampleBlock plain = mixed(numDistinct);
    Model model = new LinearModel(new SquaredLoss(), FEATURES, true);
    double[] weights = new SplittableRandom(1).doubles(FEATURES + 1, -1, 1).toArray();
    double[] expected = new double[weights.length];
    double loss = model.addLossGradient(plain, weights, 1.0 / ROWS, expected);
    for (ExampleBlock block : List.of(plain.compressed(), plain.toColumnOrder())) {
      double[] gradient = new double[weights.length];
      assertThat(model.addLossGradient(block, weights, 1.0 / ROWS, gradient))
          .isCloseTo(loss, within(1e-12 * loss));
      assertThat(model.lossSum(block, weights)).isCloseTo(loss, within(1e-12 * loss));
      assertThat(gradient).containsExactly(expected, within(1e-8));
      assertThat(entries(block)).isEqualTo(entries(plain));
    }
  }

  @Test
  void onesBesideCountsTakeOneByteEach() {
    assertThat(mixed(9).compressed().numBytes() - mixed(1).numBytes())
        .isEqualTo(6 * ROWS + 9 * Double.BYTES);
  }

  @Test
  void rowHashesIgnoreTheLayout() {
    ExampleBlock block =
        mixed(9).pick(new int[] {0, 1}).withLabels(new double[2]).withWeights(null);
    assertThat(block.toDense().rowHash(1))
        .isEqualTo(block.compressed().rowHash(1))
        .isNotEqualTo(block.rowHash(0));
  }

  @ParameterizedTest
  @ValueSource(ints = {FEATURES, Integer.MAX_VALUE})
  void histogramsCountRowsAtAnyWidth(int width) {
    List<ExampleBlock> blocks = List.of(mixed(1), mixed(2), mixed(3));
    int[] counts = new int[FEATURES];
    blocks.forEach(block -> block.countStored(counts));
    FeatureHistogram histogram = FeatureHistogram.of(blocks.iterator(), width);
    assertThat(histogram.features())
        .isEqualTo(IntStream.range(0, FEATURES).filter(j -> counts[j] > 0).toArray());
    assertThat(histogram.counts())
        .isEqualTo(Arrays.stream(counts).filter(count -> count > 0).asLongStream().toArray());
  }

  @ParameterizedTest
  @ValueSource(ints = {300, Integer.MAX_VALUE})
  void theIndexAgreesWithBinarySearch(int width) {
    int[] features = new SplittableRandom(width).ints(200, 0, width).distinct().sorted().toArray();
    FeatureIndex index = new FeatureIndex(features);
    IntStream.concat(IntStream.range(0, 400), Arrays.stream(features))
        .forEach(
            j ->
                assertThat(Math.max(-1, index.positionOf(j)))
                    .isEqualTo(Math.max(-1, Arrays.binarySearch(features, j))));
  }

  @Test
  void frequenciesHoldBeyondTwoBillionRows() {
    FeatureHistogram half = new FeatureHistogram(new int[] {0}, new long[] {1_500_000_000});
    assertThat(new FeatureFrequency(6_000_000_000L, half.merge(half).counts()).inverse(0))
        .isEqualTo(2);
  }

  @Test
  void countingOnesGivesTheSameStatistics() {
    List<ExampleBlock> blocks =
        List.of(mixed(3).withWeights(null), mixed(5), mixed(1).withWeights(null));
    FeatureStatistics expected = new FeatureStatistics(FEATURES);
    blocks.forEach(expected::add);
    assertThat(FeatureStatistics.ofWide(blocks.iterator(), FEATURES))
        .satisfies(
            wide -> {
              for (int j = 0; j < FEATURES; j++) {
                assertThat(
                        new double[] {
                          wide.mean(j), wide.standardDeviation(j), wide.min(j), wide.max(j)
                        })
                    .containsExactly(
                        new double[] {
                          expected.mean(j),
                          expected.standardDeviation(j),
                          expected.min(j),
                          expected.max(j)
                        },
                        within(1e-12));
              }
            });
  }
}
