package dev.triptych.core.minimizer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StopRuleTest {
  private static int iterations(boolean extrapolates, IntToDoubleFunction objective) {
    StopRule.History history = new StopRule.History(new StopRule(100, 1e-6, extrapolates));
    int k = 0;
    while (history.ending(k, objective.applyAsDouble(k), 1) == null) {
      k++;
    }
    return k;
  }

  @Test
  void aShortFirstStepDoesNotEndARestartedRun() {
    IntToDoubleFunction slowStart = k -> k < 3 ? 1 - 1e-9 * k : 0.5 + Math.pow(0.5, k);
    StopRule.History restarted = new StopRule.History(new StopRule(100, 1e-6, false, true, 0));
    int k = 0;
    while (restarted.ending(k, slowStart.applyAsDouble(k), 1) == null) {
      k++;
    }
    assertThat(iterations(false, slowStart)).isEqualTo(1);
    assertThat(slowStart.applyAsDouble(k)).isLessThan(0.5 + 1e-6);
  }

  @Test
  void geometricConvergenceIsRecognizedAfterFiveIterationsInsteadOfTwenty() {
    IntToDoubleFunction withinToleranceAtSeven = k -> 1 + 0.5 * Math.pow(0.14, k);
    assertThat(iterations(true, withinToleranceAtSeven)).isEqualTo(12);
    assertThat(iterations(false, withinToleranceAtSeven)).isEqualTo(27);
  }

  /** The gradient halves in each iteration. */
  @ParameterizedTest
  @CsvSource({"0.001, 1, 7", "0.1, 1, 7", "1, 0.0001, 14"})
  void aShareOfTheGradientIsRelativeToTheStartAndToTheLoss(double first, double loss, int last) {
    StopRule.History history = new StopRule.History(new StopRule(100, 0, false, false, 0.01));
    int k = 0;
    while (history.ending(k, loss * (1 - 1e-6 * k), first * Math.pow(0.5, k)) == null) {
      k++;
    }
    assertThat(k).isEqualTo(last);
  }

  @Test
  void aTinyFirstStepAfterAWarmStartIsNotConvergence() {
    assertThat(iterations(true, k -> 1 - 3e-7 * k * k)).isEqualTo(100);
  }

  @ParameterizedTest
  @CsvSource({"0.8, 900, 100", "0.97, 900, 221", "0.97, 0, 100", "0.999, 900, 1000"})
  void extraIterationsLastWhileTheObjectiveFalls(double rate, int extra, int last) {
    StopRule.History history = new StopRule.History(new StopRule(100, 0).withExtra(extra));
    int k = 0;
    while (history.ending(k, 1 + Math.pow(rate, k), 1) == null) {
      k++;
    }
    assertThat(k).isEqualTo(last);
  }
}
