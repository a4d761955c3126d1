package dev.triptych.core.data;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CenteredRowsTest {
  private static final double[] FACTORS = {2, 3, 5, 7};

  // The rows (1, 4, 0, 0), (0, 6, 0, 1) and (0, 2, 8, 0).
  private static final ExampleBlock SPARSE =
      ExampleBlock.sparse(
          4,
          new double[3],
          new int[] {0, 2, 4, 6},
          new int[] {0, 1, 1, 3, 1, 2},
          new double[] {1, 4, 6, 1, 2, 8});

  private static double[] values(ExampleBlock block) {
    return block.toDense().rows().values.array();
  }

  @Test
  void columnsThatEveryRowStoresAddNoEntries() {
    ExampleBlock result =
        new FeatureScaling(FACTORS, new int[] {1}, new double[] {4}).apply(SPARSE.compressed());

    assertThat(values(result)).containsExactly(2, 0, 0, 0, 0, 6, 0, 7, 0, -6, 40, 0);
    assertThat(result.numStored()).isEqualTo(6);
  }

  @Test
  void aMissingValueIsCenteredAsZeroInEitherLayoutAndTheSourceStaysTheSame() {
    for (ExampleBlock block : new ExampleBlock[] {SPARSE, SPARSE.toDense()}) {
      assertThat(
              values(
                  new FeatureScaling(FACTORS, new int[] {0, 3}, new double[] {1, 2}).apply(block)))
          .containsExactly(0, 12, 0, -14, -2, 18, 0, -7, -2, 6, 40, -14);
      assertThat(values(block)).containsExactly(1, 4, 0, 0, 0, 6, 0, 1, 0, 2, 8, 0);
    }
  }
}
