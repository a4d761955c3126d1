package dev.triptych.async.worker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.worker.SharedWeights.SingleExamples;
import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.data.SparseBatcher;
import dev.triptych.core.data.SparseBatcher.SparseBatch;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.OptimizerState;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.testing.BatchSampler;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** One thread in shared memory against serial code that knows nothing of it. */
class SharedWeightsTest {
  private static final long SEED = 20261124;
  private static final int FEATURES = 60;
  private static final int ROWS = 40;
  private static final int STEPS = 90;

  @Test
  void oneThreadIsSerialSparseSgdBitForBit() {
    for (boolean ones : new boolean[] {true, false}) {
      ExampleBlock block = rows(ones);
      for (Optimizer optimizer : List.of(new Sgd(), new AdaGrad())) {
        for (int batch : new int[] {1, 7}) {
          for (double lambda : new double[] {0, 1e-2}) {
            Objective objective =
                new Objective(new LinearModel(new LogisticLoss(), FEATURES, true), lambda);
            assertThat(shared(objective, block, optimizer, batch, frequency(block)))
                .as(
                    "seed %d, ones %s, %s, batch %d, lambda %s",
                    SEED, ones, optimizer, batch, lambda)
                .containsExactly(serialSparse(objective, block, optimizer, batch));
          }
        }
      }
    }
  }

  @Test
  void oneThreadIsSerialDenseSgdBitForBit() {
    ExampleBlock block = rows(false);
    Objective objective = new Objective(new LinearModel(new LogisticLoss(), FEATURES, true), 1e-2);
    for (Optimizer optimizer : List.of(new Sgd(), new AdaGrad())) {
      BatchSampler sampler = new BatchSampler(ROWS, 7, SEED, 0);
      double[] weights = new double[FEATURES + 1];
      double[] gradient = new double[FEATURES + 1];
      OptimizerState state = optimizer.newState(weights.length);
      for (long step = 0; step < STEPS; step++) {
        int from = sampler.seek(step);
        objective.batchGradient(block, sampler.rows(), from, from + 7, weights, gradient);
        optimizer.apply(weights, gradient, stepSize(step), state);
      }
      assertThat(shared(objective, block, optimizer, 7, null))
          .as("seed %d, %s", SEED, optimizer)
          .containsExactly(weights);
    }
  }

  private static double[] shared(
      Objective objective,
      ExampleBlock block,
      Optimizer optimizer,
      int batch,
      @Nullable FeatureFrequency frequency) {
    SharedWeights weights = new SharedWeights(new double[FEATURES + 1], optimizer);

    LongFunction<MiniBatch> batches =
        (frequency == null
                ? MiniBatch.dense(objective, 1, 1, weights.live())
                : MiniBatch.sparse(objective, 1, null, frequency))
            .over(new BatchStream(BlockSource.of(block), batch, SEED, 0));
    for (long step = 0; step < STEPS; step++) {
      MiniBatch next = batches.apply(step);
      if (next.keys() != null) {
        weights.read(next.keys(), next.weights());
      }
      weights.apply(next.keys(), next.gradient(), stepSize(step));
    }
    return weights.live();
  }

  @Test
  void singleExamplesAreMiniBatchesOfOneBitForBit() {
    ExampleBlock block = rows(true);
    for (double lambda : new double[] {0, 1e-2}) {
      LinearModel model = new LinearModel(new LogisticLoss(), FEATURES, true);
      Objective objective = new Objective(model, lambda);
      double[] weights = new double[FEATURES + 1];
      SingleExamples examples =
          new SingleExamples(
              model,
              objective.regularizer(),
              block,
              new BatchStream(BlockSource.of(block), 1, SEED, 0),
              weights,
              frequency(block));
      for (long step = 0; step < STEPS; step++) {
        int row = examples.row(step);
        examples.apply(row, examples.derivative(row), stepSize(step));
      }
      assertThat(weights)
          .as("seed %d, lambda %s", SEED, lambda)
          .containsExactly(serialSparse(objective, block, new Sgd(), 1));
    }
  }

  private static double[] serialSparse(
      Objective objective, ExampleBlock block, Optimizer optimizer, int batch) {
    BatchSampler sampler = new BatchSampler(ROWS, batch, SEED, 0);
    double[] weights = new double[FEATURES + 1];
    OptimizerState state = optimizer.newState(weights.length);
    for (long step = 0; step < STEPS; step++) {
      int from = sampler.seek(step);
      SparseBatch rows = new SparseBatcher(block).batch(sampler.rows(), from, from + batch);
      int[] keys = Arrays.copyOf(rows.keys(), rows.keys().length + 1);
      keys[keys.length - 1] = FEATURES;
      double[] compact = new double[keys.length];
      for (int k = 0; k < keys.length; k++) {
        compact[k] = weights[keys[k]];
      }
      double[] gradient = new double[keys.length];
      objective.sparseGradient(rows, frequency(block), compact, gradient);
      optimizer.applySparse(weights, keys, gradient, stepSize(step), state);
    }
    return weights;
  }

  private static double stepSize(long step) {
    return 0.3 / Math.sqrt(1 + step);
  }

  private static FeatureFrequency frequency(ExampleBlock block) {
    int[] counts = new int[FEATURES];
    block.countStored(counts);
    return new FeatureFrequency(ROWS, counts);
  }

  private static ExampleBlock rows(boolean ones) {
    SplittableRandom random = new SplittableRandom(SEED);
    double[] labels = new double[ROWS];
    int[] offsets = new int[ROWS + 1];
    int[] columns = new int[ROWS * FEATURES];
    double[] values = new double[ROWS * FEATURES];
    int entry = 0;
    for (int row = 0; row < ROWS; row++) {
      labels[row] = random.nextBoolean() ? 1 : -1;
      for (int column = 0; column < FEATURES; column++) {
        if (random.nextInt(4) == 0) {
          columns[entry] = column;
          values[entry++] = ones ? 1 : random.nextDouble(-1, 1);
        }
      }
      offsets[row + 1] = entry;
    }
    return ExampleBlock.sparse(
        FEATURES, labels, offsets, Arrays.copyOf(columns, entry), Arrays.copyOf(values, entry));
  }
}
