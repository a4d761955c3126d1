package dev.triptych.sync;

import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.worker.HostClock;
import dev.triptych.spark.worker.Pacer;
import dev.triptych.spark.worker.TaskWait;
import dev.triptych.spark.worker.Worker;
import dev.triptych.sync.StepTimeline.Turn;
import java.util.ArrayList;
import java.util.List;

/** The workers that one Spark task hosts. */
record HostedWorkers(List<Worker> workers, Stragglers stragglers) {
  /** Adds what these workers compute for a sum, worker by worker, and returns when they did. */
  List<Turn> addParts(double[] sum, double[] shared, Workers.Round round) throws Exception {
    List<Turn> turns = new ArrayList<>(workers.size());
    if (!stragglers.isThrottled() || workers.size() == 1) {
      // Without delays to sleep through, threads would only compete for the task's one core.
      for (Worker worker : workers) {
        turns.add(addPart(sum, shared, round, worker));
      }
      return turns;
    }
    for (Part part : TaskWait.forWorkers(workers, worker -> part(shared, round, worker))) {
      Workers.addTo(sum, part.values);
      turns.add(part.turn);
    }
    return turns;
  }

  /** One worker's term of a sum. */
  @SuppressWarnings("ArrayRecordComponent")
  record Part(double[] values, Turn turn) {}

  Part part(double[] shared, Workers.Round round, Worker worker) throws InterruptedException {
    double[] values = new double[round.length()];
    return new Part(values, addPart(values, shared, round, worker));
  }

  /** Adds what one worker computes, and takes as long as a straggler has to. */
  private Turn addPart(double[] sum, double[] shared, Workers.Round round, Worker worker)
      throws InterruptedException {
    Pacer pacer = new Pacer(stragglers, worker.index(), round.shareOf(worker.rows().numRows()));
    long from = HostClock.nanos();
    long start = System.nanoTime();
    round.part().addTo(sum, shared, worker.index(), worker.rows());
    pacer.finish(round.firstBatch(), round.numBatches(), start);
    return new Turn(worker.index(), from, HostClock.nanos());
  }
}
