package dev.triptych.gossip.train;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.SnapshotSchedule;
import org.junit.jupiter.api.Test;

class SnapshotPlanTest {
  @Test
  void theSurvivingIntervalTakesJustTheSnapshotsThatThinningLeaves() {
    for (long end = 1; end < 100; end++) {
      long interval = SnapshotPlan.surviving(3, 4, end);
      assertThat(run(interval, 100, end).kept()).isEqualTo(run(3, 4, end).kept());
    }
  }

  private static SnapshotSchedule<Long> run(long interval, int maxKept, long end) {
    SnapshotSchedule<Long> schedule = new SnapshotSchedule<>(interval, maxKept);
    for (long round = 0; round <= end; round++) {
      if (round == end || schedule.isDue(round)) {
        schedule.keep(round, round);
      }
    }
    return schedule;
  }
}
