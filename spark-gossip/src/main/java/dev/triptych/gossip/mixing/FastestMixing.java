package dev.triptych.gossip.mixing;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.gossip.topology.Topology;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The symmetric weights w_ij ≥ 0 with the smallest ρ = ‖W − J‖₂ on an undirected graph (Boyd,
 * Diaconis, Xiao, Fastest mixing Markov chain on a graph, 2004): a convex problem in the edges'
 * weights p ≥ 0 with Σ_{e at i} p_e ≤ 1 at each node.
 *
 * <p>Solved by their projected subgradient method. An eigenvector u of λ gives the subgradient
 * −(u_i − u_j)² for edge ij if λ is the second largest, and its negative if λ is the smallest; all
 * eigenvalues near the largest modulus are averaged. The step aims at a value somewhat below the
 * best one so far, less and less below it (Goffin, Kiwiel 1999). Starts at the Metropolis weights
 * and keeps the best weights met, so it is never slower than those.
 */
final class FastestMixing {
  /** Largest n; every iteration computes all eigenvectors. */
  static final int MAX_NODES = 128;

  private static final int MAX_ITERATIONS = 3000;
  // Roughly a few seconds in all.
  private static final double MAX_WORK = 1.5e8;
  private static final double SMALLEST_AIM = 1e-9;
  private static final int FRUITLESS_ITERATIONS = 20;

  private final int n;
  // The two nodes of each edge, and the gradient of ρ by edge.
  private final int[][] edges;
  private final double[] gradient;

  private FastestMixing(Topology topology) {
    n = topology.numNodes();
    edges =
        IntStream.range(0, n)
            .boxed()
            .flatMap(
                i ->
                    Arrays.stream(topology.receivers(i))
                        .filter(j -> i < j)
                        .mapToObj(j -> new int[] {i, j}))
            .toArray(int[][]::new);
    gradient = new double[edges.length];
  }

  static RoundWeights on(Topology topology) {
    require(
        !topology.isDirected(),
        "fastest mixing needs an undirected graph and %s is directed",
        topology.name());
    require(
        topology.numNodes() <= MAX_NODES,
        "fastest mixing is optimized for up to %d nodes and %s has %d: use metropolis mixing",
        MAX_NODES,
        topology.name(),
        topology.numNodes());
    MixingMatrix start = MixingRules.metropolis(topology).build("start");
    FastestMixing search = new FastestMixing(topology);
    double[] best =
        search.from(
            Arrays.stream(search.edges).mapToDouble(e -> start.weight(e[0], e[1])).toArray());
    return search.weights(best);
  }

  private double[] from(double[] start) {
    double[] p = start;
    double[] best = start;
    double bestModulus = Double.POSITIVE_INFINITY;
    double aim = 0.1;
    int sinceProgress = 0;
    int iterations = (int) Math.min(MAX_ITERATIONS, MAX_WORK / ((double) n * n * n) + 100);
    for (int k = 0; k < iterations && aim > SMALLEST_AIM; k++) {
      double modulus = modulusAndGradient(p, aim / 2);
      sinceProgress = modulus < bestModulus - aim / 2 ? 0 : sinceProgress + 1;
      if (modulus < bestModulus) {
        bestModulus = modulus;
        best = p;
      }
      double squares = Spectrum.dot(gradient, gradient);
      if (squares == 0) {
        break;
      }
      if (sinceProgress > FRUITLESS_ITERATIONS) {
        aim /= 2;
        sinceProgress = 0;
        p = best;
      } else {
        double step = (modulus - bestModulus + aim) / squares;
        double[] from = p;
        p = new double[from.length];
        Arrays.setAll(p, e -> Math.max(0, from[e] - step * gradient[e]));
        project(p);
      }
    }
    return best;
  }

  private RoundWeights weights(double[] p) {
    RoundWeights weights = new RoundWeights(n);
    for (int e = 0; e < p.length; e++) {
      if (p[e] > 0) {
        weights.both(edges[e][0], edges[e][1], p[e]);
      }
    }
    return weights.withRest();
  }

  /** Computes ρ, and a subgradient from the eigenvalues of modulus ρ − slack or more. */
  private double modulusAndGradient(double[] p, double slack) {
    double[] matrix = new double[n * n];
    for (int i = 0; i < n; i++) {
      matrix[i * n + i] = 1;
    }
    for (int e = 0; e < p.length; e++) {
      int i = edges[e][0];
      int j = edges[e][1];
      matrix[i * n + j] += p[e];
      matrix[j * n + i] += p[e];
      matrix[i * n + i] -= p[e];
      matrix[j * n + j] -= p[e];
    }
    for (int i = 0; i < matrix.length; i++) {
      matrix[i] -= 1.0 / n;
    }
    double[] values = Spectrum.symmetric("V", matrix, n);
    double modulus = Math.max(Math.abs(values[0]), Math.abs(values[n - 1]));
    int[] near =
        IntStream.range(0, n).filter(v -> Math.abs(values[v]) >= modulus - slack).toArray();
    for (int e = 0; e < p.length; e++) {
      double sum = 0;
      for (int v : near) {
        double difference = matrix[v * n + edges[e][0]] - matrix[v * n + edges[e][1]];
        sum += (values[v] > 0 ? -1 : 1) * difference * difference;
      }
      gradient[e] = sum / near.length;
    }
    return modulus;
  }

  /** Back to sums of at most 1, node by node: takes from a node's edges alike. */
  private void project(double[] p) {
    for (int i = 0; i < n; i++) {
      int node = i;
      int[] here =
          IntStream.range(0, p.length)
              .filter(e -> edges[e][0] == node || edges[e][1] == node)
              .toArray();
      // A weight that reaches 0 leaves more to the others.
      for (double sum = sum(p, here); sum > 1 + 1e-12; sum = sum(p, here)) {
        double each = (sum - 1) / IntStream.of(here).filter(e -> p[e] > 0).count();
        IntStream.of(here).forEach(e -> p[e] = Math.max(0, p[e] - each));
      }
    }
  }

  private static double sum(double[] p, int[] edges) {
    double sum = 0;
    for (int e : edges) {
      sum += p[e];
    }
    return sum;
  }
}
