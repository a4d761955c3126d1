package dev.triptych.sync;

import dev.triptych.core.timeline.Activity;
import dev.triptych.core.timeline.SpanRecorder;
import dev.triptych.spark.allreduce.RingAllReduce;
import dev.triptych.spark.worker.HostClock;
import dev.triptych.spark.worker.Pacer;
import dev.triptych.spark.worker.Rendezvous;
import dev.triptych.spark.worker.Worker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Connects a model-parallel worker in a Spark task to the others. The task's first worker adds up
 * the arrays of its fellow threads, and represents them in the ring.
 */
final class TaskPeers extends ColumnPeers {
  private static final long REPORT_NANOS = 200_000_000;

  private final StayingTask task;
  private final RingAllReduce ring;
  private final List<TaskPeers> hosted;
  private final int worker;
  private final BlockingQueue<double[]> terms = new LinkedBlockingQueue<>();
  private final BlockingQueue<double[]> sums = new LinkedBlockingQueue<>();
  // An exchange that takes longer than the shortest of its length has waited for another worker.
  private final Map<Integer, Long> shortestByLength = new HashMap<>();
  private @Nullable Pacer pacer;
  private long exchangeNanos;
  private long lastReport;

  private TaskPeers(StayingTask task, RingAllReduce ring, List<TaskPeers> hosted, int worker) {
    super(
        new StepTimeline(task.clockNanos()).with(worker, SpanRecorder.MAX_SPANS), task.numTasks());
    this.task = task;
    this.ring = ring;
    this.hosted = hosted;
    this.worker = worker;
  }

  /** Returns the connections of a task's workers, in their order. */
  static List<TaskPeers> of(StayingTask task, List<Worker> workers, RingAllReduce ring) {
    List<TaskPeers> hosted = new ArrayList<>();
    workers.forEach(worker -> hosted.add(new TaskPeers(task, ring, hosted, worker.index())));
    return hosted;
  }

  @Override
  long now() {
    return HostClock.nanos();
  }

  @Override
  void allReduce(double[] values, boolean isTimed) {
    long begin = now();
    try {
      if (Thread.interrupted()) { // A lone worker never blocks, and would not notice otherwise.
        throw new InterruptedException();
      }
      if (hosted.get(0) == this) {
        lead(values);
      } else {
        terms.add(values);
        take(sums);
      }
    } catch (InterruptedException e) {
      throw new StayingTask.WorkerException(e);
    }
    if (isTimed) {
      long end = now();
      exchangeNanos += end - begin;
      long transfer = shortestByLength.merge(values.length, end - begin, Math::min);
      timeline.record(Activity.WAITING, begin);
      timeline.record(Activity.COMMUNICATING, end - transfer);
      timeline.record(Activity.COMPUTING, end);
    }
  }

  private void lead(double[] values) throws InterruptedException {
    double[][] others = new double[hosted.size()][];
    for (int k = 1; k < others.length; k++) {
      others[k] = take(hosted.get(k).terms);
      PartialSum.addTo(values, others[k]);
    }
    ring.sum(values);
    for (int k = 1; k < others.length; k++) {
      System.arraycopy(values, 0, others[k], 0, values.length);
      hosted.get(k).sums.add(others[k]);
    }
    if (now() - lastReport > REPORT_NANOS) {
      lastReport = now();
      Rendezvous.report(task.driver(), ring.endpoint(), batches);
    }
  }

  /** Waits longer than the ring does, which names the missing task. */
  private double[] take(BlockingQueue<double[]> queue) throws InterruptedException {
    Duration limit = task.plan().maxWait().multipliedBy(3);
    double[] values = queue.poll(limit.toNanos(), TimeUnit.NANOSECONDS);
    if (values == null) {
      throw new IllegalStateException("a worker in this task was silent for " + limit);
    }
    return values;
  }

  @Override
  void compute(long batch, double share, Runnable gradient) {
    if (pacer == null) {
      pacer = new Pacer(task.plan().settings().run().stragglers(), worker, share);
    }
    long start = System.nanoTime() - exchangeNanos;
    gradient.run();
    try {
      pacer.finish(batch, start + exchangeNanos); // Waiting for others is not slowed down.
    } catch (InterruptedException e) {
      throw new StayingTask.WorkerException(e);
    }
  }

  double busySeconds() {
    return pacer == null ? 0 : pacer.busySeconds();
  }
}
