package dev.triptych.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RowPartsTest {

  @Test
  void partsAreBoundedAndKeepHeldOutRatingsWithTheirUser() {
    List<int[]> ratings =
        IntStream.range(0, 900)
            .mapToObj(k -> new int[] {k % 100, k, Float.floatToIntBits(k)})
            .toList();
    ExampleBlock block =
        RatingRows.withContext(
            RatingRows.of(0, 100, 900, ratings.subList(0, 600)),
            RatingRows.of(0, 100, 900, ratings.subList(600, 900)));
    List<CompactBlock> parts = new ArrayList<>();

    CompactBlock.parts(block, CompactBlock.MAX_PART_WEIGHTS / 41).forEachRemaining(parts::add);

    assertThat(parts)
        .hasSize(20)
        .allSatisfy(
            part -> {
              assertThat(part.features()).hasSize(45);
              assertThat(part.rows().weight(0)).isZero();
              assertThat(part.features()[part.rows().columnAt(1, 0)])
                  .isEqualTo((int) part.rows().label(1));
            });
  }
}
