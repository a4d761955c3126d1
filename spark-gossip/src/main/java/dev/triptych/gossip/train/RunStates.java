package dev.triptych.gossip.train;

import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.training.RunSettings;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.spark.rdd.BlockStore;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntToLongFunction;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;

/** Tracks where each node's state is between segments, and removes blocks that are obsolete. */
final class RunStates implements AutoCloseable {
  private final SparkContext spark;
  private final MixingSequence mixing;
  private final List<BlockStore> stores = new ArrayList<>();
  private List<StateHandle> handles;

  /** Obtains a node's state, in any process. */
  interface StateHandle extends Serializable {
    /** Returns a state that the caller may modify, or null if it was lost with its executor. */
    @Nullable NodeState load(int node, Optimizer optimizer);

    /** A state held by the driver: within the {@link DriverLimit}, or simulated. */
    static StateHandle inline(NodeState state) {
      return state::copyFor;
    }

    /** A state held by an executor. */
    static StateHandle stored(BlockStore store, int index) {
      return (node, optimizer) -> {
        NodeState state = store.copy(index, NodeState.class, kept -> kept.copyFor(node, optimizer));
        return state == null ? null : state.withOptimizer(optimizer);
      };
    }

    /** The same weights for another node, with a fresh optimizer state. */
    default StateHandle donated() {
      return (node, optimizer) -> {
        NodeState state = load(node, optimizer);
        return state == null ? null : new NodeState(node, state.weights(), optimizer);
      };
    }

    /** The same state, whose algorithm restarts because some node was replaced. */
    default StateHandle restarted(long round) {
      return (node, optimizer) -> {
        NodeState state = load(node, optimizer);
        if (state != null) {
          state.restart(round);
        }
        return state;
      };
    }
  }

  RunStates(SparkContext spark, MixingSequence mixing, InitialWeights start, int numParameters) {
    this.spark = spark;
    this.mixing = mixing;
    StateHandle initial =
        (node, optimizer) -> new NodeState(node, start.toArray(numParameters), optimizer);
    this.handles = Collections.nCopies(mixing.numNodes(), initial);
  }

  /** Returns the current states, indexed by node. */
  List<StateHandle> handles() {
    return handles;
  }

  /** Returns a store for the next states. */
  BlockStore newStore() {
    BlockStore store = BlockStore.create(spark);
    stores.add(store);
    return store;
  }

  /**
   * Replaces all states and removes every store but the newest.
   *
   * @param next by node; a missing node takes the weights of the nearest one
   * @param roundOf the round at which each node restarts if any is missing
   */
  void advance(Map<Integer, StateHandle> next, IntToLongFunction roundOf) {
    fillFrom(next, roundOf);
    while (stores.size() > 1) {
      stores.remove(0).remove(spark);
    }
  }

  /** Gives each lost node the weights of the nearest surviving one. */
  void replaceLost(Set<Integer> lost, IntToLongFunction roundOf) {
    Map<Integer, StateHandle> survivors = new TreeMap<>();
    for (int node = 0; node < handles.size(); node++) {
      survivors.put(node, handles.get(node));
    }
    survivors.keySet().removeAll(lost);
    fillFrom(survivors, roundOf);
  }

  private void fillFrom(Map<Integer, StateHandle> known, IntToLongFunction roundOf) {
    int numNodes = handles.size();
    List<StateHandle> all = new ArrayList<>();
    for (int node = 0; node < numNodes; node++) {
      StateHandle state = known.get(node);
      if (state == null) {
        int donor = Epoch.donor(mixing, node, known.keySet(), new long[numNodes]);
        state = Objects.requireNonNull(known.get(donor)).donated();
      }
      all.add(known.size() == numNodes ? state : state.restarted(roundOf.applyAsLong(node)));
    }
    handles = all;
  }

  @Override
  public void close() {
    stores.forEach(store -> store.remove(spark));
  }

  /** Decides what is small enough to send to the driver, where it also survives lost executors. */
  static final class DriverLimit {
    private static final long MAX_BYTES = 16L << 20;
    // Gradient tracking with float32 messages and an averaging optimizer.
    private static final int VECTORS_PER_STATE = 8;

    private DriverLimit() {}

    static boolean allowsStates(Objective objective, RunSettings run) {
      // Moving the states of replicas would cost more than all their rounds.
      return !run.steps().local().sendsChanges()
          && allowsVectors(objective, run, VECTORS_PER_STATE);
    }

    static boolean allowsVectors(Objective objective, RunSettings run, int vectorsPerNode) {
      long numValues = (long) objective.model().numParameters() * run.numWorkers();
      return numValues * vectorsPerNode <= MAX_BYTES / Double.BYTES;
    }
  }
}
