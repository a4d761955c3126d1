package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.optimizer.StepSize;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AutoStepSizeTest {
  @Test
  void gradientLikeRulesGetTheInverseCurvature() {
    assertThat(AutoStepSize.of("sgd", 4, 16, 8)).isEqualTo(0.25);
    assertThat(AutoStepSize.of("momentum", 4, 16, 8)).isCloseTo(0.025, within(1e-15));
  }

  @Test
  void signLikeRulesMoveAScoreByTheSameOnDataOfAnyScale() {
    // A sign step of α on every stored coordinate moves a score by α‖x‖₁; x is constant here.
    for (String optimizer : new String[] {"adagrad", "adam"}) {
      double stored = 7;
      double unit = AutoStepSize.of(optimizer, 1, stored, stored) * stored;
      double scaled = AutoStepSize.of(optimizer, 1, 100 * stored, stored) * 10 * stored;
      assertThat(scaled).isCloseTo(unit, within(1e-12));
    }
  }

  @Test
  void everyOptimizerHasAPositiveFiniteStepAndASchedule() {
    for (String optimizer : Optimizers.names()) {
      double initial = AutoStepSize.of(optimizer, 0.25, 1, 14);
      assertThat(new StepSize(AutoStepSize.schedule(optimizer), initial).at(0)).isPositive();
    }
    assertThat(AutoStepSize.schedule("adagrad")).isEqualTo(StepSize.Schedule.CONSTANT);
    assertThat(AutoStepSize.schedule("sgd")).isEqualTo(StepSize.Schedule.INVERSE_SQRT);
  }

  @ParameterizedTest
  @CsvSource({"2000, 4, 0.5", "2000, 100, 0.1", "2000000, 4, 0.5"})
  void adaGradTakesShorterStepsOnMoreFactorsAtAnySize(long numRows, int rank, double expected) {
    Scenario ratings = new Scenario(Method.Family.SGD, numRows, 900, 2, Scenario.Values.ONE_HOT);
    ratings.model = FactorizationMachine.ofRatings(600, 300, rank, true, 0, 0.01);
    ratings.steps = new Request.StepSettings(new AdaGrad(), null, null, null);
    ratings.isAlgorithmSet = true;

    assertThat(ratings.plan().steps().stepSize().value()).isCloseTo(expected, within(1e-9));
  }
}
