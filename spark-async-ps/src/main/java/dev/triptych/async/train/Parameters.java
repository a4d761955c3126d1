package dev.triptych.async.train;

import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.core.stealing.WorkScheduler;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun.ShardLoad;
import dev.triptych.spark.evaluate.Validator;
import dev.triptych.spark.worker.GangLaunch;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * The weights of a run while it trains, as the driver sees them: on parameter servers ({@link
 * ServedParameters}), in this process's memory ({@link SharedParameters}), or on a cluster that is
 * not there ({@link VirtualParameters}).
 */
interface Parameters extends AutoCloseable {
  /**
   * Opens the weights, or lets a run go on whose workers have stopped.
   *
   * @param budget examples whose gradients are applied before the workers stop again
   * @param snapshotInterval in updates
   */
  void extend(long budget, long snapshotInterval) throws InterruptedException;

  /** Examples that a saved run had done before it was opened here. */
  default long examplesBefore() {
    return 0;
  }

  /** Runs the workers, a Spark job that ends when the budget is used up. */
  List<List<WorkerTally>> runWorkers(Supervisor supervisor) throws InterruptedException;

  /** Waits for a job of the workers, and cancels it if it stalls. */
  @FunctionalInterface
  interface Supervisor {
    /**
     * Returns the tasks' results, or none if it has cancelled the job to leave an executor.
     *
     * @param launch null in a simulation; no timeout may run while it is queued
     */
    List<List<WorkerTally>> await(Future<List<List<WorkerTally>>> job, @Nullable GangLaunch launch)
        throws InterruptedException;
  }

  /** How the shards stand; shared memory is one. */
  List<ShardStatus> status() throws InterruptedException;

  /**
   * @throws IllegalStateException if a shard is lost; tells what would have kept it
   */
  default void requireNoLoss() {}

  /** Returns null if the rows stay with their workers. */
  default WorkScheduler.@Nullable Tally stolen() {
    return null;
  }

  /** Requests that wait at all shards. */
  default int queueDepth() throws InterruptedException {
    return 0;
  }

  /** Nobody waits for a worker any more until a newer attempt of it comes. */
  default void removeWorker(int worker) throws InterruptedException {}

  /** Evaluates the snapshots of more updates than given, and the weights as they are now. */
  List<TracePoint> evaluateAfter(long updates) throws InterruptedException;

  /**
   * The final weights, or null if the run's {@link AsyncSettings.WeightsSink} has taken them.
   *
   * @param updates of a point of the last {@link #evaluateAfter}
   */
  double @Nullable [] takeWeights(long updates) throws InterruptedException;

  /** Validates a point of the last {@link #evaluateAfter}; returns true if the run should stop. */
  default boolean validate(Validator validator, TracePoint point) throws InterruptedException {
    return validator.check(point.progress(), Objects.requireNonNull(takeWeights(point.updates())));
  }

  /** Returns the updates of the weights that the run ends with, if it ends after these. */
  default long select(Validator validator, long updates) throws InterruptedException {
    return updates;
  }

  /** Adds where the weights were, and what became of them, to the settings of a finished run. */
  void describe(Map<String, String> words) throws InterruptedException;

  /** What each server had to do; empty without servers. */
  default List<ShardLoad> loads() throws InterruptedException {
    return List.of();
  }

  @Override
  void close() throws InterruptedException;
}
