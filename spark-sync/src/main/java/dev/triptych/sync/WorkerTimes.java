package dev.triptych.sync;

import dev.triptych.spark.worker.HostClock;
import dev.triptych.spark.worker.Worker;
import java.util.ArrayList;
import java.util.List;

/**
 * When the workers of some tasks did what in one step, on the {@link HostClock}; by worker, 0 for
 * those of other tasks. Workers of one task may fill in their own places at the same time.
 */
final class WorkerTimes {
  // When its task began, and when that had the weights.
  final long[] arrived;
  final long[] ready;
  // From the beginning of its first gradient to the end of its last.
  final long[] from;
  final long[] to;
  final double[] busySeconds;

  WorkerTimes(int numWorkers) {
    this.arrived = new long[numWorkers];
    this.ready = new long[numWorkers];
    this.from = new long[numWorkers];
    this.to = new long[numWorkers];
    this.busySeconds = new double[numWorkers];
  }

  /** For the workers of a task that begins now. */
  static WorkerTimes begin(List<Worker> workers) {
    WorkerTimes times = new WorkerTimes(workers.get(0).numWorkers());
    long now = HostClock.nanos();
    for (Worker worker : workers) {
      times.arrived[worker.index()] = now;
    }
    return times;
  }

  /** The weights are there. */
  void ready(List<Worker> workers) {
    long now = HostClock.nanos();
    for (Worker worker : workers) {
      ready[worker.index()] = now;
    }
  }

  /** A worker begins its gradient. */
  void begins(Worker worker) {
    if (from[worker.index()] == 0) {
      from[worker.index()] = HostClock.nanos();
    }
  }

  /** A worker has its gradient. */
  void ends(Worker worker, double seconds) {
    busySeconds[worker.index()] += seconds;
    to[worker.index()] = HostClock.nanos();
  }

  /** Notes a simulated worker that computes without waiting for its task or the weights. */
  void set(int worker, long begin, long end) {
    arrived[worker] = begin;
    ready[worker] = begin;
    from[worker] = begin;
    to[worker] = end;
  }

  /** Returns one row for each worker that has times. */
  ArrayList<long[]> pack() {
    ArrayList<long[]> rows = new ArrayList<>();
    for (int w = 0; w < arrived.length; w++) {
      if (arrived[w] != 0 || busySeconds[w] != 0) {
        rows.add(
            new long[] {
              w, arrived[w], ready[w], from[w], to[w], Double.doubleToLongBits(busySeconds[w])
            });
      }
    }
    return rows;
  }

  static WorkerTimes unpack(List<long[]> rows, int numWorkers) {
    WorkerTimes times = new WorkerTimes(numWorkers);
    for (long[] row : rows) {
      int w = (int) row[0];
      times.arrived[w] = row[1];
      times.ready[w] = row[2];
      times.from[w] = row[3];
      times.to[w] = row[4];
      times.busySeconds[w] = Double.longBitsToDouble(row[5]);
    }
    return times;
  }
}
