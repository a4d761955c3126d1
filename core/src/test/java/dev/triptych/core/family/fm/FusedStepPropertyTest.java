package dev.triptych.core.family.fm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.SmoothedAdaGrad;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.Cores;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.LocalTrainer;
import dev.triptych.core.training.MergeRule;
import dev.triptych.core.training.Steps;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class FusedStepPropertyTest {
  private static final int FIELDS = 3;
  private static final int PER_FIELD = 10;

  /** The last feature never occurs. */
  private static final int FEATURES = FIELDS * PER_FIELD + 1;

  private static final Cores REVERSED =
      (numParts, part) -> IntStream.range(0, numParts).forEach(k -> part.accept(numParts - 1 - k));

  /** Weighted rows of real values, whose labels come from a machine with two factors. */
  private static ExampleBlock rows(
      int count, double unitOfWeights, double offset, boolean classes) {
    SplittableRandom random = new SplittableRandom(1);
    BlockBuilder builder = new BlockBuilder(FEATURES);
    for (int r = 0; r < count; r++) {
      int[] features = new int[FIELDS];
      Arrays.setAll(features, field -> field * PER_FIELD + random.nextInt(PER_FIELD));
      builder.addSparse(0, features, random.doubles(FIELDS, -1.5, 1.5).toArray(), FIELDS);
      builder.weigh(unitOfWeights * random.nextDouble(2));
    }
    ExampleBlock block = builder.build();
    FactorizationMachine truth = new FactorizationMachine(new SquaredLoss(), FEATURES, 2, 1);
    double[] scores = truth.scores(block, random.doubles(truth.numParameters(), -1, 1).toArray());
    return block.withLabels(
        Arrays.stream(scores)
            .map(score -> score + random.nextGaussian() / 2)
            .map(label -> classes ? Math.copySign(1, label) : offset + label)
            .toArray());
  }

  /** Trains some rounds of 8 mini-batches, and returns the weights and the sums. */
  private static double[][] train(
      FactorizationMachine model,
      ExampleBlock rows,
      double[] start,
      int batch,
      double smoothing,
      int numCores,
      int fusedSteps,
      int numRounds,
      Cores cores) {
    Steps steps =
        new Steps(
            batch,
            StepSize.constant(0.15),
            new SmoothedAdaGrad(new AveragedAdaGrad(4), smoothing / batch, false));
    LocalSteps local =
        new LocalSteps(
            steps, 8, numCores, 1, true, true, fusedSteps, MergeRule.MEAN, ModelFamily.REPLICAS);
    BlockSource source =
        new BlockSource() {
          @Override
          public long[] rowsPerBlock() {
            return new long[] {rows.numRows()};
          }

          @Override
          public ExampleBlock block(int index) {
            return rows;
          }
        };
    BatchStream batches = new BatchStream(source, batch, 1, 0);
    LocalTrainer replica = local.open(new Objective(model, 0), batches, cores);
    double[] weights = start.clone();
    double[] sums = new double[weights.length];
    for (int round = 0; round < numRounds; round++) {
      replica.advance(batches, round, weights, sums, round);
    }
    return new double[][] {weights, sums};
  }

  private static double[] start(FactorizationMachine model) {
    return model.initialWeights(1).toArray(model.numParameters());
  }

  @Property(seed = "1", tries = 200)
  void onSingleRowsItIsTheOptimizersStepAlongTheExactGradient(
      @ForAll @IntRange(min = 1, max = 20) int numFactors,
      @ForAll boolean hasLinear,
      @ForAll boolean hasIntercept,
      @ForAll boolean classes,
      @ForAll @IntRange(max = 30) int magnitude,
      @ForAll @IntRange(min = 1, max = 8) int fusedSteps) {
    FactorizationMachine model =
        new FactorizationMachine(
            classes ? new LogisticLoss() : new SquaredLoss(),
            FEATURES,
            numFactors,
            hasLinear,
            hasIntercept,
            0.3,
            0.2,
            new WeightDecay(0.05, 0.02));
    // Squares of such gradients can be beyond the range of a float.
    double unit = Math.pow(10, magnitude);
    ExampleBlock rows = rows(40, unit, 0, classes);

    double[][] exact = train(model, rows, start(model), 1, unit, 1, 0, 5, Cores.ONE);
    double[][] fused = train(model, rows, start(model), 1, unit, 1, fusedSteps, 5, Cores.ONE);

    assertThat(fused[0]).containsExactly(exact[0], within(1e-5));
    assertThat(fused[1]).containsExactly(exact[1], within(1e-3 * unit * unit));
  }

  @Property(seed = "1", tries = 8)
  void copiesLearnAsMuchAsMiniBatchesWhicheverThreadRunsThem(
      @ForAll @IntRange(min = 1, max = 8) int numCores) {
    FactorizationMachine model = new FactorizationMachine(new LogisticLoss(), FEATURES, 4, 0.02);
    ExampleBlock rows = rows(8192, 1, 0, true);
    double[] start = start(model);

    double[] exact = train(model, rows, start, 128, 1, 1, 0, 8, Cores.ONE)[0];
    double[] fused = train(model, rows, start, 128, 1, numCores, 2, 8, Cores.ONE)[0];

    assertThat(model.lossSum(rows, fused)).isLessThan(1.01 * model.lossSum(rows, exact));
    assertThat(train(model, rows, start, 128, 1, numCores, 2, 8, REVERSED)[0]).isEqualTo(fused);
    int unused = (FEATURES - 1) * model.parametersPerFeature();
    assertThat(Arrays.copyOfRange(fused, unused, model.numPenalized()))
        .isEqualTo(Arrays.copyOfRange(start, unused, model.numPenalized()));
  }

  @Example
  void labelsFarFromZeroLoseNoDigits() {
    FactorizationMachine model = new FactorizationMachine(new SquaredLoss(), FEATURES, 4, 0.02);
    double[] shifted = start(model);
    shifted[model.numPenalized()] = 1e9;

    double[] near =
        train(model, rows(1024, 1, 0, false), start(model), 32, 1, 3, 2, 4, Cores.ONE)[0];
    double[] far = train(model, rows(1024, 1, 1e9, false), shifted, 32, 1, 3, 2, 4, Cores.ONE)[0];

    far[model.numPenalized()] -= 1e9;
    assertThat(far).containsExactly(near, within(1e-3));
  }
}
