package dev.triptych.sync;

import dev.triptych.core.timeline.SpanRecorder;
import dev.triptych.core.training.Cores;
import dev.triptych.spark.allreduce.RingAllReduce;
import dev.triptych.spark.allreduce.RowSum;
import dev.triptych.spark.worker.HostClock;
import dev.triptych.spark.worker.LentCores;
import dev.triptych.spark.worker.Rendezvous;
import dev.triptych.spark.worker.Worker;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Workers in tasks that stay, seen from one of them: it adds up what its own workers compute, then
 * all tasks add up among each other. With {@code reduce-scatter} each updates a slice of the sum
 * before all gather the slices, else each updates all of it. One thread.
 */
final class TaskWorkers implements Workers {
  private static final long REPORT_NANOS = 200_000_000;

  private final HostedWorkers hosted;
  private final RingAllReduce ring;
  private final StayingTask task;
  private final boolean isScattered;
  private final @Nullable BackupWorkers backups;
  private final StepTimeline timeline;
  private final TaskResult result;
  private double[] latest = new double[0];
  private double[] free = new double[0];
  private long sums;
  private long lastReport;

  TaskWorkers(TaskRun here, @Nullable BackupWorkers backups) {
    this.hosted = here.hosted();
    this.ring = here.ring();
    this.task = here.task();
    this.isScattered = task.plan().settings().aggregation() == Aggregation.REDUCE_SCATTER;
    this.backups = backups;
    this.timeline = here.timeline();
    this.result = here.result();
    if (backups == null) {
      hosted
          .workers()
          .forEach(worker -> timeline.with(worker.index(), SpanRecorder.MAX_SPLIT_SPANS));
    }
  }

  @Override
  public double[] sum(double[] shared, Round round, Update update) {
    // Replicas exchange too rarely to gain from buffers, and need the memory.
    double[] sum = round.rowWidth() > 0 ? new double[round.length()] : cleared(round.length());
    try {
      if (backups != null) {
        backups.addParts(sum, shared, round);
        exchange(sum, round, update);
      } else {
        WorkerTimes times = new WorkerTimes(result.busySeconds.length);
        hosted.addParts(sum, shared, round, times);
        long summed = HostClock.nanos();
        exchange(sum, round, update);
        count(round, times);
        timeline.addExchange(times, summed, HostClock.nanos());
      }
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new StayingTask.WorkerException(e);
    }
    if (!isScattered) {
      update.apply(sum, 0, sum.length);
    }
    sums++;

    report();
    return sum;
  }

  @Override
  public Cores cores() {
    return new LentCores(task.plan().maxWait());
  }

  @Override
  public boolean sharesMemory() {
    return true;
  }

  private void exchange(double[] sum, Round round, Update update) throws InterruptedException {
    if (round.rowWidth() > 0) {
      result.bytes += RowSum.sum(ring, sum, round.rowWidth());
      return;
    }
    // Of all tasks together, whatever the vector is cut into.
    result.bytes += 2L * (task.numTasks() - 1) * sum.length * Double.BYTES;
    if (isScattered) {
      ring.sum(sum, (from, to) -> update.apply(sum, from, to));
    } else {
      ring.sum(sum);
    }
  }

  private void count(Round round, WorkerTimes times) {
    PartialSum.addTo(result.busySeconds, times.busySeconds);
    for (Worker worker : hosted.workers()) {
      result.begunBatches[worker.index()] += round.numBatches();
      result.usedBatches[worker.index()] += round.numBatches();
    }
  }

  /** Two arrays take turns: what one sum returns is often what the next one shares. */
  private double[] cleared(int length) {
    double[] next = free.length == length ? free : new double[length];
    Arrays.fill(next, 0);
    free = latest;
    latest = next;
    return next;
  }

  private void report() {
    long now = System.nanoTime();
    if (now - lastReport > REPORT_NANOS) {
      lastReport = now;
      Rendezvous.report(task.driver(), ring.endpoint(), sums);
    }
  }
}
