package dev.triptych.core.family.words;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class AliasTableTest {
  @Test
  void drawsInProportionToTheWeights() {
    AliasTable table = new AliasTable(new double[] {50, 0, 1, 30, 12, 7});
    SplittableRandom random = new SplittableRandom(1);
    double[] percent = new double[6];

    for (int k = 0; k < 1_000_000; k++) {
      percent[table.draw(random)] += 1e-4;
    }

    assertThat(percent).containsExactly(new double[] {50, 0, 1, 30, 12, 7}, within(0.15));
    assertThat(percent[1]).isZero();
  }
}
