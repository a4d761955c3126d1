package dev.triptych.async.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.protocol.Request;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A primary whose new follower does not have the state yet. */
class ReplicaTest {
  private static final int MAX_EVENTS = 3;
  private static final int EVENT_BYTES = 1 << 20;
  private final Replica<String, String> primary =
      Replica.primary((MAX_EVENTS + 1) * EVENT_BYTES - 1);

  @BeforeEach
  void tooManyEventsForAFollowerWithoutTheState() {
    assertThat(primary.follow(1, "backup")).isTrue();
    for (int event = 0; event < MAX_EVENTS; event++) {
      assertThat(push(event)).as("event %d", event).isTrue();
    }
    assertThat(push(MAX_EVENTS)).as("whoever sends more waits").isFalse();
  }

  @Test
  void repliesGoOutWhenTheFollowerHasCaughtUp() {
    primary.installed("backup", 1);
    assertThat(primary.toSend("backup", Long.MAX_VALUE)).hasSize(MAX_EVENTS + 1);
    assertThat(primary.acknowledged("backup", 1, MAX_EVENTS + 1)).isEmpty();
    assertThat(primary.acknowledged("backup", MAX_EVENTS + 1, MAX_EVENTS + 1))
        .containsExactly(new Replica.Withheld<>(MAX_EVENTS + 1, "worker 3", "reply 3"));
    assertThat(push(4)).as("a follower that counts is waited for").isFalse();
  }

  @Test
  void repliesGoOutWhenAFollowerThatRefusesTheStateIsGivenUp() {
    primary.refuseState("backup", 1, "full");
    assertThat(primary.state().refusal()).isEqualTo("full");
    assertThat(primary.state().refusing()).containsExactly("backup");
    assertThat(primary.unfollow(2, "backup"))
        .isEqualTo(List.of(new Replica.Withheld<>(MAX_EVENTS + 1, "worker 3", "reply 3")));
    assertThat(push(4)).isTrue();
  }

  @Test
  void aFollowerThatCameBackGetsTheNewStateOnly() {
    primary.unfollow(2, "backup");
    assertThat(primary.needsState("backup", 1)).isFalse();
    primary.follow(3, "backup");
    assertThat(primary.needsState("backup", 1)).isFalse();
    assertThat(primary.needsState("backup", 3)).isTrue();
  }

  private boolean push(int event) {
    primary.append(new Request.Hold(), EVENT_BYTES, event);
    return primary.mayReply("worker " + event, "reply " + event);
  }
}
