package dev.triptych.core.optimizer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.RandomBlocks;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;

class OptimizerPropertyTest {
  @Property(tries = 300, seed = "1")
  void sparseUpdatesAreDenseUpdatesWithZerosBitForBit(
      @ForAll("optimizers") Optimizer optimizer,
      @ForAll @IntRange(min = 1, max = 30) int length,
      @ForAll @IntRange(min = 1, max = 10) int numSteps,
      @ForAll long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    double[] denseWeights = RandomBlocks.vector(random, length, 2);
    double[] sparseWeights = denseWeights.clone();
    OptimizerState denseState = optimizer.newState(length);
    OptimizerState sparseState = optimizer.newState(length);
    for (int t = 0; t < numSteps; t++) {
      double[] gradient = RandomBlocks.vector(random, length, 2);
      int[] indices = new int[length];
      double[] values = new double[length];
      int numStored = 0;
      for (int j = 0; j < length; j++) {
        if (random.nextBoolean()) {
          indices[numStored] = j;
          values[numStored] = gradient[j];
          numStored++;
        } else {
          gradient[j] = 0;
        }
      }
      double stepSize = random.nextDouble();
      optimizer.apply(denseWeights, gradient, stepSize, denseState);
      optimizer.applySparse(
          sparseWeights,
          Arrays.copyOf(indices, numStored),
          Arrays.copyOf(values, numStored),
          stepSize,
          sparseState);
    }
    assertThat(bits(sparseWeights)).containsExactly(bits(denseWeights));
    assertThat(sparseState.numUpdates()).isEqualTo(numSteps);
  }

  @Property(tries = 300, seed = "2")
  void slicesGiveTheWeightsOfTheWholeBitForBit(
      @ForAll("optimizers") Optimizer optimizer,
      @ForAll @IntRange(min = 1, max = 30) int length,
      @ForAll @IntRange(min = 1, max = 7) int numSlices,
      @ForAll @IntRange(min = 1, max = 10) int numSteps,
      @ForAll long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    double[] whole = RandomBlocks.vector(random, length, 2);
    OptimizerState wholeState = optimizer.newState(length);
    double[][] slices = new double[numSlices][];
    OptimizerState[] sliceStates = new OptimizerState[numSlices];
    for (int s = 0; s < numSlices; s++) {
      slices[s] = slice(whole, s, numSlices);
      sliceStates[s] = optimizer.newState(slices[s].length);
    }
    for (int t = 0; t < numSteps; t++) {
      double[] gradient = RandomBlocks.vector(random, length, 2);
      double stepSize = random.nextDouble();
      optimizer.apply(whole, gradient, stepSize, wholeState);
      for (int s = 0; s < numSlices; s++) {
        optimizer.apply(slices[s], slice(gradient, s, numSlices), stepSize, sliceStates[s]);
      }
    }
    for (int s = 0; s < numSlices; s++) {
      assertThat(bits(slices[s])).containsExactly(bits(slice(whole, s, numSlices)));
    }
  }

  /** The definition, step by step, beside what sparse updates keep of it. */
  @Property(tries = 200, seed = "4")
  void theAverageIsThatOfAllWeightsWithPolynomialShares(
      @ForAll @IntRange(min = 1, max = 200) int numSteps, @ForAll long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Optimizer optimizer = AveragedAdaGrad.of(2);
    double[] weights = RandomBlocks.vector(random, 5, 2);
    double[] expected = weights.clone();
    OptimizerState state = optimizer.newState(5);
    for (int t = 1; t <= numSteps; t++) {
      int[] index = {random.nextInt(5)};
      optimizer.applySparse(weights, index, new double[] {random.nextDouble(-1, 1)}, 0.3, state);
      for (int j = 0; j < 5; j++) {
        expected[j] += 5.0 / (t + 4) * (weights[j] - expected[j]);
      }
    }
    double[] average = weights.clone();
    optimizer.average(average, state.second(), numSteps);
    assertThat(average).containsExactly(expected, within(1e-12));
  }

  @Property(tries = 100, seed = "3")
  void gradientsAreOnlyRead(@ForAll("optimizers") Optimizer optimizer, @ForAll long seed) {
    double[] gradient = RandomBlocks.vector(new SplittableRandom(seed), 8, 2);
    double[] before = gradient.clone();
    OptimizerState state = optimizer.newState(8);
    optimizer.apply(new double[8], gradient, 0.1, state);
    optimizer.applySparse(new double[8], RandomBlocks.identity(8), gradient, 0.1, state);
    assertThat(gradient).containsExactly(before);
  }

  @Provide
  Arbitrary<Optimizer> optimizers() {
    List<Optimizer> all =
        new ArrayList<>(
            List.of(
                AveragedAdaGrad.of(1),
                new OuterStep(),
                new DampedAdaGrad(AveragedAdaGrad.of(1), 0.01, 10, 4),
                new SmoothedAdaGrad(AveragedAdaGrad.of(1), 0.1, false),
                new SmoothedAdaGrad(AveragedAdaGrad.of(1), 0.1, true)));
    Optimizers.names().forEach(name -> all.add(Optimizers.byName(name).orElseThrow()));
    return Arbitraries.of(all);
  }

  private static double[] slice(double[] whole, int index, int numSlices) {
    return Arrays.copyOfRange(
        whole, index * whole.length / numSlices, (index + 1) * whole.length / numSlices);
  }

  private static long[] bits(double[] vector) {
    return Arrays.stream(vector).mapToLong(Double::doubleToRawLongBits).toArray();
  }
}
