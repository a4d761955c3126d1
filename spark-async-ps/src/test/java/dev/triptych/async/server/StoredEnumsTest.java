package dev.triptych.async.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A stored shard has these constants and records by position, so new ones may only be appended. */
class StoredEnumsTest {
  @ParameterizedTest
  @CsvSource({
    "core.optimizer.StepSize$Schedule, CONSTANT INVERSE INVERSE_SQRT",
    "async.consistency.Consistency$Kind, BSP SSP ASP",
    "async.protocol.ValueFormat, FLOAT64 FLOAT32 INT8",
    "async.shard.TrainingRecord$Counter, BYTES_RECEIVED BYTES_SENT BYTES_PLAIN CLOCK_GAP"
        + " DUPLICATES FENCED DISCARDED"
  })
  void constantsKeepTheirPositions(String type, String stored) throws ClassNotFoundException {
    assertThat(
            Arrays.stream(Class.forName("dev.triptych." + type).getEnumConstants())
                .map(constant -> ((Enum<?>) constant).name()))
        .startsWith(stored.split(" "));
  }

  @ParameterizedTest
  @CsvSource({
    "core.model.InitialWeights, Drawn Given Interleaved WithIntercept",
    "async.protocol.MessageParts$Keys, All Listed LastPull"
  })
  void recordsOfASealedTypeKeepTheirPositions(String type, String stored)
      throws ClassNotFoundException {
    assertThat(
            Arrays.stream(Class.forName("dev.triptych." + type).getPermittedSubclasses())
                .map(Class::getSimpleName))
        .startsWith(stored.split(" "));
  }
}
