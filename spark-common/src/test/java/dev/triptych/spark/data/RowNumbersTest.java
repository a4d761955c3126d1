package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.ExampleBlock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RowNumbersTest {
  private static ExampleBlock rows(long from, long to) {
    return ExampleBlock.dense(
        1,
        LongStream.range(from, to).mapToDouble(id -> id % 4).toArray(),
        LongStream.range(from, to).mapToDouble(id -> id + 1.0).toArray());
  }

  @Test
  void hashOrderNumbersRowsAlikeInAnyOrderAndDuplicatesApart() {
    List<Map<Long, Double>> numberings = new ArrayList<>();
    for (int[] order : new int[][] {{0, 4, 4, 8, 4, 12}, {12, 4, 8, 4, 0, 4}}) {
      ExampleBlock block = rows(0, 13).pick(order);
      InputBlock.Summary summary =
          new InputIndex.PartitionScan(
                  List.of(InputBlock.of(block, RowChecksum.Identity.CONTENT)).iterator(),
                  true,
                  false,
                  null)
              .splits.get(0);
      RowNumbers numbers = RowNumbers.inHashOrder(summary, List.of(block).iterator());
      numberings.add(
          IntStream.range(0, 6)
              .boxed()
              .collect(Collectors.toMap(r -> numbers.next(block, r), r -> block.valueAt(r, 0))));
    }
    assertThat(numberings.get(0))
        .containsOnlyKeys(0L, 1L, 2L, 3L, 4L, 5L)
        .isEqualTo(numberings.get(1));
  }
}
