package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.testing.SparkSessions;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InMemoryShuffleIT {
  /** Blocks differ in size, width, layout and values. */
  private static ExampleBlock block(int number) {
    Random random = new Random(number);
    BlockBuilder rows = new BlockBuilder(0);
    for (int row = 0; row < 13 * (number % 5); row++) {
      double[] values = {random.nextInt(1, 4), number, number == 7 ? random.nextGaussian() : 1};
      if (number == 3) {
        rows.addDense(100 * number + row, values);
      } else {
        rows.addSparse(100 * number + row, new int[] {0, 1 + row % 3, 4 + number % 2}, values, 3);
      }
      rows.weigh(1 + row % 2);
    }
    return rows.build();
  }

  private static List<long[]> hashes(JavaRDD<ExampleBlock> blocks, WorkerShuffle shape) {
    return blocks
        .map(
            block -> {
              assertThat(block.numFeatures()).isEqualTo(shape.numFeatures());
              assertThat(block.isDense()).isEqualTo(shape.dense());
              return IntStream.range(0, block.numRows()).mapToLong(block::rowHash).toArray();
            })
        .collect();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void itMakesTheBlocksOfAShuffleThroughFiles(boolean dense) {
    JavaRDD<InputBlock> input =
        Input.of(
                SparkSessions.localContext()
                    .parallelize(IntStream.range(0, 12).boxed().toList(), 5)
                    .map(InMemoryShuffleIT::block))
            .blocks();
    InputIndex index = InputIndex.scan(input, false, null);
    WorkerShuffle shape = new WorkerShuffle(new EvenRanges(index.numRows(), 2), 3, false, 8, dense);
    BlockTransform transform = block -> block.scaleWeights(0.5);

    assertThat(hashes(InMemoryShuffle.apply(input, index, shape, 9, transform), shape))
        .hasSize(6)
        .containsExactlyElementsOf(
            hashes(
                shape.throughFiles(input, index, LoadOptions.of(2, 9, LabelKind.REAL), transform),
                shape));
    InputIndex byLabel = InputIndex.scan(input, true, null);
    assertThatThrownBy(() -> InMemoryShuffle.apply(input, byLabel, shape, 9, transform))
        .hasMessageContaining("numbered by label");
  }
}
