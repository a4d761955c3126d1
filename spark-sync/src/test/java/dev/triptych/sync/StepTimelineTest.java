package dev.triptych.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.Timeline;
import dev.triptych.core.training.Timeline.Activity;
import dev.triptych.sync.StepTimeline.Turn;
import java.util.List;
import org.junit.jupiter.api.Test;

class StepTimelineTest {
  /** Worker 1 begins 10 s after worker 0 and computes for 40 s instead of 5. */
  @Test
  void whatLiesBetweenAWorkersOwnGradientAndTheLastOnesIsWaiting() {
    long second = 1_000_000_000;
    StepTimeline timeline = new StepTimeline(0, 2);
    timeline.resume(1_000 * second);
    Turn fast = new Turn(0, 1_003 * second, 1_008 * second);
    Turn slow = new Turn(1, 1_013 * second, 1_053 * second);
    fast.arrived = 1_002 * second;
    slow.arrived = 1_012 * second;
    timeline.addJob(List.of(fast, slow), 1, 1_001 * second, 1_054 * second);
    timeline.pause(1_055 * second);
    Timeline result = Timeline.of(timeline.end().stream().map(tally -> tally.spans).toList());
    assertThat(result.workers().get(0).spans())
        .containsExactly(
            new Timeline.Span(0, 1, Activity.WAITING),
            new Timeline.Span(1, 3, Activity.COMMUNICATING),
            new Timeline.Span(3, 8, Activity.COMPUTING),
            new Timeline.Span(8, 53, Activity.WAITING),
            new Timeline.Span(53, 55, Activity.COMMUNICATING));
    assertThat(result.workers().get(1).spans())
        .containsExactly(
            new Timeline.Span(0, 1, Activity.WAITING),
            new Timeline.Span(1, 2, Activity.COMMUNICATING),
            new Timeline.Span(2, 12, Activity.WAITING),
            new Timeline.Span(12, 13, Activity.COMMUNICATING),
            new Timeline.Span(13, 53, Activity.COMPUTING),
            new Timeline.Span(53, 55, Activity.COMMUNICATING));
  }

  @Test
  void whileTheClockStandsStillNobodyDoesAnything() {
    StepTimeline timeline = new StepTimeline(0, 1);
    timeline.resume(100);
    timeline.pause(300);
    timeline.resume(5_000);

    timeline.addJob(List.of(new Turn(0, 5_000, 5_100)), 1, 5_000, 5_100);
    timeline.pause(5_100);
    assertThat(timeline.seconds()).isEqualTo(300e-9);
    assertThat(timeline.end().get(0).spans.total(Activity.COMPUTING)).isEqualTo(100);
  }
}
