package dev.triptych.gossip.rounds;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BrokenLinksTest {
  @Test
  void anIsolatedNodeIsNamedFirstHoweverManyNeighborsItHas() {
    BrokenLinks links = new BrokenLinks();
    for (int neighbor : new int[] {0, 1, 2, 4, 5}) {
      links.add(neighbor, 3);
      links.add(3, neighbor);
    }
    assertThat(links.describe())
        .isEqualTo(
            "nodes [3] cannot reach nodes [0, 1, 2, 4, 5], nodes [0, 1, 2, 4, 5] cannot reach nodes"
                + " [3]");
  }

  @Test
  void aLongListIsCutShort() {
    BrokenLinks links = new BrokenLinks();
    for (int node = 0; node < 100; node++) {
      links.add(node, node + 1);
    }
    assertThat(links.describe()).endsWith("nodes [3] cannot reach nodes [4], and so on,");
  }
}
