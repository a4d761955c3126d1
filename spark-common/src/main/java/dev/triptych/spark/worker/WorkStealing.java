package dev.triptych.spark.worker;

import dev.triptych.core.stealing.Lease;
import dev.triptych.core.stealing.WorkScheduler;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.data.PeerRows;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The driver's side of work stealing in one run, which answers the workers' requests for leases.
 * Thread-safe.
 */
public final class WorkStealing implements AutoCloseable {
  /** In local mode, workers call the scheduler directly. */
  static final Map<String, WorkStealing> LOCAL = new ConcurrentHashMap<>();

  private final String runId = "stealing-" + UUID.randomUUID();
  private final WorkScheduler scheduler;
  private final @Nullable Desk desk;
  private final StealingClient client;

  /** A request for a lease, as a message. */
  record Ask(Lease.Request request) implements Question<Lease> {}

  private WorkStealing(
      TrainingData data, RunSettings run, int pushEvery, boolean isCompact, double epochs) {
    PeerRows peers = new PeerRows(data, isCompact);
    scheduler = WorkScheduler.of(run, peers.rowsPerBlock(), pushEvery, epochs);
    if (data.blocks().context().isLocal()) {
      desk = null;
      LOCAL.put(runId, this);
    } else {
      desk = Desk.open(runId);
      desk.answer(Ask.class, ask -> CompletableFuture.completedFuture(lease(ask.request)));
    }
    client = new StealingClient(runId, desk == null ? null : desk.address(), peers, run);
  }

  /**
   * Returns null if the rows stay with their workers.
   *
   * @param isCompact whether the workers have rows over their own features
   * @param epochs that a resumed run has already done
   */
  public static @Nullable WorkStealing open(
      TrainingData data, RunSettings run, int pushEvery, boolean isCompact, double epochs) {
    return WorkScheduler.applies(run, data.rowsPerWorker())
        ? new WorkStealing(data, run, pushEvery, isCompact, epochs)
        : null;
  }

  /** Returns what the tasks need. */
  public StealingClient client() {
    return client;
  }

  synchronized Lease lease(Lease.Request request) {
    return scheduler.lease(request);
  }

  /** Returns what has been stolen so far. */
  public synchronized WorkScheduler.Tally tally() {
    return scheduler.tally();
  }

  @Override
  public void close() {
    LOCAL.remove(runId);
    if (desk != null) {
      desk.close();
    }
  }
}
