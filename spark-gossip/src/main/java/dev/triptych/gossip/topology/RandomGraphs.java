package dev.triptych.gossip.topology;

import static org.apache.commons.lang3.ArrayUtils.contains;
import static org.apache.commons.lang3.ArrayUtils.indexOf;

import dev.triptych.core.InvalidInputException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** Undirected random graphs. The same arguments and seed give the same graph everywhere. */
final class RandomGraphs {
  /** Switches per edge; the chain mixes rapidly on regular graphs. */
  private static final int SWITCHES_PER_EDGE = 10;

  private static final int USUAL_DEGREE = 4;

  private RandomGraphs() {}

  /**
   * A graph whose nodes all have {@code degree} neighbours, nearly uniform among all such graphs:
   * random switches of two edges, a–b and c–d to a–d and c–b, shake a circulant graph (Cooper,
   * Dyer, Greenhill, Sampling regular graphs and a peer-to-peer network, 2007).
   *
   * @throws InvalidInputException if n · degree is odd, for then there is none
   */
  static Topology regular(GraphName name, int numNodes) {
    int usual = Math.max(0, Math.min(USUAL_DEGREE, numNodes - 1));
    int degree = name.count(0, "degree", 0, Topology.MAX_NODES, usual);
    SplittableRandom random = new SplittableRandom(name.seed(1));
    Topology.checkSize(name.text(), numNodes, (long) numNodes * degree);
    if (degree >= numNodes) {
      throw new InvalidInputException(
          "topology %s: a node of %d has at most %d neighbors, expected a degree of 0 to %d"
              .formatted(name.text(), numNodes, numNodes - 1, numNodes - 1));
    }
    if (numNodes % 2 == 1 && degree % 2 == 1) {
      throw new InvalidInputException(
          "topology %s: no graph has %d nodes with %d neighbors each, one of the two numbers must be even"
              .formatted(name.text(), numNodes, degree));
    }
    int[][] neighbours = circulant(numNodes, degree);
    if (degree > 0 && degree < numNodes - 1) {
      shake(neighbours, degree, random);
    }
    return Topology.of(name.text(), neighbours);
  }

  private static int[][] circulant(int numNodes, int degree) {
    int[][] neighbours = new int[numNodes][degree];
    for (int i = 0; i < numNodes; i++) {
      for (int k = 0; k < degree / 2; k++) {
        neighbours[i][2 * k] = (i + k + 1) % numNodes;
        neighbours[i][2 * k + 1] = Math.floorMod(i - k - 1, numNodes);
      }
      if (degree % 2 == 1) {
        neighbours[i][degree - 1] = (i + numNodes / 2) % numNodes;
      }
    }
    return neighbours;
  }

  private static void shake(int[][] neighbours, int degree, SplittableRandom random) {
    int numNodes = neighbours.length;
    long switches = (long) SWITCHES_PER_EDGE * numNodes * degree / 2;
    for (long s = 0; s < switches; s++) {
      int a = random.nextInt(numNodes);
      int ab = random.nextInt(degree);
      int b = neighbours[a][ab];
      int c = random.nextInt(numNodes);
      int cd = random.nextInt(degree);
      int d = neighbours[c][cd];
      boolean fourNodes = a != c && a != d && b != c && b != d;
      if (fourNodes && !contains(neighbours[a], d) && !contains(neighbours[c], b)) {
        neighbours[b][indexOf(neighbours[b], a)] = c;
        neighbours[d][indexOf(neighbours[d], c)] = a;
        neighbours[a][ab] = d;
        neighbours[c][cd] = b;
      }
    }
  }

  /**
   * Each pair of nodes is joined with probability p, independently (Erdős, Rényi; Gilbert 1959).
   * Jumps from edge to edge, in O(nodes + edges) (Batagelj, Brandes 2005). Without a probability
   * twice what connects most large graphs, p = 2 ln n / n.
   */
  static Topology erdosRenyi(GraphName name, int numNodes) {
    double usual = numNodes <= 3 ? 1 : Math.min(1, 2 * Math.log(numNodes) / numNodes);
    double p = name.probability(0, usual);
    SplittableRandom random = new SplittableRandom(name.seed(1));
    Topology.checkSize(name.text(), numNodes, (long) (p * numNodes * (numNodes - 1.0)));
    int[][] earlier = new int[numNodes][];
    // Pairs (i, j) with j < i, row by row.
    long j = jump(random, p);
    for (int i = 0; i < numNodes; i++) {
      IntStream.Builder row = IntStream.builder();
      for (; j < i; j += 1 + jump(random, p)) {
        row.add((int) j);
      }
      j -= i;
      earlier[i] = row.build().toArray();
    }
    return Topology.undirected(name.text(), earlier);
  }

  /** How many pairs in a row are not joined. Jumps beyond the last pair are all alike. */
  private static long jump(SplittableRandom random, double p) {
    return (long) Math.min(1e15, Math.log1p(-random.nextDouble()) / Math.log1p(-p));
  }

  /**
   * A small world (Watts, Strogatz 1998): a ring where each node knows the {@code degree} nearest
   * ones, and each edge's far end is moved to a random node with probability p.
   */
  static Topology smallWorld(GraphName name, int numNodes) {
    if (numNodes == 2 && name.arguments().isEmpty()) {
      return Topologies.path(2).named(name.text());
    }
    int usual = Math.max(0, Math.min(USUAL_DEGREE, (numNodes - 1) / 2 * 2));
    int degree = name.count(0, "degree", 0, Topology.MAX_NODES, usual);
    double p = name.probability(1, 0.1);
    SplittableRandom random = new SplittableRandom(name.seed(2));
    Topology.checkSize(name.text(), numNodes, (long) numNodes * degree);
    if (degree % 2 == 1 || degree >= numNodes) {
      throw name.expected(
          "an even number of neighbors below %d, got %d".formatted(numNodes, degree));
    }
    List<Set<Integer>> neighbours = new ArrayList<>();
    for (int[] row : circulant(numNodes, degree)) {
      neighbours.add(new TreeSet<>(IntStream.of(row).boxed().toList()));
    }
    for (int hop = 1; hop <= degree / 2; hop++) {
      for (int i = 0; i < numNodes; i++) {
        Set<Integer> near = neighbours.get(i);
        if (random.nextDouble() < p && near.size() < numNodes - 1) {
          int other;
          do {
            other = random.nextInt(numNodes);
          } while (other == i || near.contains(other));
          int far = (i + hop) % numNodes;
          near.remove(far);
          neighbours.get(far).remove(i);
          near.add(other);
          neighbours.get(other).add(i);
        }
      }
    }
    return Topology.of(
        name.text(),
        neighbours.stream()
            .map(near -> near.stream().mapToInt(Integer::intValue).toArray())
            .toArray(int[][]::new));
  }
}
