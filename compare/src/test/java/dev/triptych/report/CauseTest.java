package dev.triptych.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class CauseTest {
  private static String reason(HandMade... runs) {
    return Verdict.of(HandMade.file(null, 0.0, runs)).reason();
  }

  @Test
  void waitingThatBothModesShareIsNotTheCause() {
    HandMade sync =
        HandMade.run("sync", 1, .5, .1, .01)
            .settings(Map.of("sync-algorithm", "lbfgs"))
            .timeline(1.2, 0, 1.8);
    assertThat(reason(sync, HandMade.run("gossip", 1, .01).timeline(.4, 0, .6)))
        .contains("3 passes of 1 s versus 1 of 1 s", "Only sync used L-BFGS")
        .doesNotContain("waiting");
  }

  @Test
  void theLargestDifferenceIsNamedRatherThanTheLargestCost() {
    HandMade gossip = HandMade.run("gossip", 5, .01).timeline(4.9, .1, 0);
    assertThat(reason(HandMade.run("async", 9, .01).timeline(5, 4, 0), gossip))
        .endsWith("because of communication (4 s versus 100 ms).");
    assertThat(
            reason(
                HandMade.run("sync", 9, .01)
                    .settings(Map.of("aggregation", "tree"))
                    .timeline(5, 4, 0),
                gossip))
        .contains("task scheduling");
  }

  @Test
  void anotherWinnerAtHigherPrecisionIsNamed() {
    HandMade sync = HandMade.run("sync", 2, .01, .001);
    assertThat(reason(sync, HandMade.run("gossip", 1, .01, .005)))
        .endsWith("To reach 0.1%, use sync on homogeneous workers.");
    assertThat(reason(sync, HandMade.run("gossip", 1, .01, .001))).doesNotContain("0.1%");
  }

  @Test
  void throttlingIsStatedEvenInATie() {
    Map<String, String> paced = Map.of("stragglers", "every pass >= 190.0 ms");
    assertThat(
            reason(
                HandMade.run("sync", 1, .01).settings(paced),
                HandMade.run("async", 1, .01).settings(paced)))
        .isEqualTo("Workers were throttled to 190 ms per pass.");
  }
}
