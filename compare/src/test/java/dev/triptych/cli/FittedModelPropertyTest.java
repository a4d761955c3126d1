package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.family.mlp.MultilayerPerceptron;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

class FittedModelPropertyTest {
  private static List<Model> models(int numFeatures) {
    return List.of(
        new LinearModel(new LogisticLoss(), numFeatures, false),
        new LinearModel(new SquaredLoss(), numFeatures, true),
        new Softmax(3, numFeatures, false),
        new Softmax(3, numFeatures, true),
        new FactorizationMachine(new SquaredLoss(), numFeatures, 3, 0.1),
        new MultilayerPerceptron(numFeatures, 5, 2, 3));
  }

  private static ExampleBlock rows(SplittableRandom random) {
    return ExampleBlock.dense(
        4, new double[] {1, 1, 1, 1, 1, 1}, random.doubles(24, -3, 20).toArray());
  }

  @Property(tries = 30, seed = "1")
  void anUnscaledModelHasTheSameLossOnRawRows(@ForAll long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    ExampleBlock raw = rows(random);
    FeatureStatistics statistics = new FeatureStatistics(4);
    statistics.add(raw);
    for (FeatureScaling scaling :
        List.of(
            FeatureScaling.minMax(statistics),
            FeatureScaling.standard(statistics),
            FeatureScaling.factor(4, 0.1))) {
      for (Model model : models(4)) {
        double[] weights = random.doubles(model.numParameters(), -1, 1).toArray();
        FittedModel unscaled = new FittedModel(model, weights).unscaled(scaling);
        assertThat(unscaled.model().lossSum(raw, unscaled.weights()))
            .as("%s", model)
            .isCloseTo(model.lossSum(scaling.apply(raw), weights), within(1e-7));
      }
    }
  }

  @Property(tries = 10, seed = "2")
  void truncationKeepsTheLossWhereTheOtherFeaturesAreZero(@ForAll long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    double[] x = random.doubles(2).toArray();
    for (Model model : models(4)) {
      double[] weights = random.doubles(model.numParameters(), -1, 1).toArray();
      FittedModel narrow = new FittedModel(model, weights).truncated(2);
      assertThat(
              narrow.model().lossSum(ExampleBlock.dense(2, new double[] {1}, x), narrow.weights()))
          .isCloseTo(
              model.lossSum(ExampleBlock.dense(4, new double[] {1}, Arrays.copyOf(x, 4)), weights),
              within(1e-12));
    }
  }
}
