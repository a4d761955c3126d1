package dev.triptych.report;

import dev.triptych.core.InvalidInputException;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.mixing.TopologyReport;
import dev.triptych.gossip.topology.Topology;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A picture of a graph, nodes on a circle: one HTML file that needs no network, with a drawing per
 * round where the graph changes.
 */
public final class GraphPicture {
  /** Edges that can still be told apart, and drawn by a browser. */
  private static final long MAX_EDGES = 20_000;

  private static final int MAX_NODES = 2_000;

  private static final int MAX_NODES_IN_REPORT = 128;

  private static final int MAX_ROUNDS_IN_REPORT = 64;

  private GraphPicture() {}

  private record Embedded(
      String title, String facts, int nodes, boolean directed, List<List<List<Integer>>> rounds) {}

  /** The graph as a run's report draws it; null if it has too many edges for that. */
  public static RunsFile.@Nullable Graph of(MixingSequence mixing) {
    if (mixing.numNodes() > MAX_NODES_IN_REPORT || mixing.period() > MAX_ROUNDS_IN_REPORT) {
      return null;
    }
    Topology union = mixing.union("graph");
    TopologyReport report = TopologyReport.of(union, mixing);
    return new RunsFile.Graph(
        mixing.numNodes(),
        isDirected(mixing, union),
        report.spectralGap(),
        report.exactAfterRounds(),
        rounds(mixing, union),
        Map.of());
  }

  /**
   * The whole page.
   *
   * @param facts one line below the title
   * @throws InvalidInputException if the graph is too large to be drawn
   */
  public static String render(String name, String facts, MixingSequence mixing) {
    Topology union = mixing.union(name);
    int nodes = union.numNodes();
    if (nodes > MAX_NODES || union.numEdges() > MAX_EDGES) {
      throw new InvalidInputException(
          "%s has %d nodes and %d edges, a picture shows up to %d and %d"
              .formatted(name, nodes, union.numEdges(), MAX_NODES, MAX_EDGES));
    }
    boolean directed = isDirected(mixing, union);
    Embedded picture = new Embedded(name, facts, nodes, directed, rounds(mixing, union));
    return ReportHtml.page("graph.html", ReportHtml.json(picture));
  }

  private static boolean isDirected(MixingSequence mixing, Topology union) {
    return !mixing.isSymmetric() && union.isDirected();
  }

  /** Round by round a list of edges [from, to]; an undirected edge is there once. */
  private static List<List<List<Integer>>> rounds(MixingSequence mixing, Topology union) {
    boolean directed = isDirected(mixing, union);
    List<List<List<Integer>>> rounds = new ArrayList<>();
    for (int t = 0; t < mixing.period(); t++) {
      Topology graph = MixingSequence.constant(mixing.at(t)).union("round");
      List<List<Integer>> edges = new ArrayList<>();
      for (int i = 0; i < graph.numNodes(); i++) {
        for (int j : graph.receivers(i)) {
          if (directed || i < j) {
            edges.add(List.of(i, j));
          }
        }
      }
      rounds.add(edges);
    }
    return rounds;
  }
}
