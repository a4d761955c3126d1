package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.LabelSums;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StrataTest {
  private static final int ROWS = 50;

  /** Holds out a fifth of each partition, and counts the rows with a weight by class. */
  private static long[] heldOut(
      int numPartitions, IntToDoubleFunction label, IntToDoubleFunction weight) {
    List<ExampleBlock> blocks =
        IntStream.range(0, numPartitions)
            .mapToObj(
                p ->
                    ExampleBlock.dense(
                            1,
                            IntStream.range(p * ROWS, (p + 1) * ROWS).mapToDouble(label).toArray(),
                            new double[ROWS])
                        .withWeights(
                            IntStream.range(p * ROWS, (p + 1) * ROWS)
                                .mapToDouble(weight)
                                .toArray()))
            .toList();
    List<LabelSums> labels =
        blocks.stream().map(block -> new LabelSums(LabelKind.CLASS).add(block)).toList();
    long[] rows = new long[numPartitions];
    Arrays.fill(rows, ROWS);
    Strata strata = Strata.of(labels, rows, Arrays.stream(rows).map(n -> n / 5).toArray());

    long[] counts = new long[labels.stream().mapToInt(LabelSums::numClasses).max().orElseThrow()];
    for (int p = 0; p < numPartitions; p++) {
      ExampleBlock block = blocks.get(p);
      IndexPermutation order = new IndexPermutation(ROWS, p);
      int[] chosen =
          Arrays.stream(strata.heldOutRows(p, List.of(block), order, ROWS))
              .mapToInt(Math::toIntExact)
              .toArray();
      assertThat(chosen).hasSize(ROWS / 5);
      Arrays.stream(chosen)
          .filter(r -> block.weight(r) > 0)
          .forEach(r -> counts[(int) block.label(r)]++);
    }
    return counts;
  }

  @Test
  void aClassGetsItsShareAlthoughNoPartitionHasTwoOfItsRows() {
    assertThat(heldOut(40, i -> i % 100 == 7 ? 2 : i % 2, i -> 1)).containsExactly(200, 196, 4);
  }

  @Test
  void rowsWithoutWeightDoNotFillTheShareOfTheirClass() {
    assertThat(heldOut(4, i -> i % 2, i -> i % 2 == 0 || i % 20 == 1 ? 1 : 0))
        .containsExactly(20, 2);
  }

  @Test
  void theOnlyRowOfAClassIsTrainedOn() {
    assertThat(heldOut(1, i -> i < 20 ? 0 : i, i -> 1)[0]).isEqualTo(10);
  }
}
