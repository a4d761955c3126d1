package dev.triptych.sync;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.OptimizerState;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.data.WorkerRows;
import java.util.Arrays;
import java.util.List;

/**
 * Local SGD (Stich, ICLR 2019; McMahan et al. 2017): in each step every worker takes H optimizer
 * steps on mini-batches of its own, then the weights are averaged, w ← Σ_k share_k w_k, and so is
 * what the optimizer remembers (Yu, Jin, Yang, ICML 2019, for momentum). With H = 1 and plain SGD
 * it is mini-batch SGD.
 */
final class LocalSgd extends SynchronousTraining {

  private final int localSteps;
  // Weights, then the optimizer's vectors.
  private double[] averages = new double[0];
  private long rounds;

  /**
   * @param localSteps H ≥ 1
   */
  LocalSgd(Workers workers, MiniBatches batches, int localSteps) {
    super(workers, batches);

    this.localSteps = localSteps;
  }

  @Override
  double[] step(double[] weights) {
    int length = weights.length;
    int numVectors = 1 + batches.run().optimizer().numStateVectors();
    double[] start = Arrays.copyOf(averages, Math.multiplyExact(length, numVectors));
    System.arraycopy(weights, 0, start, 0, length);
    long first = rounds * localSteps;
    averages =
        workers.sum(
            start,
            batches.round(
                start.length, first, localSteps, new LocalSteps(batches, first, localSteps)));
    rounds++;
    return Arrays.copyOf(averages, length);
  }

  /** Adds share · (weights, optimizer's vectors) after one worker's own steps. */
  private record LocalSteps(MiniBatches batches, long first, int numSteps) implements Workers.Part {
    @Override
    public void addTo(double[] sum, double[] start, int worker, WorkerRows examples) {
      Objective objective = batches.objective();
      RunSettings run = batches.run();
      int length = objective.model().numParameters();
      int second = Math.min(2 * length, start.length);
      double[] weights = Arrays.copyOf(start, length);
      OptimizerState state =
          new OptimizerState(
              first,
              Arrays.copyOfRange(start, length, second),
              Arrays.copyOfRange(start, second, start.length));
      double[] gradient = new double[length];
      BatchStream stream = examples.batches(batches.batchSize(), run.seed(), worker);
      for (long step = first; step < first + numSteps; step++) {
        objective.batchGradient(stream, step, 1, weights, gradient);
        double stepSize = run.stepSize().at(step * batches.epochsPerStep());
        run.optimizer().apply(weights, gradient, stepSize, state);
      }

      double share = batches.shares()[worker];
      addScaled(share, weights, sum, 0);
      addScaled(share, state.first(), sum, length);
      addScaled(share, state.second(), sum, second);
    }
  }

  private static void addScaled(double factor, double[] addend, double[] target, int at) {
    for (int j = 0; j < addend.length; j++) {
      target[at + j] += factor * addend[j];
    }
  }

  /** The weights that training returns where the optimizer averages them. */
  double[] averaged() {
    int length = batches.objective().model().numParameters();
    double[] weights = Arrays.copyOf(averages, length);
    double[] second = Arrays.copyOfRange(averages, 2 * length, 3 * length);
    batches.run().optimizer().average(weights, second, rounds * localSteps);
    return weights;
  }

  @Override
  List<double[]> state(double[] weights) {
    return List.of(weights, averages);
  }

  @Override
  void restore(List<double[]> state) {
    averages = state.get(1);
    rounds = steps();
  }

  @Override
  double epochs() {
    return rounds * epochsOfNextStep();
  }

  @Override
  double epochsOfNextStep() {
    return localSteps * batches.epochsPerStep();
  }
}
