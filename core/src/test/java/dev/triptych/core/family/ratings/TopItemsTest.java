package dev.triptych.core.family.ratings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopItemsTest {
  /** Small whole factors make every score exact, and many of them equal. */
  @ParameterizedTest
  @CsvSource({"1, 1, 5", "3, 700, 10", "17, 2000, 10", "8, 600, 1000"})
  @Tag("slow")
  void listsEqualASortOfAllScores(int rank, int numItems, int length) {
    SplittableRandom random = new SplittableRandom(rank);
    float[][] items = new float[numItems][];
    Arrays.setAll(items, i -> draw(random, rank, 1 + i % 7 * (i % 5)));
    TopItems top = new TopItems(IntStream.range(0, numItems).map(i -> 3 * i).toArray(), items);

    for (int u = 0; u < 30; u++) {
      float[] user = draw(random, rank, u % 4);
      int[] seen = random.ints(numItems / 3, 0, numItems).map(i -> 3 * i).toArray();
      TopItems.Ranking list = top.ranking(user, seen, length);
      top.fill(List.of(list));

      int[] expected =
          IntStream.range(0, numItems)
              .filter(i -> Arrays.stream(seen).noneMatch(id -> id == 3 * i))
              .boxed()
              .sorted(Comparator.comparingDouble(i -> 0 - dot(user, items[i])))
              .limit(length)
              .mapToInt(i -> 3 * i)
              .toArray();
      assertThat(list.items()).containsExactly(expected);
      assertThat((double) list.scores()[0])
          .isEqualTo(dot(user, items[expected[0] / 3]), within(0.0));
    }
  }

  @Test
  void aShortItemInTheLastTileCanStillWin() {
    float[][] items = new float[2049][];
    Arrays.setAll(items, i -> i == 7 ? new float[] {1.01f, 0} : new float[] {1, 10});
    TopItems top = new TopItems(IntStream.range(0, items.length).toArray(), items);
    TopItems.Ranking list = top.ranking(new float[] {3, 0}, new int[] {0}, 2);

    top.fill(List.of(list));

    assertThat(list.items()).containsExactly(7, 1);
  }

  private static float[] draw(SplittableRandom random, int rank, int bound) {
    float[] factors = new float[rank];
    for (int f = 0; f < rank; f++) {
      factors[f] = random.nextInt(-bound, bound + 1);
    }
    return factors;
  }

  private static double dot(float[] a, float[] b) {
    return 0.0 + IntStream.range(0, a.length).mapToDouble(f -> a[f] * b[f]).sum();
  }
}
