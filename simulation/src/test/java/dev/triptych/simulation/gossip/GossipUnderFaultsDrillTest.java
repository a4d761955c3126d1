package dev.triptych.simulation.gossip;

import org.junit.jupiter.api.Tag;

/** {@link GossipUnderFaultsTest} with all its seeds. */
@Tag("extended")
class GossipUnderFaultsDrillTest extends GossipUnderFaultsTest {
  @Override
  int seeds(int all) {
    return all;
  }
}
