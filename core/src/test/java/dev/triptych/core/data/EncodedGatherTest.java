package dev.triptych.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class EncodedGatherTest {
  private static final int FEATURES = 50;

  /** Has only ones if there is a single distinct value. */
  private static ExampleBlock block(SplittableRandom random, int numDistinct) {
    int first = numDistinct == 1 ? 1 : random.nextInt(1, 200);
    BlockBuilder rows = new BlockBuilder(FEATURES);
    for (int r = 0; r < 100; r++) {
      int[] columns = random.ints(random.nextInt(20), 0, FEATURES).distinct().sorted().toArray();
      rows.addSparse(
          r,
          columns,
          random.ints(columns.length, first, first + numDistinct).asDoubleStream().toArray(),
          columns.length);
    }
    return rows.drain();
  }

  @Test
  void rowsSurviveEveryMixOfEncodings() {
    SplittableRandom random = new SplittableRandom(1);
    int[] numDistinct = {1, 10, 10, 200, 1000};
    for (int trial = 0; trial < 200; trial++) {
      List<ExampleBlock> sources =
          random
              .ints(1 + trial % 3, 0, numDistinct.length)
              .mapToObj(k -> block(random, numDistinct[k]))
              .toList();
      int[] sourceOf = random.ints(60, 0, sources.size()).toArray();
      int[] rowOf = random.ints(60, 0, 100).toArray();
      ExampleBlock gathered = ExampleBlock.gatherEncoded(FEATURES, sources, sourceOf, rowOf, false);
      for (int i = 0; i < rowOf.length; i++) {
        assertThat(gathered.rowHash(i)).isEqualTo(sources.get(sourceOf[i]).rowHash(rowOf[i]));
      }
    }
  }

  @Test
  void smallDictionariesAreMerged() {
    SplittableRandom random = new SplittableRandom(1);
    assertThat(
            ExampleBlock.concatEncoded(List.of(block(random, 10), block(random, 10)))
                .rows()
                .values
                .areCoded())
        .isTrue();
  }
}
