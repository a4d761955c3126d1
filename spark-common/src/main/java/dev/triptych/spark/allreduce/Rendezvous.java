package dev.triptych.spark.allreduce;

import static dev.triptych.core.Arguments.check;

import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.TransportException;
import dev.triptych.spark.worker.TaskWait;
import java.time.Duration;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Where the nodes of a ring find each other: nobody goes on before all have joined at the driver's
 * {@link Desk}. Thread-safe.
 */
final class Rendezvous {
  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(30);

  private final String runId;
  private final int numNodes;
  private final Duration maxWait;
  private final TreeMap<Integer, Address> joined = new TreeMap<>();
  private final CompletableFuture<Members> members = new CompletableFuture<>();

  private record Join(int node, Address address) implements Question<Members> {}

  private record Members(List<Address> addresses) {}

  /** Lets nodes join at a desk, where each waits at most {@code maxWait} for the others. */
  Rendezvous(Desk desk, int numNodes, Duration maxWait) {
    this.runId = desk.address().runId();
    this.numNodes = numNodes;
    this.maxWait = maxWait;
    desk.answer(Join.class, this::add);
  }

  /**
   * Joins from a task, and returns the addresses of all nodes in their order.
   *
   * @throws TransportException if the driver cannot be reached, or too few join in time
   */
  static List<Address> join(DeskAddress desk, Endpoint endpoint, int node, Duration maxWait)
      throws InterruptedException {
    Join join = new Join(node, endpoint.address());
    return TaskWait.forValue(
            desk.ask(endpoint, "the join of task " + node, join, maxWait.plus(REPLY_TIMEOUT)))
        .addresses;
  }

  /** Returns the nodes that have not joined yet, ascending. */
  synchronized List<Integer> missing() {
    return IntStream.range(0, numNodes).filter(node -> !joined.containsKey(node)).boxed().toList();
  }

  private synchronized CompletableFuture<Members> add(Join join) {
    check(
        join.node >= 0 && join.node < numNodes,
        "no task %s in a run of %s tasks",
        join.node,
        numNodes);
    joined.put(join.node, join.address);
    if (joined.size() == numNodes) {
      members.complete(new Members(List.copyOf(joined.values())));
    }
    return members
        .copy()
        .orTimeout(maxWait.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionally(
            timeout -> {
              throw new IllegalStateException(
                  "run %s: of %d tasks these have not joined within %d ms: %s"
                      .formatted(runId, numNodes, maxWait.toMillis(), missing()));
            });
  }
}
