package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LayoutTest {
  @ParameterizedTest
  @CsvSource({
    "false, true,  false, 8000000, 0.4, true",
    "true,  true,  false, 8000000, 0.4, false",
    "false, false, false, 8000000, 0.4, false",
    "false, true,  true,  8000000, 0.4, false",
    "false, true,  false, 4000000, 0.4, false",
    "false, true,  false, 8000000, 0.5, false"
  })
  void onlyALargeLocalIidShuffleThatFitsStaysInMemory(
      boolean inPlace,
      boolean isLocal,
      boolean needsExactShares,
      long numStored,
      double share,
      boolean expected) {
    Layout.Input input =
        new Layout.Input(
            new long[] {100_000},
            1000,
            numStored,
            1,
            0,
            needsExactShares,
            4 * numStored,
            ReplicaCosts.TouchedFeatures.UNKNOWN);
    Layout layout =
        Layout.given(2, inPlace, "given")
            .withCachedInput(input, isLocal ? Scenario.LAPTOP : Scenario.CLUSTER, share);
    assertThat(layout.shufflesInMemory()).isEqualTo(expected);
    assertThat(layout.inPlace().value()).isEqualTo(inPlace);
  }
}
