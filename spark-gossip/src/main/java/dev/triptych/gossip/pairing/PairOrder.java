package dev.triptych.gossip.pairing;

import dev.triptych.gossip.topology.Topology;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Who starts averages with whom: of two neighbours always the same one, the one with fewer
 * neighbours, or with the smaller number if they have equally many. So a node only ever waits for
 * one that is higher in this order, no circle of waiting nodes can arise, and nobody has to be
 * refused. On a bipartite graph that is numbered accordingly these are the active and passive nodes
 * of Lian et al. (2018); the order takes their place on every other graph. Leaves ask their hub and
 * not the hub its leaves, so that nearly every gradient goes with an average.
 *
 * @param topology an average goes both ways, so an edge in either direction makes two nodes
 *     neighbours
 * @param members the nodes that are there, ascending
 */
public record PairOrder(Topology topology, List<Integer> members) {
  /** The order among all nodes of a graph. */
  public static PairOrder of(Topology topology) {
    return new PairOrder(topology, IntStream.range(0, topology.numNodes()).boxed().toList());
  }

  /** All that a node averages with, ascending. */
  public int[] neighbours(int node) {
    return IntStream.concat(
            IntStream.of(topology.senders(node)), IntStream.of(topology.receivers(node)))
        .filter(other -> Collections.binarySearch(members, other) >= 0)
        .sorted()
        .distinct()
        .toArray();
  }

  /** Whether a node asks this neighbour; else it is asked. */
  public boolean asks(int node, int neighbour) {
    int more = neighbours(neighbour).length - neighbours(node).length;
    return more != 0 ? more > 0 : neighbour > node;
  }
}
