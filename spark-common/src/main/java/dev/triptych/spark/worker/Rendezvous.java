package dev.triptych.spark.worker;

import static dev.triptych.core.Arguments.check;

import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * Where the tasks of a run find each other: nobody goes on before all N workers have joined. The
 * driver opens it at the run's {@link Desk}; tasks call {@link #join} and {@link #report}.
 * Thread-safe.
 */
public final class Rendezvous implements AutoCloseable {
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(30);

  private final Desk desk;
  private final int numWorkers;
  private final Duration maxWait;
  // By worker. Guarded by itself.
  private final TreeMap<Integer, Join> joined = new TreeMap<>();
  private final CompletableFuture<Void> allJoined = new CompletableFuture<>();
  private final AtomicLong updates = new AtomicLong();

  /**
   * Lets workers join at a desk, which is closed with this; the run may have more to ask there.
   *
   * @param numWorkers N
   * @param maxWait longest time that a task which has joined waits for the other workers
   */
  public Rendezvous(Desk desk, int numWorkers, Duration maxWait) {
    this.desk = desk;
    this.numWorkers = numWorkers;
    this.maxWait = maxWait;
    desk.answer(Join.class, this::joined);
    desk.answer(
        Report.class,
        report -> {
          updates.accumulateAndGet(report.updates(), Math::max);
          return CompletableFuture.completedFuture(new Question.Noted());
        });
  }

  /** A task's workers are here, at this address; answered when all workers are. */
  private record Join(List<Integer> workers, int attempt, Address address)
      implements Question<Members> {}

  /** How many updates a task has made. */
  private record Report(long updates) implements Question<Question.Noted> {}

  /** Addresses by worker. */
  private record Members(List<Address> addresses) {
    Map<Integer, Address> byWorker() {
      Map<Integer, Address> byWorker = new TreeMap<>();
      addresses.forEach(address -> byWorker.put(byWorker.size(), address));
      return byWorker;
    }
  }

  /**
   * In a task: joins the run and waits until all N workers have. A task that joins again, being a
   * retry, replaces its former address and does not wait when all have joined before.
   *
   * @param desk of the run
   * @param endpoint where peers reach this task
   * @param workers hosted by this task
   * @param attempt of this task, larger for each retry
   * @param maxWait as in the driver
   * @return address of every worker, in ascending order of worker
   * @throws dev.triptych.spark.transport.TransportException.RemoteFailureException if the driver
   *     refuses, or too few join in time: its message names the missing workers
   * @throws dev.triptych.spark.transport.TransportException if the driver cannot be reached
   * @throws org.apache.spark.TaskKilledException if Spark kills the task meanwhile
   */
  public static Map<Integer, Address> join(
      DeskAddress desk, Endpoint endpoint, int[] workers, int attempt, Duration maxWait)
      throws InterruptedException {
    Join join = new Join(IntStream.of(workers).boxed().toList(), attempt, endpoint.address());
    String what = "the join of workers " + Arrays.toString(workers);
    return TaskWait.forValue(desk.ask(endpoint, what, join, maxWait.plus(REPLY_TIMEOUT)))
        .byWorker();
  }

  /** In a task: tells the driver how many updates it has made; returns at once, and may be lost. */
  public static void report(DeskAddress desk, Endpoint endpoint, long updates) {
    var unused = desk.ask(endpoint, "a report", new Report(updates), REPLY_TIMEOUT);
  }

  /** For the tasks; ship it in their closure. */
  public DeskAddress address() {
    return desk.address();
  }

  /** Updates of the task that has reported most. */
  public long updates() {
    return updates.get();
  }

  /** Workers that have not joined yet, ascending. */
  List<Integer> missing() {
    synchronized (joined) {
      return IntStream.range(0, numWorkers).filter(w -> !joined.containsKey(w)).boxed().toList();
    }
  }

  /** Fails the tasks that still wait for others. */
  @Override
  public void close() {
    allJoined.completeExceptionally(new IllegalStateException(runId() + " is closed"));
    desk.close();
  }

  private CompletableFuture<Members> joined(Join join) {
    synchronized (joined) {
      for (int worker : join.workers()) {
        check(worker < numWorkers, "no worker %s in a run of %s workers", worker, numWorkers);
        int latest = joined.containsKey(worker) ? joined.get(worker).attempt() : 0;
        if (latest > join.attempt()) {
          throw new IllegalArgumentException(
              "worker %d joined in attempt %d already, attempt %d is outdated"
                  .formatted(worker, latest, join.attempt()));
        }
      }
      join.workers().forEach(worker -> joined.put(worker, join));
    }
    if (missing().isEmpty()) {
      allJoined.complete(null);
    }
    return allJoined
        .copy()
        .orTimeout(maxWait.toMillis(), TimeUnit.MILLISECONDS)
        .handle(
            (nothing, failure) -> {
              if (failure != null) {
                throw new IllegalStateException(
                    failure instanceof TimeoutException ? tooFew() : runId() + " is closed");
              }
              return members();
            });
  }

  private Members members() {
    synchronized (joined) {
      return new Members(joined.values().stream().map(Join::address).toList());
    }
  }

  private String tooFew() {
    return "%s: of %d workers these have not joined within %d ms: %s"
        .formatted(runId(), numWorkers, maxWait.toMillis(), missing());
  }

  private String runId() {
    return "run " + desk.address().runId();
  }
}
