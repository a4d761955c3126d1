package dev.triptych.core.plan;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.model.ItemFactors;
import java.util.Comparator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * How many copies of the model train, and on how many cores each. The rows have a share per core.
 */
public record Replicas(Choice<Integer> count, Choice<Integer> cores, ReplicaCosts costs) {

  /** Returns the replicas of async or gossip mode on ratings, or null for one worker per slot. */
  public static @Nullable Replicas ofRatings(
      Request request, ItemFactors model, int numUsers, long numRatings, Resources resources) {
    return of(
        request,
        ReplicaCosts.ofRatings(request.method().family(), model, numUsers, numRatings, resources));
  }

  /** Returns null if the run keeps one worker per task slot. */
  static @Nullable Replicas of(Request request, ReplicaCosts costs) {
    ReplicaRequest asked = request.replicas();
    Resources resources = costs.resources();
    Method.Family family = request.method().family();
    if (asked == null || !areWanted(request, resources)) {
      return null;
    }
    Choice<Integer> count = asked.count() != null ? asked.count() : count(family, costs);
    require(
        count.value() <= costs.numRows(),
        "numReplicas: expected at most one for each of the %d rows, got %d",
        costs.numRows(),
        count.value());
    if (asked.saved() != null) {
      return new Replicas(count, new Choice<>(asked.saved().cores(), Planner.RESUMED), costs);
    }
    int cores = costs.cores(count.value());
    return cores == 0 && asked.count() == null
        ? null
        : new Replicas(
            count,
            new Choice<>(
                Math.max(1, cores),
                cores * count.value() >= resources.numSlots()
                        || cores == resources.slotsPerExecutor()
                    ? "all task slots"
                    : costs.areLimitedByHeap(count.value())
                        ? "the heap holds no more gradients"
                        : "a mini-batch keeps no more busy"),
            costs);
  }

  /** Returns true if the run gets replicas, provided that they fit the heap. */
  static boolean areWanted(Request request, Resources resources) {
    Method.Family family = request.method().family();
    // Two workers in one JVM exchange every gradient for free.
    return request.replicas() != null
        && (family == Method.Family.SGD
            || family == Method.Family.SERVER
            || family.isAdaptiveGossip())
        && (request.replicas().count() != null || !resources.isLocal() || resources.numSlots() > 2);
  }

  private static Choice<Integer> count(Method.Family family, ReplicaCosts costs) {
    Resources resources = costs.resources();
    int least =
        (int)
            Math.min(
                costs.numRows(),
                family.isAdaptiveGossip() || (family.usesServers() && resources.isLocal()) ? 2 : 1);
    int most = (int) Math.max(least, Math.min(resources.numExecutors(), costs.numRows()));
    int best =
        IntStream.rangeClosed(least, most)
            .boxed()
            .min(Comparator.comparingDouble(costs::epoch))
            .orElseThrow();
    return new Choice<>(
        best,
        best > resources.numExecutors()
            ? "the minimum of this mode"
            : best == resources.numExecutors()
                ? "one per executor"
                : "more would cost more time than they save");
  }

  /** Returns the shares of the rows. */
  public Choice<Integer> workers() {
    return new Choice<>(count.value() * cores.value(), "the cores of the replicas");
  }
}
