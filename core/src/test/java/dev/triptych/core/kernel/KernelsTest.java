package dev.triptych.core.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The sizes cover scalar remainders, whole vectors, and both. */
class KernelsTest {
  private final Random random = new Random(5);

  private double[] numbers(int length) {
    return random.doubles(length, -1, 1).toArray();
  }

  @Test
  void rowsOfAnyLengthAreAdded() {
    for (int length = 0; length < 20; length++) {
      double[] x = numbers(24);
      double[] sums = numbers(24);
      double[] expected = sums.clone();
      for (int i = 0; i < length; i++) {
        expected[3 + i] += x[1 + i];
      }
      Kernels.add(x, 1, sums, 3, length);
      assertThat(sums).isEqualTo(expected);
    }
  }

  @Test
  void roundedActivationsHaveFiveDigits() {
    double[] inputs = IntStream.range(-390, 390).mapToDouble(i -> i / 10.0).toArray();
    FloatMatrix sigmoids = new FloatMatrix(inputs, 39, 20);
    FloatMatrix scores = new FloatMatrix(new double[] {1e4, -1e4, 1e4 + 1, 0, 0, 0}, 2, 3);
    double[] actual = new double[inputs.length];
    double[] derivatives = new double[6];

    Activations.sigmoid(sigmoids);
    sigmoids.addTo(actual, 0);
    Activations.toSoftmaxDerivatives(scores, new int[] {1, 2}, new float[] {1, 3});
    scores.addTo(derivatives, 0);

    for (int k = 0; k < inputs.length; k++) {
      assertThat(actual[k]).isCloseTo(1 / (1 + Math.exp(-inputs[k])), withinPercentage(0.002));
    }
    double share = 1 / (1 + Math.E);
    assertThat(derivatives)
        .containsExactly(new double[] {share, -1, 1 - share, 1, 1, -2}, within(1e-6));
  }

  @Test
  void theSigmoidHasTwelveDigitsAndKeepsNaN() {
    double[] values = IntStream.rangeClosed(-400, 400).mapToDouble(i -> i / 10.0).toArray();
    Kernels.sigmoid(values, values.length);
    for (int i = 0; i < values.length; i++) {
      assertThat(values[i]).isCloseTo(1 / (1 + Math.exp(40 - i / 10.0)), withinPercentage(1e-10));
    }
    double[] extremes = {-1e300, Double.POSITIVE_INFINITY, Double.NaN};
    Kernels.sigmoid(extremes, 3);
    assertThat(extremes[0]).isBetween(0.0, 1e-17);
    assertThat(extremes[1]).isEqualTo(1);
    assertThat(extremes[2]).isNaN();
  }

  @Test
  void theExponentialHasFullPrecisionAndKeepsNaN() {
    double[] values = IntStream.rangeClosed(0, 7000).mapToDouble(i -> -i / 10.0).toArray();
    Kernels.exp(values, values.length, new double[values.length]);
    for (int i = 0; i < values.length; i++) {
      assertThat(values[i]).isCloseTo(Math.exp(-i / 10.0), withinPercentage(5e-14));
    }
    double[] extremes = {0, Double.NEGATIVE_INFINITY, Double.NaN};
    Kernels.exp(extremes, 3, new double[3]);
    assertThat(extremes[0]).isEqualTo(1);
    assertThat(extremes[1]).isBetween(0.0, 1e-306);
    assertThat(extremes[2]).isNaN();
  }

  @ParameterizedTest
  @ValueSource(doubles = {Double.NaN, Double.NEGATIVE_INFINITY, 1.5})
  void aValueOutOfBoundsIsFoundAnywhere(double value) {
    assertThat(Kernels.isBounded(numbers(19), 1)).isTrue();
    for (int at = 0; at < 19; at++) {
      double[] values = numbers(19);
      values[at] = value;
      assertThat(Kernels.isBounded(values, 1)).as("at %d", at).isFalse();
    }
  }

