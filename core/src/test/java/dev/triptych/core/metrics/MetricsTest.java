package dev.triptych.core.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.mlp.MultilayerPerceptron;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.plan.ModelFamily;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetricsTest {
  private static final double[] IDENTITY = {1};

  private static ExampleBlock rows(double[] labels, double... scores) {
    return ExampleBlock.dense(1, labels, scores);
  }

  private static Validation validate(Model model, ExampleBlock rows, double[] weights) {
    ValidationSums sums = new ValidationSums(model.labelKind());
    ModelFamily.of(model).validate(model, rows, weights, sums);
    return sums.result();
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "-5, 0.3", "0, 0.001", "0, 300"})
  void theAucOfMergedSumsIsThatOfAllWeightedPairs(double center, double spread) {
    Random random = new Random(1);
    double[] labels = random.ints(600, 0, 2).mapToDouble(k -> 2 * k - 1).toArray();
    double[] scores =
        Arrays.stream(labels).map(y -> center + spread * (y / 2 + random.nextGaussian())).toArray();
    double[] weights = random.doubles(600, 0.1, 2).toArray();
    ExampleBlock all = rows(labels, scores).withWeights(weights);
    Model model = new LinearModel(new LogisticLoss(), 1, false);
    ValidationSums first = new ValidationSums(LabelKind.BINARY);
    ValidationSums second = new ValidationSums(LabelKind.BINARY);
    ModelFamily.of(model)
        .validate(model, all.pick(IntStream.range(0, 250).toArray()), IDENTITY, first);
    ModelFamily.of(model)
        .validate(model, all.pick(IntStream.range(250, 600).toArray()), IDENTITY, second);
    double ordered = 0;
    double pairs = 0;
    for (int i = 0; i < 600; i++) {
      for (int k = 0; k < 600; k++) {
        double weight = labels[i] > labels[k] ? weights[i] * weights[k] : 0;
        pairs += weight;
        ordered += scores[i] > scores[k] ? weight : 0;
      }
    }

    Validation result = first.merge(second).result();

    assertThat(result.metric()).isCloseTo(ordered / pairs, within(1e-3));
    assertThat(result.loss())
        .isCloseTo(model.lossSum(all, IDENTITY) / Arrays.stream(weights).sum(), within(1e-9));
  }

  @Test
  void theValidationLossLeavesOutTheWeightDecay() {
    FactorizationMachine plain = new FactorizationMachine(new SquaredLoss(), 1, 1, 0.1);
    ExampleBlock rows = rows(new double[] {1, 5}, 1, 1);
    double[] weights = {2, 3, 0};

    assertThat(validate(plain.withWeightDecay(new WeightDecay(1, 1)), rows, weights))
        .isEqualTo(new Validation(2.5, Math.sqrt(5)));
  }

  @Test
  void theConstantMetricsOfCountsAreThoseOfTheMeanRate() {
    ExampleBlock counts = rows(new double[] {0, 1, 2, 5}, 1, 1, 1, 1);
    Map<Metric, Double> constant = new LabelSums(LabelKind.COUNT).add(counts).constantMetrics();

    assertThat(constant.get(Metric.RMSE)).isCloseTo(Math.sqrt(3.5), within(1e-12));
    assertThat(constant.get(Metric.DEVIANCE))
        .isCloseTo((Math.log(0.5) + 5 * Math.log(2.5)) / 2, within(1e-12))
        .isCloseTo(
            validate(
                    new LinearModel(new PoissonLoss(), 1, false),
                    counts,
                    new double[] {Math.log(2)})
                .metric(),
            within(1e-12));
  }

  @Test
  void constantWeightsAttainTheConstantMetrics() {
    Map<Model, double[]> labels =
        Map.of(
            new FactorizationMachine(new LogisticLoss(), 1, 2, 0.1), new double[] {-1, -1, -1, 1},
            new MultilayerPerceptron(1, 2, 4), new double[] {0, 2, 2, 2});
    double entropy = -0.75 * Math.log(0.75) - 0.25 * Math.log(0.25);

    labels.forEach(
        (model, values) -> {
          ExampleBlock rows = rows(values, 1, 2, 3, 4);
          LabelSums sums =
              new LabelSums(model.labelKind())
                  .add(rows.pick(new int[] {0}))
                  .merge(new LabelSums(model.labelKind()).add(rows.pick(new int[] {1, 2, 3})));
          assertThat(sums.constantMetrics()).containsEntry(Metric.ACCURACY, 0.75);
          assertThat(sums.constantMetrics().get(Metric.LOG_LOSS)).isCloseTo(entropy, within(1e-12));
          assertThat(validate(model, rows, ModelFamily.of(model).constantWeights(sums)).loss())
              .isCloseTo(entropy, within(1e-12));
        });
  }

  @Test
  void aScorecardWarnsByItsMostSensitiveMetric() {
    Map<Metric, Double> constant = Scorecard.constantOfClasses(new double[] {99, 1});
    Scorecard rare = Scorecard.of(Map.of("logLoss", 0.04, "accuracy", 0.99), constant);
    Scorecard overconfident = Scorecard.of(Map.of("logLoss", 0.07, "areaUnderROC", 0.6), constant);

    assertThat(rare.text())
        .isEqualTo("accuracy 0.9900 (constant 0.9900), log loss 0.04000 (constant 0.05600)");
    assertThat(rare.warning()).isNull();
    assertThat(overconfident.warning())
        .isEqualTo(
            "the model is no better than a constant prediction: its log loss is 0.07000, versus 0.05600");
  }

  @Test
  void theMinorityIsTheEffectiveNumberOfRowsOutsideOneClass() {
    ExampleBlock rows = rows(new double[] {0, 0, 0, 1, 1, 2}, 1, 2, 3, 4, 5, 6);
    ExampleBlock weighted = rows.withWeights(new double[] {1, 1, 1, 1, 0, 3});

    assertThat(new LabelSums(LabelKind.CLASS).add(rows).minoritySize()).isEqualTo(3);
    assertThat(new LabelSums(LabelKind.CLASS).add(weighted).minoritySize()).isEqualTo(16.0 / 10);
    assertThat(new LabelSums(LabelKind.REAL).add(rows.pick(new int[] {0, 1, 5})).minoritySize())
        .isEqualTo(1);
    assertThat(new LabelSums(LabelKind.REAL).add(rows.pick(new int[] {3, 4, 5})).minoritySize())
        .isEqualTo(3);
  }
}
