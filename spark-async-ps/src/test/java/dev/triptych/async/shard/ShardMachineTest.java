package dev.triptych.async.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.Selection;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.shard.ShardMachine.ShardReply;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import java.nio.DoubleBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class ShardMachineTest {
  private static final Gradient G = Gradient.dense(new double[] {1, 2});

  @Test
  void firstPullsWaitUntilAllWorkersHaveAsked() {
    ShardMachine<String> machine = machine(2, Consistency.asp(), 100);
    assertThat(pull(machine, 0, 0, "a", 5)).isEmpty();
    assertThat(machine.status().waitingFor()).containsExactly(1);
    assertThat(pull(machine, 1, 0, "b", 7))
        .containsExactly(
            new ShardReply<>("a", weights(0, 0, 0)), new ShardReply<>("b", weights(0, 0, 0)));
    push(machine, 0, 0, 0, 0, "a", 107);
    assertThat(machine.status().nanos()).as("the clock starts with the gate").isEqualTo(100);
  }

  @Test
  void aBudgetMovesUntilItIsUsedUp() {
    ShardMachine<String> machine = open(1, Consistency.asp(), 100);
    machine.take(new Request.MoveBudget(200), 0, "driver", 0);
    assertThat(push(machine, 0, 0, 0, 0, "a", 1))
        .containsExactly(new ShardReply<>("a", weights(1, -1, -2)));

    machine.take(new Request.MoveBudget(0), 0, "driver", 2);
    machine.take(new Request.MoveBudget(300), 0, "driver", 3);

    assertThat(machine.status().progress()).isEqualTo(Answer.RunPhase.DONE);
  }

  @Test
  void aRepeatedPushIsAcknowledgedButNotAppliedAgain() {
    ShardMachine<String> machine = open(1, Consistency.asp(), 100);
    push(machine, 0, 0, 0, 0, "a", 1);
    assertThat(push(machine, 0, 0, 0, 0, "a2", 2))
        .containsExactly(new ShardReply<>("a2", weights(1, -1, -2)));
    assertThat(machine.status().version()).isEqualTo(1);
    assertThat(machine.status().numDuplicates()).isEqualTo(1);
  }

  @Test
  void anAttemptThatWasReplacedIsFencedWithItsParkedPull() {
    ShardMachine<String> machine = machine(2, Consistency.asp(), 100);
    pull(machine, 0, 0, "old", 0);
    assertThat(reasons(machine.hello(new Request.Hello(0, 1, 0), "new", 0)))
        .containsExactly("old FENCED", "new Resume 0");
    assertThat(reasons(pull(machine, 0, 0, "zombie", 0))).containsExactly("zombie FENCED");
    assertThat(reasons(push(machine, 0, 0, 0, 0, "zombie", 0))).containsExactly("zombie FENCED");
    assertThat(machine.status().version()).isZero();
  }

  @Test
  void aSecondPullOfTheSameWorkerReplacesTheFirst() {
    ShardMachine<String> machine = machine(2, Consistency.asp(), 100);
    pull(machine, 0, 0, "lost", 0);
    assertThat(reasons(pull(machine, 0, 0, "again", 0))).containsExactly("lost SUPERSEDED");
    assertThat(machine.status().numParked()).isEqualTo(1);
  }

  @Test
  void aPushBeyondTheNextSequenceIsRefused() {
    ShardMachine<String> machine = open(1, Consistency.asp(), 100);
    assertThat(reasons(push(machine, 0, 0, 1, 0, "a", 0))).containsExactly("a OUT_OF_ORDER");
    assertThat(reasons(pull(machine, 0, 3, "a", 0))).containsExactly("a OUT_OF_ORDER");
  }

  @Test
  void shapesIndicesAndNumbersThatCannotBeAreRefusedByName() {
    ShardMachine<String> machine = open(1, Consistency.asp(), 100);
    assertThat(reasons(push(machine, 0, Gradient.dense(new double[3]), 0)))
        .containsExactly("x INVALID");
    assertThat(reasons(push(machine, 0, Gradient.sparse(new int[] {2}, new double[1]), 0)))
        .containsExactly("x INVALID");
    assertThat(reasons(push(machine, 1, G, 0))).containsExactly("x INVALID");
    assertThat(reasons(push(machine, 0, G, 9))).as("version of the future").hasSize(1);
    assertThat(
            reasons(
                machine.pull(new Request.Pull(0, 0, 0, Selection.of(new int[] {1, 0})), "x", 0)))
        .containsExactly("x INVALID");
    assertThat(machine.status().version()).isZero();
    assertThat(machine.status().clocks()).containsExactly(0);
  }

  @Test
  void aNaNGradientStopsTheRunAtItsUpdateAndIsNotApplied() {
    ShardMachine<String> machine = open(2, Consistency.ssp(1), 100);
    push(machine, 0, 0, 0, 0, "a", 1);
    push(machine, 0, 0, 1, 1, "a", 2);
    assertThat(machine.status().numParked()).isEqualTo(1);
    List<ShardReply<String>> effects =
        machine.push(
            new Request.Push(
                1, 0, 0, 0, 1, Gradient.dense(new double[] {Double.NaN, 0}), Selection.all()),
            "b",
            3);
    assertThat(effects)
        .containsExactly(
            new ShardReply<>("a", stop(RunPhase.DIVERGED, 2)),
            new ShardReply<>("b", stop(RunPhase.DIVERGED, 2)));
    assertThat(machine.status().divergedAtUpdate()).isEqualTo(3);
    assertThat(machine.weights()).isEqualTo(DoubleBuffer.wrap(new double[] {-2, -4}));
  }

  @Test
  void theBudgetEndsTheRunAndWhatIsInFlightIsStillApplied() {
    ShardMachine<String> machine = open(2, Consistency.asp(), 1);
    assertThat(push(machine, 0, 0, 0, 0, "a", 1)).contains(new ShardReply<>("a", done(1, -1, -2)));
    assertThat(push(machine, 1, 0, 0, 0, "b", 2)).contains(new ShardReply<>("b", done(2, -2, -4)));
    assertThat(machine.weights()).isEqualTo(DoubleBuffer.wrap(new double[] {-2, -4}));
  }

  @Test
  void anExtendedRunGoesThroughTheGateAgainAndItsClockStoodStill() {
    ShardMachine<String> machine = open(2, Consistency.asp(), 2);
    push(machine, 0, 0, 0, 0, "a", 10);
    push(machine, 1, 0, 0, 0, "b", 20);
    machine.extend(4);
    assertThat(pull(machine, 0, 1, "a", 1000)).isEmpty();
    assertThat(pull(machine, 1, 1, "b", 2000)).hasSize(2);
    push(machine, 0, 0, 1, 2, "a", 2005);
    assertThat(machine.status().nanos()).isEqualTo(25);
  }

  @Test
  void aWorkerWhosePushReachedThisShardOnlyGetsTheWeightsOfThatClockAgain() {
    ShardMachine<String> machine = open(2, Consistency.bsp(), 100);
    push(machine, 0, 0, 0, 0, "a", 1);
    push(machine, 1, 0, 0, 0, "b", 2);
    assertThat(reasons(machine.hello(new Request.Hello(0, 1, 0), "a", 0)))
        .containsExactly("a Resume 1");
    // another shard lacks push 0, so the new attempt starts with clock 0 here too
    assertThat(machine.pull(new Request.Pull(0, 1, 0, Selection.all()), "a", 3))
        .containsExactly(new ShardReply<>("a", weights(0, 0, 0)));
    assertThat(machine.push(new Request.Push(0, 1, 0, 0, 1, G, Selection.all()), "a", 4))
        .containsExactly(new ShardReply<>("a", weights(1, -1, -2)));
  }

  @Test
  void onlyTheKeysThatAreAskedForAreSent() {
    ShardMachine<String> machine = open(1, Consistency.asp(), 100);
    push(machine, 0, 0, 0, 0, "a", 1);
    assertThat(machine.pull(new Request.Pull(0, 0, 1, Selection.of(new int[] {1})), "a", 2))
        .containsExactly(new ShardReply<>("a", weights(1, -2)));
  }

  @Test
  void aGradientMayLeaveOutTheKeysOfThePullForItsStepOnly() {
    ShardMachine<String> machine = machine(1, Consistency.asp(), 100);
    Selection first = Selection.of(new int[] {0});
    Selection second = Selection.of(new int[] {1});
    machine.pull(new Request.Pull(0, 0, 0, first), "a", 0);
    Request.Push push = new Request.Push(0, 0, 0, 0, 1, ofPull(3), second);
    machine.push(push, "a", 1);
    machine.push(push, "again", 2); // its keys are not the last ones any more
    machine.pull(new Request.Pull(0, 0, 0, first), "late", 3);
    machine.push(new Request.Push(0, 0, 1, 1, 1, ofPull(4), null), "a", 4);
    assertThat(machine.weights()).isEqualTo(DoubleBuffer.wrap(new double[] {-3, -4}));
    assertThat(reasons(machine.push(new Request.Push(0, 0, 2, 2, 1, ofPull(5), null), "a", 5)))
        .as("nothing was pulled for step 2")
        .containsExactly("a INVALID");
    assertThat(machine.status().clocks()).containsExactly(2);
  }

  private static Gradient ofPull(double... values) {
    return Gradient.of(Selection.lastPull(values.length), values);
  }

  @Test
  void snapshotsAreKeptAtUpdateZeroAndThenByInterval() {
    ShardMachine<String> machine = open(1, Consistency.asp(), 100);
    for (int t = 0; t < 5; t++) {
      push(machine, 0, 0, t, t, "a", t);
    }
    for (long version = 0; version <= 5; version++) {
      Answer answer = machine.answer(new Request.FetchWeights(version, Selection.all()));
      if (version % 2 == 0) {
        assertThat(((Answer.Weights) answer).values())
            .isEqualTo(DoubleBuffer.wrap(new double[] {-version, -2 * version}));
      } else {
        assertThat(answer)
            .isEqualTo(Answer.Rejected.invalid("no snapshot of version " + version + " is kept"));
      }
    }
  }

  @Test
  void closingTellsWhoeverWaits() {
    ShardMachine<String> machine = machine(2, Consistency.asp(), 100);
    pull(machine, 0, 0, "a", 0);
    assertThat(reasons(machine.close())).containsExactly("a UNKNOWN_RUN");
  }

  private static ShardMachine<String> machine(int workers, Consistency consistency, long budget) {
    return new ShardMachine<>(
        new ShardSettings(
            workers,
            2,
            new Sgd(),
            StepSize.constant(1),
            consistency,
            10,
            budget,
            2,
            100,
            DelayRule.none(),
            InitialWeights.zero()));
  }

  private static ShardMachine<String> open(int workers, Consistency consistency, long budget) {
    ShardMachine<String> machine = machine(workers, consistency, budget);
    for (int worker = 0; worker < workers; worker++) {
      pull(machine, worker, 0, "start", 0);
    }
    return machine;
  }

  private static List<ShardReply<String>> pull(
      ShardMachine<String> machine, int worker, long clock, String from, long now) {
    return machine.pull(new Request.Pull(worker, 0, clock, Selection.all()), from, now);
  }

  private static List<ShardReply<String>> push(
      ShardMachine<String> machine,
      int worker,
      long attempt,
      long sequence,
      long read,
      String from,
      long now) {
    return machine.push(
        new Request.Push(worker, attempt, sequence, read, 1, G, Selection.all()), from, now);
  }

  private static List<ShardReply<String>> push(
      ShardMachine<String> machine, int worker, Gradient gradient, long read) {
    return machine.push(new Request.Push(worker, 0, 0, read, 1, gradient, null), "x", 0);
  }

  private static Answer weights(long version, double... values) {
    return new Answer.Weights(
        RunPhase.RUNNING, version, DoubleBuffer.wrap(values), ValueFormat.FLOAT64);
  }

  private static Answer stop(RunPhase progress, long version) {
    return new Answer.Weights(progress, version, DoubleBuffer.allocate(0), ValueFormat.FLOAT64);
  }

  private static List<String> reasons(List<ShardReply<String>> effects) {
    return effects.stream().map(ShardMachineTest::reason).toList();
  }

  private static String reason(ShardReply<String> answer) {
    if (answer.answer() instanceof Answer.Rejected rejected) {
      Reason reason = rejected.reason();
      return answer.to() + " " + reason;
    }
    if (answer.answer() instanceof Answer.Resume resume) {
      return answer.to() + " Resume " + resume.nextSequence();
    }
    return answer.to() + " " + answer.answer();
  }

  /** A worker that owes a gradient to another shard needs the weights after the end, too. */
  private static Answer done(long version, double... weights) {
    return new Answer.Weights(
        RunPhase.DONE, version, DoubleBuffer.wrap(weights), ValueFormat.FLOAT64);
  }
}
