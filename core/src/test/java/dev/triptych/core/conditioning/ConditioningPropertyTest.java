package dev.triptych.core.conditioning;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.SparseBatcher;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.family.mlp.MultilayerPerceptron;
import dev.triptych.core.loss.HuberLoss;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.model.Standardizable;
import dev.triptych.core.model.WeightDecay;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class ConditioningPropertyTest {
  private static final int ROWS = 60;
  private static final int FEATURES = 23;

  /** Returns a year, an amount with gaps, a rare large value and one of 20 categories per row. */
  private static ExampleBlock table(Random random, boolean hasClasses) {
    BlockBuilder rows = new BlockBuilder(FEATURES);
    for (int r = 0; r < ROWS; r++) {
      rows.addSparse(
          hasClasses ? r % 3 : 1e6 * (9 + random.nextGaussian()),
          new int[] {0, r % 5 == 0 ? 2 : 1, 3 + r % 20},
          new double[] {2015 + 5 * random.nextGaussian(), 1e4 * random.nextDouble(), 1},
          3);
      rows.weigh(0.5 + random.nextDouble());
    }
    return rows.build();
  }

  private static DataProfile profile(ExampleBlock rows) {
    DataProfile profile = new DataProfile(rows.numFeatures());
    profile.add(rows);
    return profile;
  }

  private static double value(Objective objective, ExampleBlock rows, double[] weights) {
    return objective.value(objective.model().lossSum(rows, weights), rows.numRows(), weights);
  }

  @Property(tries = 20, seed = "1")
  void theObjectiveOnlyChangesItsUnit(
      @ForAll long seed, @ForAll boolean isDense, @ForAll boolean isPenalized) {
    Random random = new Random(seed);
    for (Model model :
        List.<Model>of(
            new LinearModel(new SquaredLoss(), FEATURES, true),
            new LinearModel(new SquaredLoss(), FEATURES, false),
            new LinearModel(new HuberLoss(), FEATURES, true),
            new Softmax(3, FEATURES, true),
            new MultilayerPerceptron(FEATURES, 4, 3),
            new FactorizationMachine(new SquaredLoss(), FEATURES, 2, 0.1),
            new FactorizationMachine(
                new SquaredLoss(), FEATURES, 2, false, false, 9e6, 0.1, WeightDecay.NONE),
            new FactorizationMachine(
                new SquaredLoss(), FEATURES, 2, true, false, 9e6, 0.1, new WeightDecay(1e6, 3)))) {
      ExampleBlock sparse = table(random, model.labelKind() == LabelKind.CLASS);
      ExampleBlock rows = isDense ? sparse.toDense() : sparse;
      Objective objective =
          new Objective(model, Regularizer.elasticNet(isPenalized ? 0.3 : 0, 0.5));
      Standardization change = Standardization.of(objective, profile(rows), true);
      Objective changed = change.apply(objective);
      double[] weights = random.doubles(model.numParameters(), -1, 1).toArray();
      double[] original = change.original(weights);
      double square = change.labelUnit() * change.labelUnit();

      assertThat(square * value(changed, change.apply(rows), weights))
          .as("%s", model)
          .isCloseTo(value(objective, rows, original), withinPercentage(1e-6));
      assertThat(square * changed.penalty(weights))
          .isCloseTo(objective.penalty(original), withinPercentage(1e-9));
      if (((Standardizable) model).isAffine()) {
        assertThat(
                change
                    .apply(objective.startingFrom(original))
                    .initialWeights(0)
                    .toArray(weights.length))
            .containsExactly(weights, within(1e-7));
      }
    }
  }

  @Property(tries = 5, seed = "2")
  void centeringFillsOnlyTheGapsOfMostlyDenseColumns(@ForAll long seed) {
    ExampleBlock rows = table(new Random(seed), true);
    Objective objective = new Objective(new Softmax(3, FEATURES, true), 0);
    ExampleBlock changed = Standardization.of(objective, profile(rows), true).apply(rows);

    assertThat(changed.numStored()).isEqualTo(rows.numStored() + ROWS / 5);
    assertThat(Standardization.of(objective, profile(changed), true))
        .as("a second change")
        .isNull();
  }

  @Property(tries = 5, seed = "3")
  void sparseGradientsOfScaledFeaturesEqualDenseOnes(@ForAll long seed) {
    Random random = new Random(seed);
    ExampleBlock rows = table(random, true);
    Objective objective =
        new Objective(new Softmax(3, FEATURES, true), new Regularizer(0.3, 0.2))
            .ofScaledFeatures(random.doubles(FEATURES, 0.1, 9).toArray());
    double[] weights = random.doubles(objective.model().numParameters(), -1, 1).toArray();
    int[] all = IntStream.range(0, ROWS).toArray();
    double[] dense = new double[weights.length];
    double[] sparse = new double[weights.length];
    objective.batchGradient(rows, all, 0, ROWS, weights, dense);
    objective.sparseGradient(
        new SparseBatcher(rows).batch(all, 0, ROWS),
        CompactBlock.of(rows).frequency(),
        weights,
        sparse);

    assertThat(sparse).containsExactly(dense, within(1e-9));
  }

  @Property(tries = 20, seed = "4")
  void splittingBoundsTheWeightsAndKeepsTheObjective(@ForAll long seed) {
    Random random = new Random(seed);
    double[] rowWeights = new double[ROWS];
    Arrays.setAll(rowWeights, r -> r % 7 == 0 ? 0 : Math.exp(4 * random.nextGaussian()));
    ExampleBlock rows = table(random, true).withWeights(rowWeights);
    ExampleBlock split = RowSplitting.split(rows);
    Objective objective = new Objective(new Softmax(3, FEATURES, true), 0);
    double[] weights = random.doubles(objective.model().numParameters(), -1, 1).toArray();

    assertThat(value(objective, split, weights))
        .isCloseTo(value(objective, rows, weights), withinPercentage(1e-9));
    assertThat(IntStream.range(0, split.numRows()).mapToDouble(split::weight).max().orElseThrow())
        .isLessThanOrEqualTo(2 * Arrays.stream(rowWeights).sum() / ROWS);
  }

  /** Returns one of four categories in each row, and an amount in this unit in every tenth. */
  private static ExampleBlock withRareColumn(int numFeatures, double unit) {
    BlockBuilder rows = new BlockBuilder(numFeatures);
    for (int r = 0; r < ROWS; r++) {
      double amount = r % 20 == 0 ? unit : -unit;
      rows.addSparse(r % 2, new int[] {r % 4, 4}, new double[] {1, amount}, r % 10 == 0 ? 2 : 1);
    }
    return rows.build();
  }

  private static double trainedValue(Model model, double unit, boolean checksRareColumns) {
    ExampleBlock rows = withRareColumn(model.numFeatures(), unit);
    FeatureTransform.Recipe recipe =
        new FeatureTransform.Recipe(false, true, false, checksRareColumns);
    Objective objective = new Objective(model, 0);
    FeatureTransform transform = FeatureTransform.of(recipe, objective, null, profile(rows));
    assertThat(FeatureTransform.of(transform.recipe(), objective, null, profile(rows)).describe())
        .as("after resuming")
        .isEqualTo(transform.describe());
    return transform.rows().apply(rows).valueAt(0, 1);
  }

  @Example
  void aRareColumnIsTrainedAtTheSameSizeInAnyUnit() {
    Model machine = new FactorizationMachine(new LogisticLoss(), 5, 2, 0.1);
    for (double unit : new double[] {1e-9, 0.01, 1, 1e9}) {
      assertThat(trainedValue(machine, unit, true)).isCloseTo(1, within(1e-5));
    }
    assertThat(trainedValue(machine.withNumFeatures(1 << 15), 1e-9, true))
        .isCloseTo(1, within(1e-5));
    assertThat(trainedValue(new MultilayerPerceptron(5, 4, 2), 1e-9, true))
        .isCloseTo(1, within(1e-5));
  }

  @Example
  void rarePixelsAndTheVariablesOfACheckpointStayAsTheyAre() {
    Model machine = new FactorizationMachine(new LogisticLoss(), 5, 2, 0.1);

    assertThat(trainedValue(new MultilayerPerceptron(5, 4, 2), 1.0 / 255, true))
        .isEqualTo(1.0 / 255);
    assertThat(trainedValue(machine, 1e-9, false)).isEqualTo(1e-9);
  }
}
