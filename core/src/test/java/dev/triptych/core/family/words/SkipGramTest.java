package dev.triptych.core.family.words;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.TokenRows;
import dev.triptych.core.model.SparseWeights;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SkipGramTest {
  private static final int NUM_WORDS = 40;

  private final SkipGram model =
      new SkipGram(LongStream.generate(() -> 1).limit(NUM_WORDS).toArray(), 3, 2, 20);
  private final ExampleBlock sentences =
      TokenRows.of(IntStream.range(0, NUM_WORDS).toArray(), new int[] {0, 2, NUM_WORDS});
  private final double[] weights = new Random(1).doubles(model.numParameters(), -1, 1).toArray();

  @Test
  void aPairLiesWithinTheWindowAndOneSentence() {
    ExampleBlock pairs = model.pairs(sentences);

    assertThat(pairs.numRows()).isEqualTo(6 * (1 + 5));
    for (int row = 0; row < pairs.numRows(); row++) {
      int input = pairs.columnAt(row, 0);
      int output = pairs.columnAt(row, 1) - NUM_WORDS;
      assertThat(pairs.label(row)).isEqualTo(row % 6 == 0 ? 1 : -1);
      if (row % 6 == 0) {
        assertThat(Math.abs(input - output)).isBetween(1, 2);
        assertThat(input < 2).isEqualTo(output < 2);
      }
    }
  }

  @Test
  void theTrueOutputIsNoNegative() {
    SkipGram padded = new SkipGram(new long[] {1_000_000, 1000}, 3, 2, 20);
    ExampleBlock pairs = padded.pairs(TokenRows.of(new int[80], new int[] {0, 80}));

    assertThat(IntStream.range(0, pairs.numRows()))
        .hasSize(60)
        .allMatch(row -> pairs.columnAt(row, 1) == (pairs.label(row) > 0 ? 2 : 3));
  }

  @Test
  void paddingDoesNotStandForTheTypicalWord() {
    long[] counts = LongStream.range(0, 800).map(word -> word == 0 ? 2_000_000 : 15).toArray();

    assertThat(new SkipGram(counts, 3, 5, 500).medianPairs()).isEqualTo(6 * 15);
  }

  @Test
  void theFirstLossIsThatOfACoinToss() {
    double[] start = model.initialWeights(1).toArray(model.numParameters());

    assertThat(model.lossSum(sentences, start)).isCloseTo(2 * Math.log(2), within(1e-12));
  }

  @Test
  void theGradientIsThatOfTheLoss() {
    double[] gradient = new double[weights.length];
    model.addGradient(sentences, new int[] {1, 0}, 0, 2, weights, 2, gradient);

    double loss = model.lossSum(sentences, weights);
    for (int j = 0; j < weights.length; j++) {
      double[] moved = weights.clone();
      moved[j] += 1e-6;
      assertThat(gradient[j])
          .isCloseTo(2e6 * (model.lossSum(sentences, moved) - loss), within(1e-5));
    }
  }

  @Test
  void pairsNeedOnlyTheirOwnVectors() {
    ExampleBlock pairs = model.pairs(sentences);
    CompactBlock compact = CompactBlock.of(pairs);
    double[] own = SparseWeights.restrict(j -> weights[j], compact.features(), model);

    assertThat(model.withNumFeatures(compact.features().length).lossSum(compact.rows(), own))
        .isEqualTo(model.lossSum(pairs, weights));
  }

  @Test
  void onlyWordsFarAboveTheAverageAreSubsampled() {
    long[] counts = LongStream.range(0, 2000).map(word -> word == 0 ? 80_010 : 10).toArray();
    WordSampling sampling = new WordSampling(counts);
    int[] frequent = new int[100_000];

    double share = Math.sqrt(100 / 80_010.0) + 100 / 80_010.0;
    assertThat(sampling.subsample(frequent, new SplittableRandom(1)) / 1e5)
        .isCloseTo(share, within(0.002));
    assertThat(sampling.numKept(1)).isEqualTo(10);
    assertThat(new WordSampling(new long[] {600, 500, 100}).numKept(0)).isEqualTo(600);
  }
}
