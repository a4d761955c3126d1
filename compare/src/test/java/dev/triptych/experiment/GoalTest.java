package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class GoalTest {
  @Test
  void anUnfinishedSearchIsTrustedAsFarAsItHasFlattened() {
    assertThat(Goal.of(List.of(1.0, .1, .01, .0001, 0.0), false)).isEqualTo(new Goal(1, 0, false));
    assertThat(Goal.of(List.of(1.0, .1, .01, .001, 0.0), false)).isEqualTo(new Goal(1, 0, true));
    assertThat(Goal.of(List.of(1.0, .5, .1, .01, 0.0), false)).isNull();
    assertThat(Goal.of(List.of(1.0, .5, .1, .01, 0.0), true)).isEqualTo(new Goal(1, 0, false));
  }
}
