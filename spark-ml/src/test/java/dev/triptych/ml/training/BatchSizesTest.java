package dev.triptych.ml.training;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BatchSizesTest {
  @ParameterizedTest
  @CsvSource({
    "1000000, 39, 500000, 10, 6721, 20833",
    "1000000, 39, 500000, 0.5, 1666, 1666",
    "500000, 100, 101, 10, 655, 663",
    "16000, 14, 124, 10, 125, 62"
  })
  void batchesGrowWithTheMessageButLeaveEnoughSteps(
      int rows, int values, int parameters, double epochs, int async, int gossip) {
    BatchSizes sizes = new BatchSizes(rows, values, parameters, epochs);
    assertThat(List.of(sizes.async(), sizes.gossip())).containsExactly(async, gossip);
  }
}
