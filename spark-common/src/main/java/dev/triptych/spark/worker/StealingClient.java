package dev.triptych.spark.worker;

import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.stealing.Lease;
import dev.triptych.core.stealing.LeasedSteps;
import dev.triptych.core.stealing.WorkScheduler.Chunk;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.data.PeerRows;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.TransportException.ConnectionLostException;
import java.io.Serializable;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.TaskKilledException;
import org.jspecify.annotations.Nullable;

/** The tasks' side of {@link WorkStealing}. */
public final class StealingClient implements Serializable {
  private static final long serialVersionUID = 1L;

  private static final long RECONNECT_MILLIS = 100;

  private final String runId;
  private final @Nullable DeskAddress desk;
  private final PeerRows peers;
  private final RunSettings run;

  StealingClient(String runId, @Nullable DeskAddress desk, PeerRows peers, RunSettings run) {
    this.runId = runId;
    this.desk = desk;
    this.peers = peers;
    this.run = run;
  }

  /**
   * Returns the steps of a worker, for one thread.
   *
   * @param makers says how to train on the rows of this or another worker
   */
  public <T> LongFunction<T> steps(
      Worker worker,
      TaskContext task,
      Endpoint endpoint,
      Function<Worker, LeasedSteps.Maker<T>> makers) {
    return new LeasedSteps<>(
        run,
        new Requests(worker.index(), endpoint),
        owner -> {
          Worker rows = owner == worker.index() ? worker : peer(owner, worker.numWorkers(), task);
          return new LeasedSteps.Rows<>(rows.rows(), makers.apply(rows));
        });
  }

  private Worker peer(int owner, int numWorkers, TaskContext task) {
    Worker whole = new Worker(owner, numWorkers, 0, peers.rows(owner, task), null);
    CompactBlock columns = peers.columns(owner, task);
    return columns == null ? whole : whole.over(columns);
  }

  private final class Requests implements LeasedSteps.Scheduler {
    private final int worker;
    private final Endpoint endpoint;

    Requests(int worker, Endpoint endpoint) {
      this.worker = worker;
      this.endpoint = endpoint;
    }

    @Override
    public Supplier<Lease> request(long step, @Nullable Chunk wanted) {
      OptionalLong bytes = wanted == null ? OptionalLong.empty() : Transfers.take(runId, wanted);
      Lease.Request request =
          new Lease.Request(
              worker,
              SparkEnv.get().executorId(),
              step,
              bytes.isPresent() ? wanted : null,
              bytes.orElse(0));
      if (desk == null) {
        WorkStealing local = WorkStealing.LOCAL.get(runId);
        if (local == null) {
          throw new TaskKilledException("its run has ended");
        }
        Lease lease = local.lease(request);
        return () -> lease;
      }
      CompletableFuture<Lease> answer = ask(desk, request);
      return () -> await(answer, () -> ask(desk, request));
    }

    private CompletableFuture<Lease> ask(DeskAddress driver, Lease.Request request) {
      return driver.ask(
          endpoint,
          "the next rows of worker " + worker,
          new WorkStealing.Ask(request),
          run.maxWait());
    }

    @Override
    public void fetch(Chunk chunk) {
      Transfers.start(runId, chunk, peers.blocksOf(chunk));
    }
  }

  /** Repeats a request whose connection was lost; the scheduler answers it with the same lease. */
  private Lease await(CompletableFuture<Lease> first, Supplier<CompletableFuture<Lease>> again) {
    long deadline = System.nanoTime() + run.maxWait().toNanos();
    try {
      for (CompletableFuture<Lease> answer = first; ; answer = again.get()) {
        try {
          return TaskWait.forValue(answer);
        } catch (ConnectionLostException e) {
          if (System.nanoTime() - deadline > 0) {
            throw e;
          }
          Thread.sleep(RECONNECT_MILLIS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for a lease", e);
    }
  }
}
