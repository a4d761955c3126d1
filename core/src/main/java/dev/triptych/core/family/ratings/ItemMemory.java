package dev.triptych.core.family.ratings;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.Method;
import dev.triptych.core.plan.Resources;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses gradient methods on item factors that would exhaust a heap. Sizes are float64 copies of
 * the factors, as measured at the peak of a fit. Internal; public for the estimator.
 *
 * @param count of the replicas, or of the workers if there are none
 */
public record ItemMemory(
    Method.Family mode, ItemFactors model, boolean hasReplicas, int count, Resources resources) {
  /** The start, the best and the latest weights, and their projection for validation. */
  private static final int ON_DRIVER = 5;

  /** The broadcast weights that are evaluated. */
  private static final int ON_EXECUTOR = 3;

  /** The equations and the message of a user who has rated all items. */
  private static final int BUSIEST_USER = 6;

  /**
   * State and snapshots. On a cluster, {@link dev.triptych.core.plan.ServerPlan} finds room for
   * them.
   */
  private static final int LOCAL_SERVERS = 7;

  /** Explicit ratings have sparse messages, and an async worker keeps no copy of its own. */
  private static final int SPARSE_REPLICA = 2;

  private static final int DENSE_REPLICA = 8;
  private static final int GOSSIP_WORKER = 12;

  /** What an idle Spark keeps. */
  private static final double IDLE_BYTES = 1e8;

  /** Describes a run on rows in this layout. */
  public static ItemMemory of(
      Method.Family mode, ItemFactors model, Layout layout, Resources resources) {
    return new ItemMemory(mode, model, layout.replicas() != null, layout.numTrainers(), resources);
  }

  /**
   * Throws an {@code InvalidInputException} that names the setting to raise.
   *
   * @param longestRow the most ratings of one user; asked only if the answer depends on it
   */
  public void check(IntSupplier longestRow) {
    if (mode.isSync() || shortage(model.numFeatures()) == null) {
      return;
    }
    // Counting needs the shuffled ratings, which a far too small heap would not survive.
    String message =
        shortage(0) != null ? shortage(model.numFeatures()) : shortage(longestRow.getAsInt());
    require(message == null, "%s", message);
  }

  private @Nullable String shortage(int longestRow) {
    int each =
        mode.usesServers() && !model.loss().isImplicit()
            ? (hasReplicas ? SPARSE_REPLICA : 0)
            : mode.usesServers() || hasReplicas ? DENSE_REPLICA : GOSSIP_WORKER;
    double onExecutor =
        ON_EXECUTOR
            + each * Math.ceil((double) count / resources.numExecutors())
            + BUSIEST_USER * (double) longestRow / model.numFeatures();
    double ofTasks = onExecutor + (mode.usesServers() ? LOCAL_SERVERS : 0);
    String ofDriver =
        shortage(
            ON_DRIVER + (resources.isLocal() ? ofTasks : 0),
            resources.driverHeapBytes(),
            "spark.driver.memory");
    return ofDriver != null || resources.isLocal()
        ? ofDriver
        : shortage(onExecutor, resources.executorHeapBytes(), "spark.executor.memory");
  }

  private @Nullable String shortage(double numCopies, long heapBytes, String setting) {
    double bytes = IDLE_BYTES + numCopies * Double.BYTES * model.numParameters();
    return bytes <= (double) heapBytes
        ? null
        : Choice.text(
            "the factors of %,d items do not fit the heap in this mode; raise %s to %dm, lower the rank, or use mode sync",
            model.numFeatures(), setting, (long) Math.ceil(bytes / (1 << 20)));
  }
}
