package dev.triptych.gossip.train;

import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.gossip.exchange.EpochClient;
import dev.triptych.gossip.exchange.NodeTransport;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.EpochRequest.Complaint;
import dev.triptych.gossip.rounds.Neighbourhood;
import dev.triptych.gossip.train.NodeWorker.EpochWork;
import dev.triptych.spark.rdd.BlockStore;
import dev.triptych.spark.rdd.HeapReservation;
import dev.triptych.spark.stealing.StealingClient;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.worker.TaskBody;
import dev.triptych.spark.worker.Worker;
import dev.triptych.spark.worker.WorkerThreads;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import org.apache.spark.TaskContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One task of a run: arrives for each epoch, opens a transport for it, waits until all members are
 * ready, and runs its own nodes. When a member is lost or comes back the epoch ends and the task
 * arrives again; in the end all tasks arrive once more, so that nobody leaves while others need it.
 *
 * @param driver where the tasks find their driver
 * @param stealing null if the rows stay with their nodes
 */
record GossipTask(Segment segment, DeskAddress driver, @Nullable StealingClient stealing)
    implements TaskBody<SegmentResult> {
  private static final Logger log = LoggerFactory.getLogger(GossipTask.class);

  /** With gradient tracking, including messages and snapshots. */
  private static final long NODE_BYTES_PER_PARAMETER = 144;

  @Override
  public SegmentResult run(List<Worker> workers) throws Exception {
    boolean inRounds = segment.settings().algorithm() instanceof RoundAlgorithm;
    String runId = driver.runId();
    SegmentResult result = new SegmentResult();
    List<NodeWorker> nodes = new CopyOnWriteArrayList<>(); // also read by the client's thread
    List<PairWorker> inPairs = new ArrayList<>();
    long numBytes =
        NODE_BYTES_PER_PARAMETER * workers.size() * segment.objective().model().numParameters();
    try (HeapReservation unused = new HeapReservation(numBytes);
        Endpoint endpoint = Endpoint.open("task of run " + runId);
        SegmentEnd end =
            new SegmentEnd(
                segment, driver, endpoint, workers.stream().map(Worker::index).toList())) {
      for (Worker worker : workers) {
        if (inRounds) {
          nodes.add(new RoundWorker(segment, end, worker));
        } else {
          inPairs.add(
              new PairWorker(
                  segment,
                  end,
                  worker,
                  gradients(worker, endpoint),
                  driver,
                  endpoint,
                  steps -> inPairs.forEach(node -> node.progressed(steps))));
        }
      }
      nodes.addAll(inPairs);
      end.watch();
      boolean finished;
      try (EpochClient client =
          new EpochClient(
              driver,
              endpoint,
              TaskContext.get().taskAttemptId(),
              workers.stream().mapToInt(Worker::index).toArray(),
              () -> nodes.stream().mapToLong(NodeWorker::sentRound).toArray())) {
        try {
          Epoch epoch = client.arrive(rounds(nodes));
          while (epoch != null) {
            if (epoch.handovers().isEmpty() && nodes.stream().anyMatch(NodeWorker::lacksState)) {
              result.mustRepeat = true;
              client.stop("a node's state is lost");
              break;
            }
            epoch = run(epoch, client, workers, nodes);
          }
        } catch (NodeFailedException e) {
          if (!inRounds) {
            throw e; // the others go on, and Spark tries again
          }
          log.error("run {}", runId, e);
          result.failure = e.getMessage();
          client.stop("failed at " + e.getMessage());
        }
        finished = client.isFinished();
      }
      end.poll();
      drain(nodes, finished, result, end.output(), endpoint);
    }
    return result;
  }

  private LongFunction<BiConsumer<double[], double[]>> gradients(Worker worker, Endpoint endpoint) {
    var maker = LocalGradient.of(segment.objective());
    return stealing == null
        ? maker.over(worker.batches(segment.run()))
        : stealing.steps(worker, TaskContext.get(), endpoint, owner -> maker);
  }

  /** Moves the nodes into the result one by one, so that the sums can reuse their memory. */
  private void drain(
      List<NodeWorker> nodes,
      boolean finished,
      SegmentResult result,
      BlockStore output,
      Endpoint endpoint)
      throws InterruptedException {
    while (!nodes.isEmpty()) {
      nodes.remove(0).addTo(result, finished);
      if (!result.states.isEmpty()
          && !DriverLimit.allowsStates(segment.objective(), segment.run())) {
        result.storeStates(output, BlockNumbers.reserve(driver, endpoint, result.states.size()));
      }
    }
    if (!DriverLimit.allowsVectors(segment.objective(), segment.run(), result.sums.size())) {
      result.storeSums(output, BlockNumbers.reserve(driver, endpoint, result.sums.size()));
    }
  }

  /** Runs an epoch; returns the next one, or null. */
  private @Nullable Epoch run(
      Epoch epoch, EpochClient client, List<Worker> workers, List<NodeWorker> nodes)
      throws Exception {
    String runId = driver.runId() + "-epoch-" + epoch.number();
    Neighbourhood neighbourhood = Neighbourhood.of(epoch, segment.settings().graph().mixing());
    try (NodeTransport transport = new NodeTransport(runId, segment.run().maxWait())) {
      List<EpochWork> work =
          nodes.stream().map(node -> node.open(epoch, transport, neighbourhood)).toList();
      Map<Integer, Address> members = client.ready(transport.endpoint().address(), transport::halt);
      if (members != null) {
        transport.connect(members);
        WorkerThreads.runAll(
            workers,
            worker -> {
              int k = workers.indexOf(worker);
              return run(nodes.get(k), work.get(k), transport);
            });
        for (NodeWorker node : nodes) {
          Complaint complaint = node.complaint();
          if (complaint != null) {
            client.complain(complaint);
          }
        }
        if (nodes.stream().anyMatch(NodeWorker::hasDiverged)) {
          client.stop("a node saw divergence");
        }
      }
      return client.arrive(rounds(nodes)); // others may need these nodes until all have arrived
    } finally {
      nodes.forEach(NodeWorker::close);
    }
  }

  private static boolean run(NodeWorker node, EpochWork work, NodeTransport transport)
      throws InterruptedException {
    try {
      node.run(work, transport);
      return true;
    } catch (RuntimeException e) {
      throw new NodeFailedException("node " + node.number + ": " + e, e);
    }
  }

  private static long[] rounds(List<NodeWorker> nodes) {
    return nodes.stream().mapToLong(NodeWorker::round).toArray();
  }

  /** A node's own code has failed. */
  private static final class NodeFailedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NodeFailedException(String message, RuntimeException cause) {
      super(message, cause);
    }
  }
}
