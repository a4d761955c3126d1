package dev.triptych.core.plan;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.ReplicaCosts.TouchedFeatures;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * How many copies of the model train, and on how many cores each.
 *
 * @param workers the parts of the rows, of which each replica has at least one per core
 * @param shares of the rows, by replica; all are 1 unless an executor is slow
 */
public record Replicas(
    Choice<Integer> count,
    Choice<Integer> cores,
    Choice<Integer> workers,
    List<Integer> shares,
    ReplicaCosts costs) {

  /** The time that measuring the link and the messages takes. */
  private static final double MEASURING_NANOS = 1e9;

  /** Starting a replica on an executor that has not compiled its code yet. */
  private static final double WARM_UP_NANOS = 1e9;

  /** Returns the replicas of the data that a sample is this share of, or null for workers. */
  public static @Nullable Replicas ofWhole(
      Request request, Model model, DataSummary sample, double share, Resources resources) {
    RowKind rows = ModelFamily.of(model).rows();
    double shareOfRows = rows.hasExampleInEachValue() ? 1 : share;
    Layout.Input whole =
        new Layout.Input(
            new long[] {Math.round((double) sample.numRows() / shareOfRows)},
            sample.numFeatures(),
            Math.round((double) sample.numStored() / share),
            model.parametersPerFeature(),
            ModelFamily.of(model).numHiddenWeights(),
            false,
            Math.round((double) sample.layout().cacheBytes() / share),
            TouchedFeatures.UNKNOWN);
    return rows.replicas(request, whole, resources);
  }

  /** Returns null if the run keeps one worker per task slot. */
  public static @Nullable Replicas of(Request request, ReplicaCosts costs) {
    ReplicaRequest asked = request.replicas();
    Resources resources = costs.resources();
    if (asked == null || !areWanted(request, resources) || obstacle(request, costs) != null) {
      return null;
    }
    return required(request, costs);
  }

  /** Returns the replicas of a request that has no conflict with them. */
  public static Replicas required(Request request, ReplicaCosts costs) {
    ReplicaRequest asked = Objects.requireNonNull(request.replicas());
    Resources resources = costs.resources();
    Choice<Integer> count = count(request, costs);
    require(
        count.value() <= costs.numRows(),
        "%s: expected at most one for each of the %d rows, got %d",
        Setting.MODEL_REPLICAS,
        costs.numRows(),
        count.value());
    Choice<Integer> cores =
        asked.saved() != null
            ? new Choice<>(asked.saved().cores(), Planner.RESUMED)
            : Objects.requireNonNullElse(asked.cores(), cores(count.value(), costs));
    long slots = Math.min(resources.numSlots(), costs.numRows()) / count.value();
    return new Replicas(
        count,
        cores,
        request.rows().areShared() && slots > cores.value()
            ? new Choice<>(count.value() * (int) slots, "full passes use every task slot")
            : new Choice<>(count.value() * cores.value(), "the cores of the replicas"),
        shares(request, count.value(), cores.value(), costs),
        costs);
  }

  private static List<Integer> shares(Request request, int count, int cores, ReplicaCosts costs) {
    List<Integer> shares = speeds(request, costs).shares(count, costs.resources().numExecutors());
    return cores * shares.stream().mapToLong(share -> share).sum() <= costs.numRows()
        ? shares
        : Collections.nCopies(count, 1);
  }

  /** Returns the speeds that may change the result. Any run prefers the fast executors. */
  private static ExecutorSpeeds speeds(Request request, ReplicaCosts costs) {
    return request.rows().balancing() == Request.Balancing.BY_SPEED
        ? costs.resources().speeds()
        : ExecutorSpeeds.EQUAL;
  }

  /** Returns true if messages need not be small. */
  public boolean handOverArrays(Request request) {
    return costs.resources().isLocal() && !request.rows().isSpread();
  }

  private static Choice<Integer> cores(int count, ReplicaCosts costs) {
    Resources resources = costs.resources();
    int cores = costs.cores(count);
    return new Choice<>(
        cores,
        cores * count >= resources.numSlots() || cores == resources.slotsPerExecutor()
            ? "all task slots"
            : costs.areLimitedByHeap(count)
                ? "the heap holds no more gradients"
                : "a mini-batch keeps no more busy");
  }

  /**
   * Returns true if the run gets replicas unless there is an obstacle. Where modes share a local
   * layout, each slot stands for a machine.
   */
  static boolean areWanted(Request request, Resources resources) {
    return request.suitsReplicas()
        && (Objects.requireNonNull(request.replicas()).count() != null
            || !resources.isLocal()
            || !request.rows().isSpread());
  }

  /** Returns null, or why the default has no replicas. */
  static @Nullable String obstacle(Request request, ReplicaCosts costs) {
    ReplicaRequest asked = Objects.requireNonNull(request.replicas());
    if (asked.conflict() != null) {
      return asked.conflict() + " rules out replicas";
    } else if (asked.count() != null) {
      return null;
    } else if (!costs.fitsHeap(count(request, costs).value())) {
      return "a replica would not fit the heap";
    }
    return request.output().streamsWeights()
            && costs.family().usesServers()
            && (costs.numFeatures() > costs.numStored()
                || costs.numWeights() > CostModel.MAX_COLLECTED_WEIGHTS)
        ? "so many weights stay on the servers"
        : null;
  }

  private static Choice<Integer> count(Request request, ReplicaCosts costs) {
    Choice<Integer> asked = Objects.requireNonNull(request.replicas()).count();
    Resources resources = costs.resources();
    Method.Family family = costs.family();
    if (asked != null) {
      return asked;
    } else if (request.rows().isSpread()) {
      return new Choice<>(
          (int) Math.min(costs.numRows(), Math.max(2, resources.numExecutors())),
          "a comparison uses every executor");
    }
    int least =
        (int)
            Math.min(
                costs.numRows(),
                family.isAdaptiveGossip() || (family.usesServers() && resources.isLocal()) ? 2 : 1);
    int most = (int) Math.max(least, Math.min(resources.numExecutors(), costs.numRows()));
    ExecutorSpeeds speeds = speeds(request, costs);
    int best = fastest(least, most, costs, speeds);
    int holdingRows = Math.min(most, costs.executorsForRows());
    if (best < holdingRows) {
      return new Choice<>(
          fastest(holdingRows, most, costs, speeds),
          "the rows need the memory of "
              + (holdingRows == most ? "all" : holdingRows)
              + " executors");
    }
    return new Choice<>(
        best,
        best > resources.numExecutors()
            ? "the minimum of this mode"
            : best == resources.numExecutors()
                ? "one per executor"
                : "more would cost more time than they save");
  }

  private static int fastest(int least, int most, ReplicaCosts costs, ExecutorSpeeds speeds) {
    return IntStream.rangeClosed(least, most)
        .boxed()
        .min(Comparator.comparingDouble(count -> costs.epoch(count, speeds)))
        .orElseThrow();
  }

  /**
   * Returns true if measuring the link and the messages, and planning again, can pay in one epoch.
   */
  public boolean dependOnNetwork() {
    return costs.resources().numExecutors() > 1
        && costs.gainFromFreeLinks(count.value()) > MEASURING_NANOS;
  }

  /** Returns the time that one replica needs to continue on another executor. */
  public double movingNanos() {
    double bytes = (double) costs.cacheBytes() / count.value();
    return WARM_UP_NANOS + 1e9 * bytes / costs.resources().linkBytesPerSecond();
  }

  /** Returns true if there is no choice of executors. */
  public boolean areOnEveryExecutor() {
    return count.value() >= costs.resources().numExecutors();
  }

  /** Returns the same replicas for another run on their rows, or null if that cannot use them. */
  @Nullable Replicas inRun(Request request) {
    return request.suitsReplicas() && Objects.requireNonNull(request.replicas()).conflict() == null
        ? new Replicas(count, cores, workers, shares, costs.inMode(request.method().family()))
        : null;
  }
}
