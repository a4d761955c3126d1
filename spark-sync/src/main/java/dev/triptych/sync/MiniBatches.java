package dev.triptych.sync;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.data.WorkerRows;
import java.io.Serializable;
import java.util.Arrays;

/**
 * The gradients of the workers' mini-batches, without the regularizer, which is added once to the
 * sum.
 *
 * @param batchSize examples per worker, 0 for all
 * @param shares of each worker's mean gradient in a step, summing to 1
 * @param epochsPerStep examples of all workers in a step / n
 */
record MiniBatches(
    Objective objective, RunSettings run, int batchSize, double[] shares, double epochsPerStep)
    implements Serializable {
  static MiniBatches of(
      Objective objective, TrainingData data, SyncSettings settings, int batchSize) {
    RunSettings run = settings.run();
    double[] shares = new double[run.numWorkers()];
    Arrays.setAll(
        shares,
        worker ->
            batchSize == 0
                ? (double) data.rowsPerWorker()[worker] / data.numRows()
                : 1.0 / shares.length);
    double used = 1 - (double) settings.backupWorkers() / shares.length;
    return new MiniBatches(objective, run, batchSize, shares, used * data.epochsPerStep(batchSize));
  }

  MiniBatches with(Objective other) {
    return new MiniBatches(other, run, batchSize, shares, epochsPerStep);
  }

  /** The mean gradient over the mini-batches of a step. */
  Workers.Round gradients(long step) {
    return round(
        objective.model().numParameters(),
        step,
        1,
        (sum, weights, worker, examples) -> addGradient(sum, weights, worker, examples, step));
  }

  /** A sum over {@code numBatches} mini-batches of every worker, from number {@code first} on. */
  Workers.Round round(int length, long first, int numBatches, Workers.Part part) {
    return new Workers.Round(length, first, numBatches, batchSize, 0, part);
  }

  /** Adds share · (1/b) Σ c_i ∂ℓ_i over one worker's mini-batch. */
  void addGradient(double[] sum, double[] weights, int worker, WorkerRows examples, long step) {
    if (examples.numRows() == 0) {
      return;
    }
    BatchStream stream = examples.batches(batchSize, run.seed(), worker);
    double scale = shares[worker] / stream.batchSize();
    stream.forEach(
        step,
        (block, rows, from, to) ->
            objective.addLossGradient(block, rows, from, to, weights, scale, sum));
  }
}
