package dev.triptych.gossip.train;

import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Snapshot;
import dev.triptych.core.training.TracePoint;
import dev.triptych.gossip.rounds.Epoch.StatesLostException;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The evaluated means of a run so far, up to the one that reaches the target. */
final class GossipTrace {
  private final Objective objective;
  private final TrainingData data;
  private final @Nullable Double target;
  private final List<TracePoint> points = new ArrayList<>();
  private @Nullable Snapshot latest;

  GossipTrace(Objective objective, TrainingData data, @Nullable Double target) {
    this.objective = objective;
    this.data = data;
    this.target = target;
  }

  /** What an earlier run had evaluated. */
  void goOnFrom(List<TracePoint> earlier) {
    points.addAll(earlier);
  }

  /**
   * Evaluates a segment's means; those behind the one that reaches the target do not count.
   *
   * @param means in the order in which they were due
   * @param counted receives each mean that has become a trace point
   * @return whether one reaches the target
   */
  boolean add(List<Snapshot> means, Consumer<Snapshot> counted) {
    List<Snapshot> inOrder = inOrder(means);
    if (inOrder.isEmpty()) {
      return false;
    }
    int firstNew = points.size();
    points.addAll(SnapshotEvaluator.trace(objective, data, inOrder));
    int reached = TracePoint.firstAtOrBelow(target, points);
    int end = reached < 0 ? points.size() : reached + 1;
    points.subList(end, points.size()).clear();
    inOrder.subList(0, end - firstNew).forEach(counted);
    latest = inOrder.get(end - firstNew - 1);
    return reached >= 0;
  }

  /**
   * Each later in updates than the one before. Where nobody stops for a snapshot, two may have come
   * at once: the later one stands for both, but never for the start, where somebody may have
   * averaged before anybody's copy counts a step.
   */
  static List<Snapshot> inOrder(List<Snapshot> means) {
    List<Snapshot> ordered = new ArrayList<>();
    for (Snapshot mean : means) {
      Snapshot last = ordered.isEmpty() ? null : ordered.get(ordered.size() - 1);
      if (last == null || mean.progress().updates() > last.progress().updates()) {
        ordered.add(mean);
      } else if (last.progress().updates() > 0) {
        ordered.set(ordered.size() - 1, mean);
      }
    }
    return ordered;
  }

  List<TracePoint> points() {
    return List.copyOf(points);
  }

  /**
   * The mean that the run ends with.
   *
   * @throws IllegalStateException if there is none
   */
  Snapshot latest() {
    if (latest == null) {
      throw new StatesLostException();
    }
    return latest;
  }
}
