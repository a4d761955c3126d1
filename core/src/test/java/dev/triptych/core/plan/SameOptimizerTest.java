package dev.triptych.core.plan;

import static dev.triptych.core.plan.Method.Family.GRADIENT_TRACKING;
import static dev.triptych.core.plan.Method.Family.SERVER;
import static dev.triptych.core.plan.Method.Family.SGD;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.training.Steps;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class SameOptimizerTest {
  private static Scenario machine(Method.Family family) {
    return new Scenario(family, 200_000, 4000, 4, Scenario.Values.ONE_HOT)
        .with(s -> s.model = new FactorizationMachine(new LogisticLoss(), 4000, 4, 0.01))
        .with(s -> s.isRace = true);
  }

  @Test
  void everyModeTakesTheStepsOfTheParameterServer() {
    List<Function<Method.Family, Scenario>> problems =
        List.of(Scenario::census, Scenario::clicks, SameOptimizerTest::machine);
    for (Function<Method.Family, Scenario> problem : problems) {
      Steps served = problem.apply(SERVER).by(FrontEnd.COMPARE).plan().steps().steps();
      for (Method.Family family : List.of(SGD, SERVER, GRADIENT_TRACKING)) {
        Steps steps = problem.apply(family).by(FrontEnd.SAME_OPTIMIZER).plan().steps().steps();

        assertThat(steps.optimizer().name()).isEqualTo(served.optimizer().name());
        assertThat(steps.batchSize()).isEqualTo(served.batchSize());
        assertThat(steps.stepSize()).isEqualTo(served.stepSize());
      }
    }
  }

  @Test
  void synchronousStepsAreNotSparkJobs() {
    assertThat(Scenario.census(SGD).by(FrontEnd.SAME_OPTIMIZER).plan().aggregation().value())
        .isEqualTo("all-reduce");
  }
}
