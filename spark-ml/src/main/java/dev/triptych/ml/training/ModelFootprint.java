package dev.triptych.ml.training;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.model.Model;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.plan.Replicas;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.data.HeapLimit;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.SyncSettings.Aggregation;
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

  /**
   * Returns the footprint of a plan's main run. Model-parallel training checks its own, once it
   * knows how many features occur, and so do some families.
   *
   * @param collectsWeights whether the driver gets the weights of parameter servers, which allocate
   *     only the pages that are used
   */
  public static ModelFootprint of(Plan plan, boolean collectsWeights) {
    if (plan.request().method().isModelParallel() || plan.family().checksMemory()) {
      return new ModelFootprint(0, 0, 0);
    } else if (plan.request().method().isSharded()) {
      return new ModelFootprint(
          STEP_VECTORS,
          0,
          STEP_VECTORS + CostModel.LBFGS_VECTORS / plan.data().layout().workers().value());
    } else if (plan.steps() instanceof ReplicaPlan local) {
      // The gradients, the weights, the sums of squares and the change, over all shares.
      Replicas replicas = local.replicas();
      int gradients = local.outer().local().numVectors(replicas.costs().width());
      return new ModelFootprint(
          STEP_VECTORS, 0, (gradients + 3) * replicas.count().value() / replicas.workers().value());
    } else if (plan.steps().sparseMessages() != null) {
      return new ModelFootprint(collectsWeights ? 1 : 0, 0, 0);
    } else if (plan.aggregation() == null) {
      // A node also holds a message, the mixed weights, and the first and last snapshots.
      return new ModelFootprint(STEP_VECTORS, 0, STEP_VECTORS + 4);
    }
    Optimizer optimizer = plan.steps().optimizer().value();
    int state = optimizer.numStateVectors() + (optimizer.averages() ? 1 : 0);
    int vectors = plan.lbfgs() != null ? CostModel.LBFGS_VECTORS : STEP_VECTORS + state;
    return switch (OptionName.parse(Aggregation.class, plan.aggregation().value())) {
      case TREE -> new ModelFootprint(vectors, 1, 0);
      // Every task runs the optimizer, and keeps a second buffer for the sums.
      case ALL_REDUCE -> new ModelFootprint(0, vectors + 1, 0);
      case REDUCE_SCATTER -> new ModelFootprint(0, STEP_VECTORS, 0);
    };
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

  /** Returns false if {@link #check} would throw. */
  public boolean fits(Model model, TrainingData data) {
    try {
      check("", model, data);
      return true;
    } catch (InvalidInputException e) {
      return false;
    }
  }
}
