package dev.triptych.core.plan;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.StepSize;
import java.util.stream.IntStream;

/**
 * Finds the step size of {@link AveragedAdaGrad} by trying: short trainings on a sample, from the
 * same start, with a step size that is doubled or halved as long as the sample's objective at the
 * averaged weights falls (cf. Attia, Koren, How free is parameter-free stochastic optimization?,
 * ICML 2024). Deterministic and pure.
 */
final class StepSizeProbe {
  /** Rows that are worth sampling; more bring nothing. */
  static final int ROWS = 2048;

  /** Over the sample, in each training. */
  static final int PASSES = 2;

  private static final int BATCH = 8;
  private static final int MOST_DOUBLINGS = 40;

  private StepSizeProbe() {}

  /**
   * The step size to train with.
   *
   * @param rows a sample of the examples, at most {@link #ROWS} of them are worth it
   * @param first the step size to try first
   * @param lowEnough an objective that ends the search
   */
  static double find(
      Objective objective, ExampleBlock rows, double first, long seed, double lowEnough) {
    SampleTraining probe = new SampleTraining(objective, rows, seed);
    double lowest = objectiveAfter(probe, first);
    double best = first;
    for (double factor : new double[] {2, 0.5}) {
      for (int k = 0; k < MOST_DOUBLINGS && lowest > lowEnough; k++) {
        double value = objectiveAfter(probe, best * factor);
        if (!(value < lowest)) {
          break;
        }
        lowest = value;
        best *= factor;
      }
      if (best != first) {
        break;
      }
    }
    return best;
  }

  /** F on the sample at the averaged weights after a training; infinite if it diverged. */
  private static double objectiveAfter(SampleTraining probe, double stepSize) {
    ExampleBlock rows = probe.rows();
    int[] all = IntStream.range(0, rows.numRows()).toArray();
    double[] weights =
        probe.train(all, AveragedAdaGrad.of(1), BATCH, StepSize.constant(stepSize), PASSES);
    Objective objective = probe.objective();
    double value = objective.value(objective.model().lossSum(rows, weights), all.length, weights);
    return Double.isFinite(value) ? value : Double.POSITIVE_INFINITY;
  }
}
