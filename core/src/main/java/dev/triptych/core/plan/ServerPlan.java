package dev.triptych.core.plan;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.OuterStep;
import dev.triptych.core.training.Decision;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Where the parameter servers of a run live, unless the user has chosen.
 *
 * @param hasBackups whether each shard has a copy on another executor
 * @param serverBytes on the driver, or on each executor
 * @param minServers the fewest whose heaps hold the shards, because busy executors may start none
 * @param avoided the slow executors, if the others have room for all shards
 */
public record ServerPlan(
    Choice<Boolean> areOnExecutors,
    int numShards,
    Choice<Boolean> hasBackups,
    double serverBytes,
    int minServers,
    Set<String> avoided) {

  /** The share of its process's heap that a server may take. */
  private static final double HEAP_SHARE = 0.5;

  /** The best snapshot and the latest one. */
  private static final int SNAPSHOTS = 2;

  /** A server holds a shard and a backup, and after a loss both again, as state in transit. */
  private static final int SHARDS_WITH_BACKUPS = 4;

  /** The time in which a server receives and answers an empty message. */
  private static final double SECONDS_PER_MESSAGE = 2e-5;

  /**
   * Plans the servers of an async plan.
   *
   * @param savedShards null unless the run resumes a checkpoint
   * @param mayBackUp false if the user has asked for no backups
   * @throws dev.triptych.core.InvalidInputException if the model fits neither place
   */
  public static ServerPlan of(
      Plan plan,
      Workload work,
      Resources resources,
      @Nullable Integer savedShards,
      boolean mayBackUp) {
    int numExecutors = resources.numExecutors();
    // Servers allocate only the pages that are used.
    boolean usesAll =
        !plan.request().output().streamsWeights() || !plan.family().has(ModelFamily.Trait.LINEAR);
    double least = bytesPerWeight(plan, 1) * (double) work.numWeights();
    double bytes = bytesOfAllShards(plan);
    double onDriver = HEAP_SHARE * (double) resources.driverHeapBytes();
    double onExecutor = HEAP_SHARE * (double) resources.executorHeapBytes();
    Choice<Boolean> place =
        resources.isLocal()
            ? new Choice<>(false, "")
            : plan.request().fillsTableFromServers(work.numWeights())
                ? new Choice<>(true, "a large table stays off the driver")
                : bytes > onDriver && numExecutors * onExecutor > onDriver
                    ? new Choice<>(true, "the driver's heap is too small")
                    : plan.steps().outgrowsDriverLink(plan.request(), work, resources)
                        ? new Choice<>(true, "the driver's link would be the limit")
                        : new Choice<>(false, "its link and heap suffice");
    Set<String> avoided =
        place.value() ? avoided(plan, numExecutors, bytes / onExecutor) : Set.of();
    int numServers = numExecutors - avoided.size();
    int numShards =
        savedShards != null
            ? savedShards
            : place.value() ? usefulShards(work, resources, numServers) : 1;
    double share = place.value() ? shareOfExecutor(numShards, numServers) : 1;
    require(
        !usesAll || least * share <= (place.value() ? onExecutor : onDriver),
        "the parameter servers cannot hold %,d weights and their optimizer state in half of the heap; raise %s to %dm%s",
        work.numWeights(),
        place.value() ? "spark.executor.memory" : "spark.driver.memory",
        (long) Math.ceil(bytes * share / HEAP_SHARE / (1 << 20)),
        resources.isLocal() ? "" : ", or add executors");
    Choice<Boolean> backups =
        !place.value() || numServers == 1 || !mayBackUp
            ? new Choice<>(false, "")
            : SHARDS_WITH_BACKUPS * bytes * share <= onExecutor
                ? new Choice<>(true, "")
                : new Choice<>(false, "backups would not fit");
    double shardsPerServer = Math.max(1, Math.floor(onExecutor / (bytes / numShards)));
    int minServers =
        usesAll && place.value()
            ? (int) Math.min(numServers, Math.ceil(numShards / shardsPerServer))
            : 1;
    return new ServerPlan(
        place, numShards, backups, (backups.value() ? 2 : 1) * bytes * share, minServers, avoided);
  }

  /**
   * Returns the slow executors, because every worker waits for every shard. The others must have
   * room, and a run that trains on a slow one keeps its backups.
   */
  private static Set<String> avoided(Plan plan, int numExecutors, double numFilled) {
    if (!(plan.steps() instanceof ReplicaPlan local)) {
      return Set.of();
    }
    List<ExecutorSpeeds.Executor> slow = local.replicas().costs().resources().speeds().slow();
    return numExecutors - slow.size() >= Math.max(numFilled, Math.min(2, local.count()))
        ? slow.stream().map(ExecutorSpeeds.Executor::id).collect(Collectors.toSet())
        : Set.of();
  }

  /** Describes servers that the user has placed in the driver or in the executors. */
  public static ServerPlan given(
      Plan plan, boolean areOnExecutors, int numShards, boolean hasBackups, Resources resources) {
    double share = areOnExecutors ? shareOfExecutor(numShards, resources.numExecutors()) : 1;
    return new ServerPlan(
        new Choice<>(areOnExecutors, Choice.SET),
        numShards,
        new Choice<>(hasBackups, ""),
        (hasBackups ? 2 : 1) * bytesOfAllShards(plan) * share,
        1,
        Set.of());
  }

  /** Every push goes to every shard, so a shard's weights must outweigh handling a message. */
  private static int usefulShards(Workload work, Resources resources, int numServers) {
    double seconds = 2.0 * Double.BYTES * work.numWeights() / resources.linkBytesPerSecond();
    int most = Math.min(numServers, work.data().numFeatures());
    return (int) Math.min(most, Math.max(2, seconds / SECONDS_PER_MESSAGE));
  }

  private static double bytesOfAllShards(Plan plan) {
    return bytesPerWeight(plan, SNAPSHOTS) * plan.transform().objective().model().numParameters();
  }

  /** Averaging optimizers keep float32, and the sums of squares of replicas stay with them. */
  private static double bytesPerWeight(Plan plan, int numSnapshots) {
    Optimizer optimizer = plan.trainerSteps().optimizer();
    int state = optimizer instanceof OuterStep ? 1 : optimizer.numStateVectors();
    return (1.0 + state + numSnapshots) * (optimizer.averages() ? Float.BYTES : Double.BYTES);
  }

  private static double shareOfExecutor(int numShards, int numServers) {
    return Math.ceil((double) numShards / numServers) / numShards;
  }

  /** Returns the smallest heap that allows these servers, also while they replace a lost one. */
  double minHeapBytes() {
    return serverBytes * (hasBackups.value() ? SHARDS_WITH_BACKUPS / 2.0 : 1) / HEAP_SHARE;
  }

  Decision line() {
    boolean onExecutors = areOnExecutors.value();
    return new Decision(
        "Servers",
        text(
            "%d %s %s, about %s MB%s",
            numShards,
            numShards == 1 ? "shard" : "shards",
            !onExecutors
                ? "in the driver"
                : hasBackups.value() ? "with backups in the executors" : "in the executors",
            ReplicaPlan.megabytes(serverBytes),
            onExecutors ? " per executor" : ""),
        areOnExecutors.reason()
            + (avoided.isEmpty() ? "" : "; none on a slow host")
            + (hasBackups.reason().isEmpty() ? "" : "; " + hasBackups.reason()));
  }
}
