package dev.triptych.sync;

import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.timeline.SpanRecorder;
import dev.triptych.core.timeline.Timeline;
import dev.triptych.core.training.StopReason;
import dev.triptych.spark.allreduce.RingAllReduce;
import dev.triptych.spark.rdd.HeapReservation;
import dev.triptych.spark.rdd.Shared;
import dev.triptych.spark.worker.Worker;
import dev.triptych.spark.worker.WorkerThreads;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;

/**
 * Runs the model-parallel workers of one task, each in its own thread.
 *
 * @param slices by worker, each in its own broadcast; empty if they follow from the plan
 * @param returnsWeights whether the driver wants the final weights
 */
record ColumnTask(ColumnPlan plan, List<Shared<ColumnPlan.Slice>> slices, boolean returnsWeights)
    implements StayingTask.Program {
  @Override
  public void train(StayingTask task, List<Worker> workers, RingAllReduce ring, TaskResult result)
      throws Exception {
    List<TaskPeers> peers = TaskPeers.of(task, workers, ring);
    long numFeatures = workers.stream().mapToLong(worker -> features(worker).length).sum();
    Model model = plan.objective().model();
    List<TaskResult> results;
    try (HeapReservation unused =
        new HeapReservation(plan.whole().heapBytes(numFeatures * model.parametersPerFeature()))) {
      results =
          WorkerThreads.runAll(
              workers,
              each ->
                  train(
                      each,
                      peers.get(workers.indexOf(each)),
                      question -> TaskValidation.ask(task, ring, question)));
    }
    result.takeOver(results);
  }

  private TaskResult train(Worker worker, TaskPeers peers, Predicate<TaskValidation.Slice> driver) {
    int index = worker.index();
    int[] features = features(worker);
    ColumnPlan.Slice slice =
        slices.isEmpty()
            ? ColumnPlan.Slice.of(plan.objective(), InitialWeights.zero(), features, index)
            : slices.get(index).get();
    TaskResult result = new TaskResult(worker.numWorkers());
    double[] weights =
        new ColumnWorker(plan, slice, worker.rows(), peers, index)
            .train(
                result,
                (at, own) -> {
                  SparseWeights part =
                      SparseWeights.expand(own, features, plan.objective().model());
                  return driver.test(new TaskValidation.Slice(at, part.indices(), part.values()));
                });
    result.usedBatches[index] = peers.batches;
    result.busySeconds[index] = peers.busySeconds();
    if (returnsWeights && result.reason != StopReason.DIVERGED) {
      result.slices.add(SparseWeights.expand(weights, features, plan.objective().model()));
    }
    return result;
  }

  /** Exchanges differ in length, so {@link TaskPeers} has split each already. */
  @Override
  public Timeline timeline(List<SpanRecorder> recorders) {
    return Timeline.of(recorders);
  }

  private static int[] features(Worker worker) {
    return Objects.requireNonNull(worker.compact()).features();
  }
}
