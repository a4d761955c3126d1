package dev.triptych.core.loss;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LossTest {
  @ParameterizedTest
  @CsvSource({
    // loss, score, label, value, derivative
    "logistic,       1e4,  1, 0,           0",
    "logistic,      -1e4,  1, 1e4,        -1",
    "logistic,       1e4, -1, 1e4,         1",
    "logistic,      -1e4, -1, 0,           0",
    "linear,         1e4,  1, 49990000.5,  9999",
    "linear,        -1e4,  1, 50010000.5, -10001",
    "hinge,          1e4,  1, 0,           0",
    "hinge,         -1e4,  1, 10001,      -1",
    "hinge,          1e4, -1, 10001,       1",
    "squared-hinge,  1e4,  1, 0,           0",
    "squared-hinge, -1e4,  1, 100020001,  -20002",
    "squared-hinge,  1e4, -1, 100020001,   20002",
    "smooth-hinge,   1e4,  1, 0,           0",
    "smooth-hinge,  -1e4,  1, 10000.5,    -1",
    "smooth-hinge,   .25,  1, .28125,     -.75",
    "huber,          1e4,  1, 13497.738750000002, 1.35",
    "huber,         -1e4,  1, 13500.438750000001,-1.35",
    "huber,          2,    1, .5,          1",
    "poisson,       -1e4,  0, 0,           0",
    "poisson,        0,    1, 0,           0",
    "poisson,        0,    3, 1.2958368660043291, -2",
  })
  void scoresOfTenThousandGiveTheExactLimits(
      String name, double score, double label, double value, double derivative) {
    Loss loss = Losses.byName(name).orElseThrow();
    assertThat(loss.value(score, label)).isEqualTo(value);
    assertThat(loss.derivative(score, label) + 0.0).isEqualTo(derivative);
  }

  @ParameterizedTest
  @ValueSource(doubles = {-1e100, -1e8, -1e4, -800, -700, -37, 0, 37, 700, 800, 1e4, 1e8, 1e100})
  void everyLossAndDerivativeIsFiniteAtExtremeScores(double score) {
    for (String name : Losses.names()) {
      Loss loss = Losses.byName(name).orElseThrow();
      for (double label : new double[] {loss.labelKind() == Loss.LabelKind.COUNT ? 0 : -1, 1}) {
        assertThat(loss.value(score, label)).as(name).isFinite().isNotNegative();
        assertThat(loss.derivative(score, label)).as(name).isFinite();
      }
    }
  }

  @Test
  void logisticKeepsItsRelativePrecisionFarOnTheRightSide() {
    Loss loss = new LogisticLoss();
    double tail = Math.exp(-40);
    assertThat(loss.value(40, 1)).isCloseTo(tail, within(1e-12 * tail));
    assertThat(loss.derivative(40, 1)).isCloseTo(-tail, within(1e-12 * tail));
    assertThat(loss.derivative(-40, -1)).isCloseTo(tail, within(1e-12 * tail));
  }

  @Test
  void logisticOfScoreZeroIsLogTwoWithHalfTheSlope() {
    Loss loss = new LogisticLoss();
    assertThat(loss.value(0, 1)).isCloseTo(Math.log(2), within(1e-15));
    assertThat(loss.derivative(0, 1)).isEqualTo(-0.5);
    assertThat(loss.derivative(0, -1)).isEqualTo(0.5);
  }

  @Test
  void hingeHasSubgradientZeroAtItsKink() {
    assertThat(new HingeLoss().derivative(1, 1)).isZero();
    assertThat(new HingeLoss().derivative(-1, -1)).isZero();
  }

  @Test
  void curvatureBoundsOfSmoothLossesAreReachedSomewhere() {
    for (Loss loss : new Loss[] {new LogisticLoss(), new SquaredLoss(), new SquaredHingeLoss()}) {
      double h = 1e-3;
      double curvature = (loss.derivative(h, 1) - loss.derivative(-h, 1)) / (2 * h);
      assertThat(loss.curvatureBound()).as(loss.name()).isCloseTo(curvature, within(1e-6));
    }
  }

  @Test
  void lossesAreFoundByTheirNamesAndUnknownOnesAreNot() {
    assertThat(Losses.names())
        .containsExactly(
            "logistic", "linear", "hinge", "squared-hinge", "smooth-hinge", "huber", "poisson");
    for (String name : Losses.names()) {
      assertThat(Losses.byName(name).orElseThrow().name()).isEqualTo(name);
    }
    assertThat(Losses.byName("Logistic")).isEmpty();
  }

  @Test
  void logisticAgreesWithTheJdkInAllButTheLastBits() {
    Loss loss = new LogisticLoss();
    for (double margin = 1e-9; margin < 700; margin *= 1.01) {
      double exact = StrictMath.log1p(Math.exp(-margin));
      assertThat(loss.value(margin, 1)).isCloseTo(exact, within(3 * Math.ulp(exact)));
    }
    assertThat(loss.value(0, 1)).isEqualTo(Math.log(2));
  }

  @ParameterizedTest
  @ValueSource(doubles = {0, 1e-320, 1e-17, 0.3, 2, 40, 700, 1e4, Double.MAX_VALUE, Double.NaN})
  void logisticLossesOfSeveralRowsHaveFullPrecision(double score) {
    double[] scores = {score, score, -score, -score};
    double[] labels = {1, -1, 1, -1};
    double[] values = new double[4];
    double[] slopes = new double[4];
    new LogisticLoss().evaluate(scores, labels, 4, values, slopes);
    for (int k = 0; k < 4; k++) {
      double margin = labels[k] * scores[k];
      assertPrecise(values[k], margin < -40 ? -margin : Math.log1p(Math.exp(-margin)));
      assertPrecise(slopes[k], -labels[k] / (1 + Math.exp(margin)));
    }
  }

  @ParameterizedTest
  @ValueSource(doubles = {-1e4, -3, 0, 1e-9, 5, 8, 30, 600, Double.NEGATIVE_INFINITY, Double.NaN})
  void theLogisticSumOfManyExamplesKeepsItsRelativePrecision(double margin) {
    int length = 2500; // At margin 0, their product would overflow.
    double[] labels = new double[length];
    double[] scores = new double[length];
    Arrays.setAll(labels, k -> k % 2 == 0 ? 1 : -1);
    Arrays.setAll(scores, k -> labels[k] * margin * (1 + k / 1e4));
    double[] values = new double[length];
    double[] expectedSlopes = new double[length];
    double[] slopes = new double[length];
    new LogisticLoss().evaluate(scores, labels, length, values, expectedSlopes);
    double expected = Arrays.stream(values).sum();

    double sum = new LogisticLoss().evaluateSum(scores, labels, length, values, slopes);

    if (Double.isFinite(expected)) {
      assertThat(sum).isCloseTo(expected, within(1e-13 * expected));
    } else {
      assertThat(Double.valueOf(sum)).isEqualTo(Double.valueOf(expected));
    }
    assertThat(slopes).isEqualTo(expectedSlopes);
  }

  private static void assertPrecise(double actual, double expected) {
    if (Double.isNaN(expected)) {
      assertThat(actual).isNaN();
    } else {
      assertThat(actual).isCloseTo(expected, within(1e-306 + 1e-15 * Math.abs(expected)));
    }
  }
}
