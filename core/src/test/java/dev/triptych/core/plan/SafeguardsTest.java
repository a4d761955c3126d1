package dev.triptych.core.plan;

import static dev.triptych.core.plan.Method.Family.LBFGS;
import static dev.triptych.core.plan.Method.Family.SERVER;
import static dev.triptych.core.plan.Method.Family.SGD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.optimizer.SmoothedAdaGrad;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SafeguardsTest {
  private static Scenario machine(Method.Family family, long numRows, int numFeatures) {
    return new Scenario(family, numRows, numFeatures, 4, Scenario.Values.ONE_HOT)
        .with(s -> s.model = new FactorizationMachine(new LogisticLoss(), numFeatures, 4, 0.01));
  }

  @ParameterizedTest
  @CsvSource({
    "19, 400, 0",
    "96, 400, 19",
    "300, 8, 60",
    "200, 400, 40",
    "800, 400, 100",
    "800, 8, 100",
    "20000, 8, 2000",
    "500000, 400, 12000",
    "800000000, 400, 1048576"
  })
  void theDefaultHoldsOutAFewRowsWhereThereAreEnough(long numRows, int numFeatures, long heldOut) {
    Plan plan = machine(LBFGS, numRows, numFeatures).plan();

    assertThat(plan.safeguards().heldOut().value()).isEqualTo(heldOut);
    assertThat(plan.request().method().family()).isEqualTo(heldOut > 0 ? SGD : LBFGS);
    assertThat(heldOut == 0 || plan.validation().isOnDriver()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "1500, 15, 300",
    "5000, 90, 555",
    "5000, 100, 500",
    "500000, 1000, 25000",
    "500000, 200, 50000",
    "500000, 60, 83333"
  })
  void aRareClassGetsMoreHeldOutRows(long numRows, double numRare, long heldOut) {
    Scenario rare =
        machine(LBFGS, numRows, 400).with(s -> s.minorityShare = numRare / (double) numRows);

    assertThat(rare.plan().safeguards().heldOut().value()).isEqualTo(heldOut);
    assertThat(rare.with(s -> s.validationFraction = 0.02).plan().safeguards().heldOut().value())
        .isEqualTo(numRows / 50);
  }

  @Test
  void theLinearModelCompetesWhereItsSampleCanFitIt() {
    assertThat(machine(LBFGS, 5000, 400).plan().finish().triesLinear()).isTrue();
    assertThat(machine(LBFGS, 5_000_000, 400).plan().finish().triesLinear()).isTrue();
    assertThat(machine(LBFGS, 5_000_000, 100_000).plan().finish().triesLinear()).isFalse();
  }

  @Test
  void eachSettingTurnsOffOnlyItsOwnSafeguard() {
    Plan withEpochs = machine(LBFGS, 20_000, 400).with(s -> s.epochs = 3.0).plan();
    Plan withLbfgs = machine(LBFGS, 20_000, 400).with(s -> s.isAlgorithmSet = true).plan();
    Plan withoutRows = machine(SERVER, 20_000, 400).with(s -> s.validationFraction = 0.0).plan();

    assertThat(withEpochs.validation()).isNull();
    assertThat(withEpochs.main().epochs().value()).isEqualTo(3);
    assertThat(withLbfgs.lbfgs()).isNotNull();
    assertThat(withLbfgs.validation()).isNotNull();
    assertThat(withoutRows.validation()).isNull();
    for (Plan plan : List.of(withEpochs, withoutRows)) {
      assertThat(plan.steps().optimizer().value()).isInstanceOf(SmoothedAdaGrad.class);
      assertThat(((FactorizationMachine) plan.transform().objective().model()).weightDecay())
          .isEqualTo(new WeightDecay(0.01, 0));
    }
  }

  @Test
  void aTargetAndAComparisonKeepTheGivenObjective() {
    for (Scenario scenario :
        List.of(
            machine(LBFGS, 20_000, 400).by(FrontEnd.TRAIN).with(s -> s.target = 0.5),
            machine(LBFGS, 20_000, 400).by(FrontEnd.COMPARE))) {
      Plan plan = scenario.plan();

      assertThat(plan.validation()).isNull();
      assertThat(plan.lbfgs()).isNotNull();
      assertThat(plan.transform().original().model()).isEqualTo(scenario.model);
      assertThat(plan.transform().original().regularizer()).isEqualTo(scenario.penalty);
    }
  }

  @Test
  void impossibleValidationIsRefusedWithTheWayOut() {
    assertThatThrownBy(Scenario.table(LBFGS).with(s -> s.validationFraction = 1e-5)::plan)
        .hasMessage(
            "--validation 1.0E-5: expected rows on both sides of the split, but 0 of 5000 would be held out");
    assertThatThrownBy(
            Scenario.clicks(LBFGS)
                    .with(
                        s -> {
                          s.validationFraction = 0.2;
                          s.aggregation = "all-reduce";
                        })
                ::plan)
        .isInstanceOf(InvalidInputException.class)
        .hasMessageEndingWith("use fewer rows, or --parallelism data with --aggregation tree");
  }

  @ParameterizedTest
  @CsvSource({"1000, 1, true", "5000000, 1, false", "5000000, 2000, true"})
  void aWideModelComesToTheDriverOnlyToBeStandardized(
      int numFeatures, double value, boolean expected) {
    Scenario scenario =
        new Scenario(Method.Family.SERVER, 1000, numFeatures, 4, Scenario.Values.ONE_HOT);
    Request request = scenario.request();
    Request streaming =
        new Request(
            request.method(),
            request.rows(),
            request.steps(),
            request.stepRules(),
            request.limits(),
            null,
            null,
            null,
            request.validationRequest(),
            Request.Output.MODEL.streaming(true));
    ExampleBlock rows =
        ExampleBlock.dense(1, new double[] {1, -1}, new double[] {value, value + 1});

    assertThat(
            Preparation.needsDriver(
                streaming, new LinearModel(new LogisticLoss(), numFeatures, true), () -> rows))
        .isEqualTo(expected);
  }
}
