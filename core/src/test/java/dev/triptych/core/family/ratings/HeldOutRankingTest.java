package dev.triptych.core.family.ratings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RatingRows;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HeldOutRankingTest {
  private static ExampleBlock events(int... pairs) {
    int[] triples = new int[pairs.length / 2 * 3];
    Arrays.setAll(triples, k -> k % 3 == 2 ? Float.floatToIntBits(1) : pairs[k / 3 * 2 + k % 3]);
    return RatingRows.of(0, 3, 20, List.of(triples));
  }

  @Test
  void ranksHeldOutItemsAmongTheUnseenOnes() {
    ItemFactors model = new ItemFactors(RatingLoss.ofMllib(true, 1, 0.1), 20, 1, 1);
    double[] weights = IntStream.rangeClosed(1, 20).asDoubleStream().toArray();
    ExampleBlock rows =
        RatingRows.withContext(events(0, 19, 2, 4), events(0, 17, 0, 0, 1, 19, 2, 19));

    double second = Math.log(2) / Math.log(3);
    assertThat(HeldOutRanking.ndcg(model, rows, weights))
        .containsExactly(new double[] {second / (1 + second), 1}, within(1e-9));
  }
}
