package dev.triptych.gossip.topology;

import dev.triptych.core.InvalidInputException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** The graphs by name. A new graph is a new method and one entry here. */
public final class Topologies {
  private static final Map<String, Builder> ALL = new LinkedHashMap<>();

  static {
    add("ring", (name, numNodes) -> ring(numNodes));
    add("path", (name, numNodes) -> path(numNodes));
    add("star", (name, numNodes) -> star(numNodes));
    add("torus[:AxB]", Topologies::torus);
    add("hypercube", (name, numNodes) -> hypercube(numNodes));
    add("exponential", (name, numNodes) -> exponential(numNodes));
    add("complete", (name, numNodes) -> complete(numNodes));
    add("binary-tree", (name, numNodes) -> binaryTree(numNodes));
    add("directed-ring", (name, numNodes) -> directedRing(numNodes));
    add("two-islands", (name, numNodes) -> twoIslands(numNodes));
    add("random-regular[:DEGREE[:SEED]]", RandomGraphs::regular);
    add("erdos-renyi[:P[:SEED]]", RandomGraphs::erdosRenyi);
    add("small-world[:DEGREE[:P[:SEED]]]", RandomGraphs::smallWorld);
  }

  private Topologies() {}

  /** Makes a graph of n nodes from a name with arguments. */
  private interface Builder {
    Topology build(GraphName name, int numNodes);
  }

  /**
   * @param form how the name is written, with its arguments
   */
  private static void add(String form, Builder builder) {
    ALL.put(
        form.split("\\[", 2)[0], (name, numNodes) -> builder.build(name.checked(form), numNodes));
  }

  /** Names in the order of the documentation. */
  public static List<String> names() {
    return List.copyOf(ALL.keySet());
  }

  /** Whether there is a graph of that name, whatever its arguments. */
  public static boolean isName(String text) {
    return ALL.containsKey(GraphName.parse(text).name());
  }

  /**
   * The graph called {@code text}, such as {@code ring} or {@code torus:4x8}, on {@code numNodes}
   * nodes.
   *
   * @throws InvalidInputException if there is no such graph, or none of that size
   */
  public static Topology byName(String text, int numNodes) {
    GraphName name = GraphName.parse(text);
    Builder builder = ALL.get(name.name());
    if (builder == null) {
      throw new InvalidInputException(
          "unknown topology '" + text + "': expected one of " + String.join(", ", names()));
    }
    return builder.build(name, numNodes);
  }

  /**
   * A graph from the nodes that each node sends to; numbers that are no other node's are left out.
   */
  private static Topology graph(String name, int numNodes, IntFunction<IntStream> receivers) {
    Topology.checkSize(name, numNodes, 0);
    int[][] rows = new int[numNodes][];
    for (int i = 0; i < numNodes; i++) {
      int node = i;
      rows[i] = receivers.apply(i).filter(j -> j != node && j >= 0 && j < numNodes).toArray();
    }
    return Topology.of(name, rows);
  }

  /** Node i and i+1 mod n are neighbours; two nodes share one edge. */
  public static Topology ring(int numNodes) {
    return graph(
        "ring", numNodes, i -> IntStream.of((i + 1) % numNodes, (i + numNodes - 1) % numNodes));
  }

  /** Node i and i+1 are neighbours. */
  public static Topology path(int numNodes) {
    return graph("path", numNodes, i -> IntStream.of(i - 1, i + 1));
  }

  /** Node 0 is everybody's only neighbour. */
  public static Topology star(int numNodes) {
    return graph("star", numNodes, i -> i == 0 ? IntStream.range(1, numNodes) : IntStream.of(0));
  }

