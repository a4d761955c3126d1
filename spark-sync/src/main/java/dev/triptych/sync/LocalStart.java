package dev.triptych.sync;

import dev.triptych.core.model.Objective;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.data.TrainingData;
import java.io.Serializable;

/**
 * How L-BFGS gets a good start: in a few passes every worker trains on its own examples, and after
 * each the weights are averaged (Agarwal et al., A reliable effective terascale linear learning
 * system, JMLR 2014). One MapReduce job each, where steps on mini-batches would take hundreds.
 * Where the second derivatives are known, one such pass is enough.
 *
 * @param batches whose optimizer averages its weights
 * @param numPasses K ≥ 1
 * @param stepsPerPass mini-batches of every worker in a pass
 */
record LocalStart(MiniBatches batches, int numPasses, int stepsPerPass) implements Serializable {
  static LocalStart of(
      Objective objective, TrainingData data, SyncSettings settings, int numPasses) {
    RunSettings run = settings.run();
    int stepsPerPass = (int) Math.max(1, Math.round(1 / data.epochsPerStep(run.batchSize())));
    MiniBatches batches = MiniBatches.of(objective, data, settings, run.batchSize());
    return new LocalStart(
        new MiniBatches(objective, run, run.batchSize(), batches.shares(), 1.0 / stepsPerPass),
        numPasses,
        stepsPerPass);
  }
}
