package dev.triptych.core.training;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.Model;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FactorCopyTest {
  private static final int FACTORS = 100_000;
  private final Model model = new FactorizationMachine(new LogisticLoss(), 60, FACTORS, 0.1);
  private final WeightTable table = new WeightTable(model);

  private FactorCopy stepped(float slope, int... features) {
    FactorCopy copy = new FactorCopy(model.numFeatures(), FACTORS, true, 1);
    float[] ones = new float[features.length];
    Arrays.fill(ones, 1);
    copy.locate(features, features.length, table);
    float unused = copy.values().score(features, ones, 0, features.length);
    copy.values().step(features, ones, 0, features.length, slope, 0, 0, 1);
    return copy;
  }

  private double linear(WeightVector vector, int feature) {
    return vector.toArray()[feature * model.parametersPerFeature()];
  }

  @Test
  void aFeatureThatOneCopyLacksCountsAsUnchangedThere() {
    FactorCopy[] copies = {stepped(-1, 7, 3), stepped(-3, 7)};

    assertThat(FactorCopy.merge(copies, table, Cores.ONE)).isTrue();

    assertThat(linear(table.weights(), 3)).isEqualTo(0.5 / 2);
    assertThat(linear(table.weights(), 7)).isEqualTo((0.5 + 0.75) / 2);
    assertThat(linear(table.sums(), 7)).isCloseTo((1 + 9) / 2.0, within(1e-6));
  }

  @Test
  void aCopyOfAWideModelIsFullBeforeItHasAllFeatures() {
    FactorCopy copy = stepped(Float.NaN, IntStream.range(0, 45).toArray());
    assertThat(copy.isFull()).isTrue();

    assertThat(FactorCopy.merge(new FactorCopy[] {copy}, table, Cores.ONE)).isFalse();

    assertThat(copy.isFull()).isFalse();
  }
}