  /**
   * A grid of a × b nodes with wrap-around, a and b as near to √n as they can be, both at least 2.
   *
   * @throws InvalidInputException if n is no product of two such numbers
   */
  public static Topology torus(int numNodes) {
    Topology.checkSize("torus", numNodes, 0);
    int rows = (int) Math.sqrt(numNodes);
    while (rows > 1 && numNodes % rows != 0) {
      rows--;
    }
    if (rows < 2) {
      throw new InvalidInputException(
          "a torus is a grid of a x b nodes with a and b at least 2, and "
              + numNodes
              + " is not such a product: choose another number of nodes, or a ring");
    }
    return torus("torus", rows, numNodes / rows);
  }

  private static Topology torus(GraphName name, int numNodes) {
    if (name.arguments().isEmpty()) {
      return torus(numNodes);
    }
    int[] sides = name.grid(0);
    if ((long) sides[0] * sides[1] != numNodes) {
      throw new InvalidInputException(
          "topology %s has %d nodes, got %d"
              .formatted(name.text(), (long) sides[0] * sides[1], numNodes));
    }
    return torus(name.text(), sides[0], sides[1]);
  }

  /** Node row · columns + column; a side of 1 or 2 has fewer neighbours. */
  private static Topology torus(String name, int rows, int columns) {
    int numNodes = rows * columns;
    return graph(
        name,
        numNodes,
        i -> {
          int row = i - i % columns;
          return IntStream.of(
              (i + columns) % numNodes,
              (i + numNodes - columns) % numNodes,
              row + (i + 1) % columns,
              row + (i + columns - 1) % columns);
        });
  }

  /**
   * Nodes whose numbers differ in one bit are neighbours.
   *
   * @throws InvalidInputException if n is not a power of two
   */
  public static Topology hypercube(int numNodes) {
    Topology.checkSize("hypercube", numNodes, 0);
    if (Integer.bitCount(numNodes) != 1) {
      throw new InvalidInputException(
          "a hypercube needs a power of two nodes, got %d: choose %d or %d"
              .formatted(
                  numNodes, Integer.highestOneBit(numNodes), 2 * Integer.highestOneBit(numNodes)));
    }
    return graph("hypercube", numNodes, i -> powersOfTwo(numNodes).map(bit -> i ^ bit));
  }

  /**
   * The static exponential graph (Ying et al., Exponential graph is provably efficient for
   * decentralized deep training, NeurIPS 2021): i sends to i + 2^k mod n for k = 0..⌈log2 n⌉−1.
   * Directed from four nodes on.
   */
  public static Topology exponential(int numNodes) {
    return graph(
        "exponential", numNodes, i -> powersOfTwo(numNodes).map(hop -> (i + hop) % numNodes));
  }

  /** 1, 2, 4, … below {@code limit}. */
  private static IntStream powersOfTwo(int limit) {
    return IntStream.iterate(1, power -> power < limit, power -> 2 * power);
  }

  /** Everybody is everybody's neighbour. */
  public static Topology complete(int numNodes) {
    Topology.checkSize("complete", numNodes, (long) numNodes * (numNodes - 1));
    return graph("complete", numNodes, i -> IntStream.range(0, numNodes));
  }

  /** Node i's neighbours are its children 2i+1 and 2i+2 and its parent. */
  public static Topology binaryTree(int numNodes) {
    return graph("binary-tree", numNodes, i -> IntStream.of(2 * i + 1, 2 * i + 2, (i - 1) / 2));
  }

  /** Each half of the nodes is a complete graph, and no edge joins the two. */
  private static Topology twoIslands(int numNodes) {
    Topology.checkSize("two-islands", numNodes, (long) numNodes * (numNodes / 2));
    int half = numNodes / 2;
    return graph(
        "two-islands",
        numNodes,
        i -> i < half ? IntStream.range(0, half) : IntStream.range(half, numNodes));
  }

  /** Node i sends to i+1 mod n only. Undirected up to two nodes. */
  public static Topology directedRing(int numNodes) {
    return graph("directed-ring", numNodes, i -> IntStream.of((i + 1) % numNodes));
  }
}
