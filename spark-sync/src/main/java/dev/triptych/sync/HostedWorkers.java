package dev.triptych.sync;

import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.worker.Pacer;
import dev.triptych.spark.worker.Worker;
import dev.triptych.spark.worker.WorkerThreads;
import java.util.List;

/** The workers that one Spark task hosts. */
record HostedWorkers(List<Worker> workers, Stragglers stragglers) {
  /** Adds what these workers compute for a sum, worker by worker, and notes their times. */
  void addParts(double[] sum, double[] shared, Workers.Round round, WorkerTimes times)
      throws Exception {
    if (!stragglers.isThrottled() || workers.size() == 1) {
      // Without delays to sleep through, threads would only compete for the task's one core.
      for (Worker worker : workers) {
        addPart(sum, shared, round, worker, times);
      }
      return;
    }
    List<double[]> parts =
        WorkerThreads.runAll(
            workers,
            worker -> {
              double[] own = new double[sum.length];
              addPart(own, shared, round, worker, times);
              return own;
            });
    parts.forEach(own -> PartialSum.addTo(sum, own));
  }

  /** Adds what one worker computes, and takes as long as a straggler has to. */
  void addPart(double[] sum, double[] shared, Workers.Round round, Worker worker, WorkerTimes times)
      throws InterruptedException {
    long numRows = worker.rows().numRows();
    double batch = round.batchSize() == 0 ? numRows : Math.min(round.batchSize(), numRows);
    Pacer pacer = new Pacer(stragglers, worker.index(), batch / numRows);
    times.begins(worker);
    long start = System.nanoTime();
    round.part().addTo(sum, shared, worker.index(), worker.rows());
    pacer.finish(round.firstBatch(), round.numBatches(), start);
    times.ends(worker, pacer.busySeconds());
  }
}
