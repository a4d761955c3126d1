package dev.triptych.simulation.replication;

import org.junit.jupiter.api.Tag;

/** {@link ReplicationPropertyTest} with all its seeds. */
@Tag("extended")
class ReplicationDrillTest extends ReplicationPropertyTest {
  @Override
  int seeds(int all) {
    return all;
  }
}
