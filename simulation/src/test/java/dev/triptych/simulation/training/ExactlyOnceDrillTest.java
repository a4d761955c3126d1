package dev.triptych.simulation.training;

import org.junit.jupiter.api.Tag;

/** {@link ExactlyOnceTest} with all its seeds. */
@Tag("slow")
class ExactlyOnceDrillTest extends ExactlyOnceTest {
  @Override
  int seeds(int all) {
    return all;
  }
}
