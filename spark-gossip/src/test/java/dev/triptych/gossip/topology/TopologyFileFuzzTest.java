package dev.triptych.gossip.topology;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.InvalidInputException;
import dev.triptych.testing.FuzzTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** An edge list. */
class TopologyFileFuzzTest extends FuzzTarget {
  private static final int NUM_NODES = 16;

  @Override
  protected List<byte[]> seeds() {
    return Stream.of(
            "0 1\n1 2 # comment\n2\t0\n",
            "# directed\nsource,target,weight\n\"0\",1,0.5\n1,0,1\n",
            "\ufeff0;1;0,25\r\n1;1;0,5\r\n",
            "0 1 {'weight': np.float64(0.5)}\n1 2 {\"weight\": 0.25}\n",
            "0 1 {}\n")
        .map(text -> text.getBytes(UTF_8))
        .toList();
  }

  @Override
  protected boolean accepts(byte[] input) {
    List<String> lines = new String(input, UTF_8).lines().toList();
    Topology graph;
    try {
      graph = TopologyFile.parse("edges", lines, NUM_NODES);
    } catch (InvalidInputException e) {
      assertThat(e.getMessage()).startsWith("edges").hasLineCount(1);
      return false;
    }
    assertThat(TopologyFile.parse("edges", lines, null).numNodes()).isBetween(1, NUM_NODES);
    List<String> written = new ArrayList<>(List.of("# directed", "0 0"));
    for (int node = 0; node < NUM_NODES; node++) {
      for (int receiver : graph.receivers(node)) {
        written.add(node + " " + receiver);
      }
    }
    Topology again = TopologyFile.parse("edges", written, NUM_NODES);
    for (int node = 0; node < NUM_NODES; node++) {
      assertThat(again.senders(node)).isEqualTo(graph.senders(node));
    }
    return true;
  }
}
