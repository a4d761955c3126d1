package dev.triptych.ml.training;

import dev.triptych.core.model.Model;
import dev.triptych.core.plan.CostModel;
import dev.triptych.spark.data.HeapLimit;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.worker.TaskSlots;
import dev.triptych.sync.Aggregation;
import org.apache.spark.SparkContext;

/**
 * Lower bounds on the copies of the weight vector that a way of training holds at once.
 *
 * @param onDriver vectors in the driver
 * @param perTask vectors in each running task
 * @param perWorker vectors for each worker, on the executor that hosts it
 */
public record ModelFootprint(int onDriver, int perTask, int perWorker) {
  /** Weights and gradient. */
  private static final int STEP_VECTORS = 2;

  /** The optimizer runs in the driver with tree aggregation, and in every task otherwise. */
  public static ModelFootprint sync(boolean isLbfgs, Aggregation aggregation) {
    int optimizer = isLbfgs ? CostModel.LBFGS_VECTORS : STEP_VECTORS;
    return aggregation == Aggregation.TREE
        ? new ModelFootprint(optimizer, 1, 0)
        : new ModelFootprint(0, optimizer, 0);
  }

  /** Servers allocate only the pages that are used, so only collected weights count. */
  public static ModelFootprint async(boolean collectsWeights) {
    return new ModelFootprint(collectsWeights ? 1 : 0, 0, 0);
  }

  /** A node also holds a message, the mixed weights, and the first and last snapshots. */
  public static ModelFootprint gossip() {
    return new ModelFootprint(STEP_VECTORS, 0, STEP_VECTORS + 4);
  }

  /** Returns the bytes in the driver's JVM, which in local mode also runs the tasks. */
  private double driverBytes(Model model, TrainingData data) {
    return bytes(model, onDriver)
        + (data.blocks().context().isLocal() ? executorBytes(model, data) : 0);
  }

  private double executorBytes(Model model, TrainingData data) {
    SparkContext spark = data.blocks().context();
    int numExecutors = spark.isLocal() ? 1 : Math.max(1, spark.getExecutorIds().size());
    int numTasks = Math.min(data.numWorkers(), TaskSlots.now(spark));
    return bytes(
        model,
        perTask * Math.ceil((double) numTasks / numExecutors)
            + perWorker * Math.ceil((double) data.numWorkers() / numExecutors));
  }

  private static double bytes(Model model, double numVectors) {
    return numVectors * Double.BYTES * model.numParameters();
  }

  /**
   * Throws an {@code InvalidInputException} that names the memory and the setting if the model
   * cannot fit.
   */
  public void check(String mode, Model model, TrainingData data) {
    HeapLimit.check(
        data.blocks().context(),
        "mode " + mode,
        model.numFeatures(),
        driverBytes(model, data),
        executorBytes(model, data));
  }
}
