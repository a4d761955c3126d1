package dev.triptych.core.training;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PlateauRuleTest {
  private static List<TracePoint> trace(double spacing, double... objectives) {
    return IntStream.range(0, objectives.length)
        .mapToObj(k -> new TracePoint(new Progress(k, 0, k * spacing, 0), objectives[k], null))
        .toList();
  }

  @Test
  void aOneOverTCurveStopsWhenItIsWithinTheTolerance() {
    for (int pointsPerEpoch : new int[] {1, 6}) {
      double[] objectives =
          IntStream.rangeClosed(0, 5 * pointsPerEpoch)
              .mapToDouble(k -> 100 + 0.5 * pointsPerEpoch / Math.max(0.1, k))
              .toArray();
      List<TracePoint> trace = trace(1.0 / pointsPerEpoch, objectives);
      assertThat(PlateauRule.hasConverged(trace, 1.01e-3)).isTrue();
      assertThat(PlateauRule.hasConverged(trace, 0.99e-3)).isFalse();
    }
  }

  @Test
  void chanceRepeatsRisingObjectivesAndShortTracesDoNotStop() {
    assertThat(PlateauRule.hasConverged(trace(1, 3, 2, 1, 1), 1e-3)).isFalse();
    assertThat(PlateauRule.hasConverged(trace(1, 1, 2, 3, 4), 1e-3)).isFalse();
    assertThat(PlateauRule.hasConverged(trace(1, 3, 1, 1), 1e-3)).isFalse();
    assertThat(PlateauRule.hasConverged(trace(1), 1e-3)).isFalse();
    assertThat(PlateauRule.hasConverged(trace(1, 1, 1, 1, 1), 0)).isFalse();
  }
}
