package dev.triptych.gossip.train;

import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.SharedParts;
import dev.triptych.spark.checkpoint.SharedParts.StagedPart;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.rdd.BlockStore;
import dev.triptych.spark.rdd.Broadcasts;
import dev.triptych.spark.worker.TaskBody;
import dev.triptych.spark.worker.Worker;
import dev.triptych.spark.worker.WorkerGroup;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.spark.SparkException;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;

/**
 * Moves node states between executors and checkpoint files. A part that its task cannot read passes
 * through the driver, which holds one at a time.
 */
record NodeParts(JavaSparkContext spark, WorkerGroup workers, NodePartFormat format) {

  /** Returns true if the states are small, so that the driver holds them and needs no tasks. */
  boolean areOnDriver() {
    return DriverLimit.allowsStates(format.objective(), format.run());
  }

  /** Has each task write the parts of its nodes, and returns those that were written. */
  List<StagedPart> write(SharedParts destination, List<StateHandle> states, List<NodeTally> tallies)
      throws IOException {
    List<NodeTally> counters = tallies.stream().map(NodeTally::savedCounters).toList();
    try {
      return inTasks(
          "writing a gossip checkpoint", new WriteTask(format, destination, states, counters));
    } catch (IllegalStateException e) {
      if (Thread.currentThread().isInterrupted() || e.getCause() instanceof SparkException) {
        throw e; // tasks do not throw storage errors, so the job was cancelled or cannot run
      }
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Returns the saved states by node and fills in the tallies. Large states go to the store. */
  Map<Integer, StateHandle> read(
      CheckpointDirectory.Saved saved, BlockStore store, List<NodeTally> tallies)
      throws IOException {
    Map<Integer, StateHandle> states = new TreeMap<>();
    if (!areOnDriver()) {
      for (NodeTally tally :
          inTasks("reading a gossip checkpoint", new ReadTask(format, saved.shared(), store))) {
        tallies.set(tally.node, tally);
        states.put(tally.node, new StateHandle.Stored(store, tally.node));
      }
    }
    for (NodeTally tally : tallies) {
      if (!states.containsKey(tally.node)) {
        try (InputStream in = saved.open(tally.node)) {
          NodeState state = format.read(tally, in);
          states.put(
              tally.node,
              areOnDriver() ? new StateHandle.Inline(state) : sendToExecutor(state, store));
        }
      }
    }
    return states;
  }

  private StateHandle sendToExecutor(NodeState state, BlockStore store) {
    Broadcast<NodeState> shared = spark.broadcast(state);
    return Broadcasts.destroyAfter(
        shared,
        () ->
            WatchedJob.run(
                spark,
                "restoring gossip node " + state.node(),
                () -> {
                  spark
                      .parallelize(List.of(state.node()), 1)
                      .foreach(node -> store.put(node, shared.value()));
                  return new StateHandle.Stored(store, state.node());
                }));
  }

  private <R> List<R> inTasks(String what, TaskBody<List<R>> body) {
    return WatchedJob.run(spark, what, () -> workers.run(body)).stream()
        .flatMap(List::stream)
        .toList();
  }

  private record WriteTask(
      NodePartFormat format,
      SharedParts destination,
      List<StateHandle> states,
      List<NodeTally> tallies)
      implements TaskBody<List<StagedPart>> {
    @Override
    public List<StagedPart> run(List<Worker> hosted) throws InterruptedException {
      List<StagedPart> written = new ArrayList<>();
      for (Worker worker : hosted) {
        StagedPart part =
            destination.write(
                worker.index(),
                (node, out) -> format.write(states.get(node), tallies.get(node), out));
        if (part != null) {
          written.add(part);
        }
      }
      return written;
    }
  }

  private record ReadTask(NodePartFormat format, SharedParts source, BlockStore store)
      implements TaskBody<List<NodeTally>> {
    @Override
    public List<NodeTally> run(List<Worker> hosted) {
      List<NodeTally> restored = new ArrayList<>();
      for (Worker worker : hosted) {
        NodeTally tally = new NodeTally(worker.index());
        NodeState state = source.read(tally.node, in -> format.read(tally, in));
        if (state != null) {
          store.put(tally.node, state);
          restored.add(tally);
        }
      }
      return restored;
    }
  }
}
