package dev.triptych.spark.checkpoint.stored;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Covers the names that no stored checkpoint among the fixtures has. */
class LegacyFingerprintTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          optimizer | Momentum[momentum=0.9, isNesterov=false] | momentum[0.9]
          optimizer | Momentum[momentum=0.9, isNesterov=true] | nesterov[0.9]
          optimizer | Ftrl[beta=1.0, l1=1.0E-4, l2=0.0] | ftrl[1.0, 1.0E-4, 0.0]
          optimizer | DampedAdaGrad[undamped=AveragedAdaGrad[warmUp=16.0], lambda=0.1, updatesPerEpoch=2.5, batchSize=128] | damped-adagrad[16.0, 0.1, 2.5, 128.0]
          optimizer | Lion[beta=0.9] | Lion[beta=0.9]
          loss | RoundedHingeLoss | hinge
          loss | LogCoshLoss | LogCoshLoss
          model | TwoTowers | TwoTowers
          """)
  void ourClassesBecomeNamesAndTheUsersStay(String key, String stored, String current) {
    assertThat(LegacyFingerprint.migrate(Map.of(key, stored))).isEqualTo(Map.of(key, current));
  }
}
