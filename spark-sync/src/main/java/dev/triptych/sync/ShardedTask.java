package dev.triptych.sync;

import dev.triptych.core.metrics.Validation;
import dev.triptych.core.metrics.ValidationSums;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.timeline.SpanRecorder;
import dev.triptych.core.timeline.Timeline;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.StopReason;
import dev.triptych.spark.allreduce.RingAllReduce;
import dev.triptych.spark.evaluate.Validator;
import dev.triptych.spark.rdd.HeapReservation;
import dev.triptych.spark.rdd.Shared;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import dev.triptych.spark.worker.Worker;
import dev.triptych.spark.worker.WorkerThreads;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Runs the workers of sharded L-BFGS in one task, each in its own thread. They evaluate the
 * validation rows themselves, and keep the best weights.
 */
final class ShardedTask implements StayingTask.Program {
  private static final long serialVersionUID = 1L;

  private final boolean standardizes;
  private final Shared<SparseWeights> start;
  private final boolean isValidated;
  // Only on the driver.
  private final transient @Nullable Validator validator;

  /** The result of a validation, from worker 0. */
  record Check(Progress at, double loss, double metric) implements Question<Verdict> {}

  record Verdict(boolean stops, boolean isBest) {}

  ShardedTask(boolean standardizes, Shared<SparseWeights> start, @Nullable Validator validator) {
    this.standardizes = standardizes;
    this.start = start;
    this.isValidated = validator != null;
    this.validator = validator;
  }

  @Override
  public void serve(Desk desk) {

    if (validator != null) {
      validator.restart();
      desk.answer(
          Check.class,
          check -> {
            boolean stops = validator.check(check.at, new Validation(check.loss, check.metric));
            return CompletableFuture.completedFuture(
                new Verdict(stops, validator.bestUpdates() == check.at.updates()));
          });
    }
  }

  @Override
  public void train(StayingTask task, List<Worker> workers, RingAllReduce ring, TaskResult all)
      throws Exception {
    List<TaskPeers> peers = TaskPeers.of(task, workers, ring);
    long numWeights = task.plan().numParameters();
    long bytesEach =
        task.plan().heapBytes(numWeights / workers.get(0).numWorkers())
            + 2 * Double.BYTES * numWeights;
    try (HeapReservation unused = new HeapReservation(workers.size() * bytesEach)) {
      all.takeOver(
          WorkerThreads.runAll(
              workers,
              each -> new Run(task, ring, each, peers.get(workers.indexOf(each))).train()));
    }
  }

  @Override
  public Timeline timeline(List<SpanRecorder> recorders) {
    return Timeline.of(recorders);
  }

  /** One worker's part of the run. */
  private final class Run {
    private final StayingTask task;
    private final RingAllReduce ring;
    private final Worker worker;
    private final TaskPeers peers;
    private final Model model;
    private final ShardedGradient gradient;
    private double @Nullable [] best;

    Run(StayingTask task, RingAllReduce ring, Worker worker, TaskPeers peers) {
      this.task = task;
      this.ring = ring;
      this.worker = worker;
      this.peers = peers;
      this.model = task.plan().batches().objective().model();
      this.gradient =
          new ShardedGradient(model, worker.rows(), peers, worker.index(), worker.numWorkers());
    }

    TaskResult train() {
      TaskResult own = new TaskResult(worker.numWorkers());
      peers.timeline.resume(peers.now());
      RangeWorker range =
          peers.offClock(
              () ->
                  RangeWorker.of(
                      task.plan(), gradient, standardizes, start.get(), peers, worker.index()));
      peers.timeline.pause(peers.now());
      double[] last = range.train(own, this::validate);
      own.usedBatches[worker.index()] = peers.batches;
      own.busySeconds[worker.index()] = peers.busySeconds();
      if (own.reason != StopReason.DIVERGED) {
        if (isValidated) {
          boolean unused = validate(own.trace.get(own.trace.size() - 1).progress(), last);
        }
        double[] slice = Objects.requireNonNullElse(best, last);
        int numOwn = range.model.numFeatureParameters();
        WeightUpload.send(task, ring, slice, 0, numOwn, gradient.firstParameter());
        if (worker.index() == 0) {
          WeightUpload.send(task, ring, slice, numOwn, slice.length, model.numFeatureParameters());
        }
        own.hasSentWeights = true;
      }
      return own;
    }

    private boolean validate(Progress at, double[] slice) {
      double[] all = gradient.gather(slice);
      ValidationSums sums = new ValidationSums(model.labelKind());
      worker.heldOut().forEach(block -> ModelFamily.of(model).validate(model, block, all, sums));
      Validation scores = sums.allReduce(peers::sum).result();
      double[] verdict = new double[2];
      if (worker.index() == 0) {
        Verdict answer =
            task.ask(ring, "a validation", new Check(at, scores.loss(), scores.metric()));
        verdict[0] = answer.stops ? 1 : 0;
        verdict[1] = answer.isBest ? 1 : 0;
      }
      peers.sum(verdict);
      best = verdict[1] > 0 ? slice : best;
      return verdict[0] > 0;
    }
  }
}
