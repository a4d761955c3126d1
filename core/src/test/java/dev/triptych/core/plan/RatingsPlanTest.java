package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.family.ratings.RatingsPlan;
import dev.triptych.core.training.Decision;
import org.junit.jupiter.api.Test;

class RatingsPlanTest {
  @Test
  void factorsThatCannotBeBroadcastAreLeftToMllib() {
    assertThat(RatingsPlan.ofSync(1_000_000, 10, 1L << 30).value())
        .isEqualTo(RatingsPlan.Solver.ALTERNATING);
    assertThat(RatingsPlan.line(RatingsPlan.ofSync(1_000_000, 100, 1L << 30)))
        .isEqualTo(
            new Decision("Solver", "MLlib", "100,000,000 factors are too many to broadcast"));
  }
}