  @Test
  void adaGradGivesTheSameBitsForRangesKeysAndSingleWeights() {
    int[] keys = IntStream.range(0, 100).filter(j -> j % 23 > 3).toArray();
    double[] values = numbers(keys.length);
    double[] dense = new double[100];
    double[] expected = new double[100];
    for (int k = 0; k < keys.length; k++) {
      dense[keys[k]] = values[k];
      expected[keys[k]] = -0.3 * values[k] / (Math.sqrt(values[k] * values[k]) + 0.01);
    }
    AdaGradKernel byRange =
        new AdaGradKernel(new double[100], new double[100], new double[100], 0.3, 0.01, 1, 2);
    AdaGradKernel byKeys =
        new AdaGradKernel(new double[100], new double[100], new double[100], 0.3, 0.01, 1, 2);

    byRange.apply(dense, 0, 100, 0);
    byKeys.apply(keys, values, 0, keys.length, 0);

    assertThat(byRange.weights()).isEqualTo(expected).isEqualTo(byKeys.weights());
    assertThat(byRange.sums()).isEqualTo(byKeys.sums());
    assertThat(byRange.steps()).isEqualTo(byKeys.steps());
    assertThat(byRange.steps()[9]).isEqualTo(2 * expected[9]);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 8, 9, 16, 17, 30})
  void normalEquationsRecoverTheCoefficientsOfExactData(int size) {
    double[] truth = numbers(size);
    double[] source = numbers(150 * (size - 1));
    MatrixRows rows = new MatrixRows();
    rows.resize(150);
    for (int e = 0; e < 150; e++) {
      rows.offsets[e] = e * (size - 1);
      rows.first[e] = 1 + e % 3;
      double label = truth[size - 1] + Kernels.dot(truth, 0, source, rows.offsets[e], size - 1);
      rows.second[e] = rows.first[e] * rows.first[e] * label;
    }
    NormalEquations equations = new NormalEquations(size);
    equations.add(source, rows, size - 1);
    double[] solution = new double[size];

    equations.solve(solution);

    assertThat(solution).containsExactly(truth, within(1e-10));
  }

  @Test
  void anUndeterminedUnknownBecomesZero() {
    MatrixRows rows = new MatrixRows();
    rows.resize(1);
    rows.first[0] = 1;
    rows.second[0] = 6;
    NormalEquations equations = new NormalEquations(2);
    equations.add(new double[] {0.3, 0.7}, rows, 2);
    double[] solution = new double[2];

    equations.solve(solution);

    assertThat(solution).containsExactly(new double[] {20, 0}, within(1e-12));
  }

  @Test
  void onlyAWeightWithAGradientForgetsItsSum() {
    double[] sums = new double[19];
    Arrays.fill(sums, 8);
    double[] gradient = IntStream.range(0, 19).mapToDouble(j -> j % 3 == 0 ? 0 : 1).toArray();

    new AdaGradKernel(new double[19], sums, new double[19], 1, 0, 0.5, 0).apply(gradient, 0, 19, 0);

    assertThat(sums).isEqualTo(Arrays.stream(gradient).map(g -> g == 0 ? 8 : 5).toArray());
  }

  @Test
  void aRoundedProductOfAnyShapeHasFiveDigits() {
    FloatMatrix left = new FloatMatrix();
    FloatMatrix right = new FloatMatrix();
    FloatMatrix product = new FloatMatrix();
    for (int trial = 0; trial < 200; trial++) {
      int m = 1 + random.nextInt(11);
      int n = 1 + random.nextInt(70);
      int length = 1 + random.nextInt(20);
      double[] a = numbers(1 + m * length);
      double[] b = numbers(2 + length * n);
      boolean isTransposed = random.nextBoolean();
      double[] actual = numbers(m * n + 5);
      double[] expected = actual.clone();
      for (int i = 0; i < m; i++) {
        for (int k = 0; k < length; k++) {
          for (int j = 0; j < n; j++) {
            expected[3 + i * n + j] +=
                isTransposed
                    ? a[1 + k * m + i] * b[2 + j * length + k]
                    : a[1 + i * length + k] * b[2 + k * n + j];
          }
        }
      }

      product.clear(m, n);
      if (isTransposed) {
        left.set(b, 2, n, length);
        right.setTransposed(left);
        left.set(a, 1, length, m);
        product.addTransposedProduct(left, right);
      } else {
        left.set(a, 1, m, length);
        right.set(b, 2, length, n);
        product.addProduct(left, right);
      }
      product.addTo(actual, 3);

      assertThat(actual).containsExactly(expected, within(1e-5));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 16, 17, 128, 150})
  void aCombinationOfRoundedRowsHasSixDigits(int width) {
    double[] matrix = numbers(5 * width);
    int[] rows = {0, 4, 1, 3};
    double[] x = numbers(4);
    double[] actual = numbers(width + 3);
    double[] expected = actual.clone();
    for (int k = 1; k < 4; k++) {
      Kernels.axpy(x[k], matrix, rows[k] * width, expected, 2, width);
    }

    new FloatMatrix(matrix, 5, width).addCombination(rows, x, 1, 4, actual, 2);

    assertThat(actual).containsExactly(expected, within(1e-6));
  }
}
