package dev.triptych.ml.training;

import dev.triptych.async.train.Transport;
import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.DampedAdaGrad;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.data.Tuning;
import java.util.Arrays;
import java.util.function.Supplier;

/**
 * Adapts default steps, which {@link Tuning} finds on a small sample, to large data and many
 * workers. Checkpoints of the first releases resume without this adaptation.
 */
record LargeRunSteps(Problem problem, TrainingMethod method, Supplier<Tuning> tuning) {
  private static final int MAX_USUAL_BATCH = 128;

  /** Up to this many concurrent gradients, the tuned step size is stable. */
  private static final double MAX_USUAL_IN_FLIGHT = 8;

  /** Below this share of non-zero values, most features are rare. */
  private static final double MAX_DAMPED_DENSITY = 0.01;

  /** With λn below this, a single row outweighs the penalty, and rare features need long steps. */
  private static final double MIN_DAMPED_PENALTY = 0.25;

  private static final int SAMPLED_FEATURES = 1024;

  RunSettings apply(RunSettings run) {
    if (method.takesPlainSteps() || !Standardization.isAffine(problem.objective().model())) {
      return run;
    }
    BatchSizes sizes = BatchSizes.of(problem.objective().model(), problem.data(), run.epochs());
    if (method instanceof TrainingMethod.Gossip) {
      return withLargeBatches(run, sizes.gossip(), 1, 1);
    }
    if (method instanceof TrainingMethod.Async async && async.transport() == Transport.SOCKET) {
      int pushEvery = async.settings().apply(run).traffic().pushEvery();
      int numInFlight = async.numInFlight(run);
      return forStaleGradients(
          withLargeBatches(run, sizes.async() / pushEvery, pushEvery, numInFlight), numInFlight);
    }
    return run;
  }

  private RunSettings withLargeBatches(
      RunSettings run, int batchSize, int pushEvery, int numInFlight) {
    if (batchSize <= MAX_USUAL_BATCH) {
      return run;
    }
    TrainingData data = problem.data();
    double density = (double) data.numStored() / (double) data.numRows() / data.numFeatures();
    double penalty = rareFeaturePenalty();
    if (density > MAX_DAMPED_DENSITY || penalty * (double) data.numRows() < MIN_DAMPED_PENALTY) {
      return run.with(new Steps(batchSize, run.stepSize(), run.optimizer()));
    }
    int rowsPerUpdate = batchSize * pushEvery;
    Optimizer damped =
        new DampedAdaGrad(
            AveragedAdaGrad.of(numInFlight),
            penalty,
            numInFlight / data.epochsPerStep(rowsPerUpdate),
            rowsPerUpdate);
    return run.with(new Steps(batchSize, StepSize.constant(tuning.get().stepSize()), damped));
  }

  /** Scaling gives each feature its own penalty; too little damping is safer than too much. */
  private double rareFeaturePenalty() {
    long numFeatures = problem.data().numFeatures();
    double[] sample = new double[SAMPLED_FEATURES];
    Arrays.setAll(
        sample, k -> problem.objective().penaltyCurvature((int) (k * numFeatures / sample.length)));
    Arrays.sort(sample);
    return sample[sample.length / 10];
  }

  /** All gradients in flight push a weight the same way before any of them sees it move. */
  private static RunSettings forStaleGradients(RunSettings run, int numInFlight) {
    if (numInFlight <= MAX_USUAL_IN_FLIGHT) {
      return run;
    }
    double stepSize = run.stepSize().initial() * Math.sqrt(MAX_USUAL_IN_FLIGHT / numInFlight);
    return run.with(new Steps(run.batchSize(), StepSize.constant(stepSize), run.optimizer()));
  }
}
