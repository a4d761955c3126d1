package dev.triptych.core.training;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MergeRuleTest {
  private static final MergeRule RULE = new MergeRule(0.75, 0.5, 1e-3);

  @Test
  void aSteadyChangeGrowsToItsLimit() {
    double[] velocity = {0};
    double[] sent = new double[100];
    for (int round = 0; round < sent.length; round++) {
      double[] change = {1};
      RULE.accelerate(change, velocity);
      sent[round] = change[0];
    }

    assertThat(sent).isSorted().startsWith(0.5 * 1.75);
    assertThat(sent[99]).isCloseTo(0.5 / 0.25, within(1e-9));
  }

  @Test
  void sparseMessagesMoveEveryWeightAsFarAsDenseOnes() {
    SplittableRandom random = new SplittableRandom(1);
    double[] velocity = new double[20];
    double[] expected = new double[20];
    double[] moved = new double[20];
    int[] keys = {3, 19};
    for (int round = 30; round >= 0; round--) {
      int[] next =
          IntStream.range(0, round == 0 ? 0 : 20).filter(j -> random.nextInt(20) <= j).toArray();
      double[] change = random.doubles(keys.length).toArray();
      double[] sent = change.clone();
      RULE.accelerate(keys, sent, velocity);
      RULE.flush(keys, sent, velocity, next);
      for (int k = 0; k < keys.length; k++) {
        expected[keys[k]] += 2 * change[k];
        moved[keys[k]] += sent[k];
      }
      keys = next;
    }

    assertThat(moved).containsExactly(expected, within(1e-12));
    assertThat(velocity).containsOnly(0);
  }

  @Test
  void aManifestRestoresTheRuleAndReleasedOnesAverage() {
    assertThat(MergeRule.of(RULE.inWords())).isEqualTo(RULE);
    assertThat(MergeRule.of(Map.of())).isEqualTo(MergeRule.MEAN);
    assertThat(MergeRule.MEAN.inWords()).isEmpty();
  }
}
