package dev.triptych.gossip.topology;

import java.util.Arrays;
import org.apache.commons.math3.util.ArithmeticUtils;

/**
 * Strongly connected components of a directed graph and its period, in O(nodes + edges). Self-loops
 * count.
 *
 * @param numComponents strongly connected components
 * @param component component of each node, 0-based; do not change
 * @param period largest period of a component: the gcd of its cycles' lengths. 1 for an aperiodic
 *     graph; a component without a cycle counts as aperiodic
 */
public record Connectivity(int numComponents, int[] component, int period) {
  /**
   * Finds the components as Kosaraju does: what can be reached backwards from the node that a
   * depth-first search finishes last. The period of a component is the gcd of level(v) + 1 −
   * level(u) over its edges u → v for any breadth-first levels (Denardo 1977).
   *
   * @param receivers receivers[i] lists the heads of i's edges
   */
  public static Connectivity of(int[][] receivers) {
    int numNodes = receivers.length;
    int[][] senders = Topology.reverse(receivers);
    int[] finished = depthFirst(receivers);
    int[] component = new int[numNodes];
    Arrays.fill(component, -1);
    int[] level = new int[numNodes];
    int[] queue = new int[numNodes];
    int numComponents = 0;
    int period = 1;
    for (int k = numNodes - 1; k >= 0; k--) {
      if (component[finished[k]] >= 0) {
        continue;
      }
      int head = 0;
      int tail = 0;
      int divisor = 0;
      queue[tail++] = finished[k];
      component[finished[k]] = numComponents;
      while (head < tail) {
        int v = queue[head++];
        for (int u : senders[v]) {
          if (component[u] < 0) {
            component[u] = numComponents;
            level[u] = level[v] + 1;
            queue[tail++] = u;
          } else if (component[u] == numComponents) {
            divisor = ArithmeticUtils.gcd(divisor, level[v] + 1 - level[u]);
          }
        }
      }
      period = Math.max(period, divisor);
      numComponents++;
    }
    return new Connectivity(numComponents, component, period);
  }

  /** Whether every node reaches every other. */
  public boolean isStronglyConnected() {
    return numComponents == 1;
  }

  /** The nodes in the order in which a depth-first search is done with them. */
  private static int[] depthFirst(int[][] receivers) {
    int numNodes = receivers.length;
    int[] finished = new int[numNodes];
    int numFinished = 0;
    boolean[] seen = new boolean[numNodes];
    int[] nextEdge = new int[numNodes];
    int[] path = new int[numNodes];
    for (int root = 0; root < numNodes; root++) {
      int depth = 0;
      if (!seen[root]) {
        seen[root] = true;
        path[depth++] = root;
      }
      while (depth > 0) {
        int u = path[depth - 1];
        if (nextEdge[u] == receivers[u].length) {
          finished[numFinished++] = u;
          depth--;
          continue;
        }
        int v = receivers[u][nextEdge[u]++];
        if (!seen[v]) {
          seen[v] = true;
          path[depth++] = v;
        }
      }
    }
    return finished;
  }
}
