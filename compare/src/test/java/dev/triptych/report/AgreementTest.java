package dev.triptych.report;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Gossip's mean reaches 1% after a second, and sync after three. */
class AgreementTest {

  private static Verdict beside(HandMade gossip) {
    return Verdict.of(HandMade.file(null, 0.0, gossip, HandMade.run("sync", 3, 0.005, 0.005)));
  }

  private static HandMade gossip() {
    return HandMade.run("gossip", 1, 0.005, 0.005);
  }

  @ParameterizedTest
  @CsvSource({"0.05, 1, 1 s", "0.5, 1, nodes disagree", "0.5, 0.1, 2 s"})
  void theWorstNodeMustBeNearTheMean(double worst, double laterDistance, String result) {
    Verdict verdict = beside(gossip().nodes(1, 1, 0.005, worst).nodes(2, laterDistance));

    assertThat(verdict.contests().get(0).entries().get(0).result()).isEqualTo(result);
  }

  @Test
  void aGraphWithoutConsensusReachesNoLevel() {
    Verdict verdict = beside(gossip().nodes(1, 1).nodes(2, 1).setting("spectral-gap", "0.000"));

    assertThat(verdict.headline()).startsWith("Use sync: ");
    assertThat(verdict.finding().text()).startsWith("gossip does not converge");
    assertThat(verdict.reason()).contains("its nodes did not agree");
  }
}
