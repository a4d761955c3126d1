package dev.triptych.ml.training;

import dev.triptych.core.model.Model;
import dev.triptych.spark.data.TrainingData;

/**
 * Mini-batch sizes at which computing outweighs a message. Costs are counted in stored values
 * rather than timed, so that a seed gives the same run on every machine. On small data these sizes
 * are below the usual ones, because an epoch must still have enough steps.
 *
 * @param valuesPerRow multiplications for one row's scores
 */
record BatchSizes(double rowsPerWorker, double valuesPerRow, int numParameters, double epochs) {
  /** Computing on this many values takes a few round trips. */
  private static final double ROUND_TRIP_VALUES = 1 << 16;

  /** Above this size, a message costs more for its weights than for its round trip. */
  private static final int WIDE_PARAMETERS = 1 << 16;

  /** A sparse message costs by its keys, of which the rows of a large batch share most. */
  private static final double SPARSE_MESSAGE_VALUES = 1 << 18;

  /** Exchanging, mixing and updating one weight takes as long as computing on this many values. */
  private static final double VALUES_PER_WEIGHT = 8;

  /** AdaGrad overshoots at first, so even a short run needs this many steps. */
  private static final double MIN_STEPS = 300;

  static BatchSizes of(Model model, TrainingData data, double epochs) {
    double numRows = (double) data.numRows();
    return new BatchSizes(
        numRows / data.numWorkers(),
        (double) data.numStored() / numRows * model.parametersPerFeature(),
        model.numParameters(),
        epochs);
  }

  int async() {
    return rows(numParameters > WIDE_PARAMETERS ? SPARSE_MESSAGE_VALUES : ROUND_TRIP_VALUES, 128);
  }

  int gossip() {
    return rows(
        ROUND_TRIP_VALUES + VALUES_PER_WEIGHT * numParameters,
        numParameters > WIDE_PARAMETERS ? 48 : 256);
  }

  private int rows(double numValues, int minStepsPerEpoch) {
    return (int)
        Math.min(
            numValues / valuesPerRow,
            rowsPerWorker / Math.max(minStepsPerEpoch, MIN_STEPS / epochs));
  }
}
