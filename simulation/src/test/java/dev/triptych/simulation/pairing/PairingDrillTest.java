package dev.triptych.simulation.pairing;

import org.junit.jupiter.api.Tag;

/** {@link PairingPropertyTest} with all its seeds. */
@Tag("extended")
class PairingDrillTest extends PairingPropertyTest {
  @Override
  int seeds(int all) {
    return all;
  }
}
