package dev.triptych.sync;

import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.timeline.SpanRecorder;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TracePoint;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * How a task that stayed has ended; the same updates and trace in all tasks. Travels to the driver,
 * so a plain class (Spark's Kryo serializer cannot read records). Arrays have 0 for the workers of
 * other tasks.
 */
final class TaskResult implements Serializable {
  final List<Point> trace = new ArrayList<>();
  // The final weights of model-parallel workers.
  final List<SparseWeights> slices = new ArrayList<>();
  final double[] busySeconds;
  final long[] begunBatches;
  final long[] usedBatches;
  StopReason reason = StopReason.COMPLETED;
  long updates;
  double seconds;
  long bytes;
  boolean hasSentWeights;
  @Nullable String failure;
  FailureKind failureKind = FailureKind.ERROR;
  // By worker; empty where nothing was recorded. Kryo cannot read an immutable map.
  final Map<Integer, SpanRecorder> recorders = new TreeMap<>();

  TaskResult(int numWorkers) {
    this.busySeconds = new double[numWorkers];
    this.begunBatches = new long[numWorkers];
    this.usedBatches = new long[numWorkers];
  }

  /** Combines the results of a task's model-parallel workers. */
  void takeOver(List<TaskResult> workers) {
    TaskResult first = workers.get(0);
    trace.addAll(first.trace);
    reason = first.reason;
    updates = first.updates;
    seconds = first.seconds;
    bytes = first.bytes;
    hasSentWeights = first.hasSentWeights;
    for (TaskResult each : workers) {
      slices.addAll(each.slices);
      recorders.putAll(each.recorders);
      PartialSum.addTo(busySeconds, each.busySeconds);
      Arrays.setAll(usedBatches, worker -> usedBatches[worker] + each.usedBatches[worker]);
    }
  }

  List<TracePoint> tracePoints() {
    return trace.stream()
        .map(point -> new TracePoint(point.progress(), point.objective(), null))
        .toList();
  }

  /** F at one moment. */
  static final class Point implements Serializable {
    private final long updates;
    private final double seconds;
    private final double epochs;
    private final long bytes;
    private final double objective;

    Point(Progress progress, double objective) {
      this.updates = progress.updates();
      this.seconds = progress.seconds();
      this.epochs = progress.epochs();
      this.bytes = progress.bytes();
      this.objective = objective;
    }

    Progress progress() {
      return new Progress(updates, seconds, epochs, bytes);
    }

    double objective() {
      return objective;
    }
  }
}
