package dev.triptych.async.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Answer.Role;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.shard.Coordinator.Command;
import dev.triptych.async.shard.Coordinator.Timeouts;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How long a shard waits for its last replica. Server "a" starts with the only shard. */
class CoordinatorTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Answer EMPTY = new Rejected(Reason.UNKNOWN_RUN, "no shard here");

  private Coordinator coordinator = withReplicas(1);
  private long now;

  @Test
  void aServerWithoutABackupHasMaxWaitToRestart() {
    coordinator.refused("a", now);
    pass(58);
    answer("a", primary(0));
    assertThat(coordinator.failures()).isEmpty();

    coordinator.refused("a", now);
    pass(60);
    assertThat(coordinator.failures())
        .containsExactly("parameter server a is lost, and with it shard 0");
  }

  @Test
  void aServerThatRestartsWithoutTheShardFailsItAtOnce() {
    answer("a", EMPTY);
    coordinator.join("a", now); // It has answered for another shard too.
    pass(1);
    assertThat(coordinator.failures()).hasSize(1);
  }

  @Test
  void aRemovedExecutorIsNotWaitedFor() {
    coordinator.removed("a", now);
    pass(8);
    assertThat(coordinator.failures()).hasSize(1);
  }

  @Test
  void aPausedBackupIsWaitedForWhenThePrimaryIsGone() {
    startCopyingToB();
    answer("a", primary(2, "b"));
    pass(2);
    coordinator.removed("a", now);
    pass(30);
    coordinator.join("b", now);
    assertThat(coordinator.tick(now))
        .containsExactly(new Command(0, 3, "b", new Request.Promote(3)));
    assertThat(coordinator.failures()).isEmpty();
  }

  @Test
  void aBackupThatRestartsEmptyIsNeitherPromotedNorWaitedFor() {
    startCopyingToB();
    answer("a", primary(2, "b"));
    answer("a", EMPTY);
    answer("b", EMPTY);
    coordinator.join("b", now);
    assertThat(coordinator.tick(now)).isEmpty();
    assertThat(coordinator.failures()).hasSize(1);
  }

  @Test
  void aPrimaryThatRestartsWhileCopyingItsStateCopiesItAgain() {
    startCopyingToB();
    answer("a", primary(0));
    assertThat(coordinator.tick(now))
        .containsExactly(new Command(0, 3, "a", new Request.Follow(3, "b")));
  }

  @Test
  void aShardLeavesADecommissioningServerThatHasNotSaidSoItself() {
    coordinator.join("b", now);
    assertThat(coordinator.tick(now)).isEmpty();

    coordinator.decommission("a");
    answer("a", primary(0));

    assertThat(coordinator.tick(now))
        .containsExactly(new Command(0, 2, "a", new Request.Follow(2, "b")));
  }

  private static Coordinator withReplicas(int replicas) {
    return new Coordinator(List.of("a"), replicas, Timeouts.of(replicas, Duration.ofMinutes(1)), 0);
  }

  private void startCopyingToB() {
    coordinator = withReplicas(2);
    coordinator.join("b", now);
    coordinator.done(coordinator.tick(now).get(0), now);
  }

  private static Answer primary(long epoch, String... inSync) {
    return new Answer.ReplicaState(Role.PRIMARY, epoch, List.of(inSync), List.of(), "", false);
  }

  private void answer(String server, Answer answer) {
    coordinator.join(server, now);
    coordinator.heard(server, 0, coordinator.places().get(0), answer, now);
  }

  private void pass(int seconds) {
    for (int second = 0; second < seconds; second++) {
      now += SECOND;
      coordinator.tick(now);
    }
  }
}
