package dev.triptych.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class PairingTest {
  @Test
  void aTieIsSettledOnceTheRemainingPairsCannotChangeTheMajority() {
    Pairing open = new Pairing(List.of(0.8, 0.9, 1.2, 1.3, 1.4, 1.5), 1.25);
    Pairing decided = new Pairing(List.of(0.9, 1.1, 1.2, 1.3, 1.4, 1.5), 1.25);

    assertThat(List.of(open, decided)).allMatch(Pairing::isTie);
    assertThat(open.isSettled()).isFalse();
    assertThat(decided.isSettled()).isTrue();
  }
}
