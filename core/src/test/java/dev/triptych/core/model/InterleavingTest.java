package dev.triptych.core.model;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.loss.LogisticLoss;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class InterleavingTest {

  @ParameterizedTest
  @CsvSource({"103, 4", "8, 8", "3, 5", "50, 1"})
  void everyWeightGetsOnePositionAndKeepsItsInitialValue(int numFeatures, int numStripes) {
    Model model = new FactorizationMachine(new LogisticLoss(), numFeatures, 2, 0.1);
    Interleaving interleaving = Interleaving.of(model, numStripes);
    int length = model.numParameters();
    double[] initial = model.initialWeights(7).toArray(length);
    int[] some = IntStream.range(0, length).filter(j -> j % 7 < 4).toArray();

    Interleaving.Order all = interleaving.order(IntStream.range(0, length).toArray());
    Interleaving.Order part = interleaving.order(some);

    assertThat(all.positions()).containsExactly(IntStream.range(0, length).toArray());
    assertThat(part.positions()).isSorted();
    for (int k = 0; k < some.length; k++) {
      assertThat(all.sources()[part.positions()[k]]).isEqualTo(some[part.sources()[k]]);
    }
    for (InitialWeights start :
        List.of(model.initialWeights(7), new InitialWeights.Given(initial))) {
      double[] restored = new double[length];
      all.scatter(interleaving.apply(start).toArray(length), restored);
      assertThat(restored).containsExactly(initial);
      assertThat(interleaving.apply(start).slice(2, 3).at(1)).isEqualTo(initial[all.sources()[3]]);
    }
  }

  @Test
  void aGivenInterceptStaysLastInAnyOrderAndSlice() {
    Model model = new FactorizationMachine(new LogisticLoss(), 103, 2, 0.1);
    int last = model.numPenalized();
    double[] expected = model.initialWeights(7).toArray(last + 1);
    expected[last] = -4;
    InitialWeights start =
        InitialWeights.WithIntercept.of((InitialWeights.Drawn) model.initialWeights(7), last, -4);
    Interleaving order = Interleaving.of(model, 4);

    assertThat(start.toArray(last + 1)).isEqualTo(expected);
    assertThat(order.apply(start).slice(100, last - 99).toArray(last - 99))
        .isEqualTo(
            order
                .apply(new InitialWeights.Given(expected))
                .slice(100, last - 99)
                .toArray(last - 99));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 8})
  void zipfKeysSpreadEvenlyAlsoIfTheirSpacingIsAMultipleOfTheStripes(int spacing) {
    int numFeatures = 1 << 20;
    SplittableRandom random = new SplittableRandom(1);
    int[] keys =
        random
            .doubles(4000)
            .mapToInt(u -> spacing * (int) (Math.pow((double) numFeatures / spacing, u) - 1))
            .sorted()
            .distinct()
            .toArray();
    int[] loads = new int[8];

    for (int position : new Interleaving(8, numFeatures / 8, 1).order(keys).positions()) {
      loads[position / (numFeatures / 8)]++;
    }

    assertThat(Arrays.stream(loads).max().orElseThrow()).isLessThan((int) (1.15 * keys.length / 8));
  }
}
