package dev.triptych.core.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConjugateGradientsTest {
  private final Random random = new Random(11);
  private final MatrixRows rated = new MatrixRows();
  private double[] items;
  private NormalEquations gram;

  /** The columns differ in scale and share a component, as trained factors do. */
  private ConjugateGradients solver(int numItems, int rank, int numRated, double maxConfidence) {
    items = new double[numItems * rank];
    Arrays.setAll(items, k -> 0.1 + random.nextGaussian() / (1 + k % rank));
    gram = new NormalEquations(rank);
    gram.addAll(items, numItems);
    rated.resize(numRated);
    for (int e = 0; e < numRated; e++) {
      double confidence = Math.pow(maxConfidence, random.nextDouble());
      rated.offsets[e] = rank * random.nextInt(numItems);
      rated.first[e] = Math.sqrt(confidence);
      rated.second[e] = 1 + confidence;
    }
    return Objects.requireNonNull(ConjugateGradients.of(items, gram)).fork();
  }

  @ParameterizedTest
  @CsvSource({
    "2000, 128, 30, 40",
    "2000, 40, 700, 40",
    "2000, 49, 1, 40",
    "20, 70, 10, 40",
    "100, 33, 0, 40",
    "20000, 128, 12, 1e5"
  })
  @Tag("slow")
  void theyFindTheExactSolution(int numItems, int rank, int numRated, double maxConfidence) {
    double[] found = new double[rank];
    double decrease = solver(numItems, rank, numRated, maxConfidence).solve(rated, 0.5, found);

    NormalEquations exact = new NormalEquations(rank);
    exact.reset(gram);
    exact.add(items, rated, rank);
    exact.addToDiagonal(0, rank, 0.5);
    double[] expected = new double[rank];
    exact.solve(expected);
    assertThat(decrease).isCloseTo(exact.decrease(), within(1e-3 * exact.decrease()));
    for (int at = 0; at < items.length; at += rank) {
      assertThat(Kernels.dot(found, 0, items, at, rank))
          .isCloseTo(Kernels.dot(expected, 0, items, at, rank), within(0.03));
    }
  }

  @Test
  void theyGiveUpOnExtremeConfidencesAndFactors() {
    assertThat(solver(2000, 34, 30, 1e9).solve(rated, 0.5, new double[34])).isNaN();
    items[0] = 1e30;
    gram.addAll(items, 1);
    assertThat(ConjugateGradients.of(items, gram)).isNull();
  }

  @Test
  void anOverflowDoesNotAffectTheNextRow() {
    ConjugateGradients solver = solver(2000, 34, 30, 40);
    double expected = solver.solve(rated, 0.5, new double[34]);
    double root = rated.first[0];

    rated.first[0] = 1e25;
    assertThat(solver.solve(rated, 0.5, new double[34])).isNaN();
    rated.first[0] = root;

    assertThat(solver.solve(rated, 0.5, new double[34])).isFinite().isEqualTo(expected);
  }
}
