package dev.triptych.async.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.management.ThreadMXBean;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.Selection;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.shard.ShardMachine.ShardReply;
import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Adam;
import dev.triptych.core.optimizer.Momentum;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.DoubleBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** A machine that was written and read again is the same machine. */
class ShardStatePropertyTest {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private static final int NOBODY = -1;

  @Property(tries = 200, seed = "1")
  void aMachineThatWasWrittenAndReadGoesOnBitForBit(@ForAll long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    ShardSettings settings = settings(random);
    ShardMachine<Integer> original = new ShardMachine<>(settings);
    ShardMachine<Integer> copy = new ShardMachine<>(settings);
    for (int event = 0; event < 120; event++) {
      if (random.nextInt(10) == 0) {
        copy = read(settings, bytes(copy));
      }
      List<Answer> answers = new ArrayList<>();
      List<Answer> copied = new ArrayList<>();
      Event next = event(random, original, settings, event);
      collect(next.apply(original), answers);
      collect(next.apply(copy), copied);
      assertThat(copied).as("event %d of seed %d", event, seed).isEqualTo(answers);
      if (event % 10 == 0) {
        assertThat(bytes(copy)).as("event %d of seed %d", event, seed).isEqualTo(bytes(original));
      }
    }
  }

  @Property(tries = 200, seed = "1")
  void damagedAndTruncatedStatesAreRefused(@ForAll long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    ShardSettings settings = settings(random);
    ShardMachine<Integer> machine = new ShardMachine<>(settings);
    for (int event = 0; event < 30; event++) {
      event(random, machine, settings, event).apply(machine);
    }
    byte[] good = bytes(machine);
    byte[] bad;
    if (random.nextBoolean()) {
      bad = Arrays.copyOf(good, random.nextInt(good.length));
    } else {
      bad = good.clone();
      bad[random.nextInt(bad.length)] ^= (byte) (1 << random.nextInt(8));
    }
    assertThatThrownBy(() -> read(settings, bad))
        .as("seed %d", seed)
        .isInstanceOfAny(DamagedStateException.class, IllegalArgumentException.class);
  }

  /**
   * Every four bytes of a state taken for a count. The slice is said to be as long as can be, so
   * that no count is too large for it.
   */
  @Property(tries = 1, seed = "1")
  void aFalseCountInAStateAllocatesNothing() throws IOException {
    ShardSettings small = settings(Consistency.ssp(1), 3);
    ShardMachine<Integer> machine = new ShardMachine<>(small);
    Selection some = Selection.of(new int[] {0, 2});
    machine.pull(new Request.Pull(0, 0, 0, some), 0, 0);
    machine.pull(new Request.Pull(1, 0, 0, some), 1, 0);
    machine.hold();
    Gradient gradient = Gradient.of(Selection.lastPull(2), new double[] {1, 2});
    machine.push(new Request.Push(0, 0, 0, 0, 1, gradient, some), 0, 1);
    byte[] state = bytes(machine);
    ShardSettings huge = settings(Consistency.ssp(1), Integer.MAX_VALUE - 8);
    for (int position = 12; position + 4 <= state.length; position++) {
      byte[] bad = state.clone();
      ByteBuffer.wrap(bad).order(ByteOrder.LITTLE_ENDIAN).putInt(position, 1 << 28);
      long before = THREADS.getCurrentThreadAllocatedBytes();
      assertThatThrownBy(() -> read(huge, bad)).isInstanceOf(IOException.class);
      assertThat(THREADS.getCurrentThreadAllocatedBytes() - before)
          .as("a count at byte %d", position)
          .isLessThan(4 << 20);
    }
  }

  private static ShardSettings settings(Consistency consistency, int length) {
    return new ShardSettings(
        2,
        length,
        new Sgd(),
        StepSize.constant(0.5),
        consistency,
        10,
        60,
        1,
        6,
        DelayRule.parse("dc-asgd"),
        InitialWeights.zero());
  }

  /**
   * Opened at 0, held at 60; the gradients that were under way come at 61, the gate opens at 1000.
   */
  @Property(tries = 50, seed = "1")
  void whileAShardIsHeldNobodyGetsItsNextWeightsAndTheClockStandsStill(@ForAll long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    ShardSettings settings = settings(random);
    ShardMachine<Integer> machine = new ShardMachine<>(settings);
    for (int worker = 0; worker < settings.numWorkers(); worker++) {
      machine.pull(new Request.Pull(worker, 0, 0, Selection.all()), worker, 0);
    }
    pushAll(random, machine, settings, 0, 60);
    machine.hold();
    List<Answer> answers = pushAll(random, machine, settings, 1, 61);
    if (machine.status().progress() == RunPhase.DIVERGED) {
      return; // a NaN was drawn: everybody is told so, held or not
    }
    assertThat(answers).as("seed %d", seed).isEmpty();
    assertThat(machine.nextSequences()).containsOnly(2);
    assertThat(machine.status().nanos()).as("seed %d", seed).isEqualTo(61);
    collect(machine.release(1000), answers);
    assertThat(answers)
        .hasSize(settings.numWorkers())
        .allSatisfy(answer -> assertThat(answer).isInstanceOf(Answer.Weights.class));
    pushAll(random, machine, settings, 2, 1002);
    if (machine.status().progress() != RunPhase.DIVERGED) {
      assertThat(machine.status().nanos()).as("seed %d", seed).isEqualTo(63);
    }
  }

  /** Every worker pushes its gradient of a step. */
  private static List<Answer> pushAll(
      SplittableRandom random,
      ShardMachine<Integer> machine,
      ShardSettings settings,
      long step,
      long now) {
    List<Answer> answers = new ArrayList<>();
    for (int worker = 0; worker < settings.numWorkers(); worker++) {
      collect(machine.push(push(random, settings, worker, step, 0), worker, now), answers);
    }
    return answers;
  }

  private static ShardSettings settings(SplittableRandom random) {
    Optimizer optimizer =
        List.of(new Sgd(), new Momentum(0.5), new AdaGrad(), new Adam(0.9, 0.999))
            .get(random.nextInt(4));
    Consistency consistency =
        List.of(Consistency.bsp(), Consistency.ssp(1), Consistency.asp()).get(random.nextInt(3));
    int length = random.nextInt(8) == 0 ? 5000 : random.nextInt(1, 9);
    return new ShardSettings(
        random.nextInt(1, 4),
        length,
        optimizer,
        new StepSize(StepSize.Schedule.INVERSE_SQRT, 0.25),
        consistency,
        10,
        60,
        1 + random.nextInt(2),
        6,
        DelayRule.parse(
            List.of("none", "inverse", "ringmaster:2", "dc-asgd").get(random.nextInt(4))),
        InitialWeights.zero());
  }

  private interface Event {
    List<ShardReply<Integer>> apply(ShardMachine<Integer> machine);
  }

  /** Mostly what a worker does, and sometimes what it should not do. */
  private static Event event(
      SplittableRandom random, ShardMachine<Integer> at, ShardSettings settings, long now) {
    int worker = random.nextInt(settings.numWorkers());
    long next = at.nextSequences()[worker];
    long clock = Math.max(0, next + (random.nextInt(6) == 0 ? random.nextInt(-1, 2) : 0));
    long attempt = random.nextInt(20) == 0 ? random.nextInt(3) : 2;
    switch (random.nextInt(12)) {
      case 0:
        return machine -> machine.hello(new Request.Hello(worker, attempt, 0), worker, 0);
      case 1:
        return machine -> machine.take(new Request.ExtendRun(60 + now), 3, worker, now);
      case 2:
        return machine -> {
          machine.hold();
          return List.of();
        };
      case 3, 4:
        return machine -> machine.release(now);
      case 5, 6, 7:
        {
          Selection selection =
              random.nextBoolean() ? Selection.all() : Selection.of(new int[] {0});
          return machine ->
              machine.pull(new Request.Pull(worker, attempt, clock, selection), worker, now);
        }
      default:
        {
          Request.Push push = push(random, settings, worker, clock, attempt);
          return machine -> machine.push(push, worker, now);
        }
    }
  }

  private static Request.Push push(
      SplittableRandom random, ShardSettings settings, int worker, long sequence, long attempt) {
    double[] values = new double[settings.length()];
    values[random.nextInt(values.length)] =
        random.nextInt(300) == 0 ? Double.NaN : random.nextDouble(-1, 1);
    Gradient gradient =
        random.nextBoolean()
            ? Gradient.dense(values)
            : Gradient.sparse(new int[] {0}, new double[] {random.nextDouble(-1, 1)});
    return new Request.Push(worker, attempt, sequence, 0, 1, gradient, Selection.all());
  }

  /** Answers; of weights a copy. */
  private static void collect(List<ShardReply<Integer>> effects, List<Answer> into) {
    for (ShardReply<Integer> answer : effects) {
      Answer response = answer.answer();
      if (response instanceof Answer.Weights weights) {
        double[] values = new double[weights.values().remaining()];
        weights.values().duplicate().get(values);
        response =
            new Answer.Weights(
                weights.progress(), weights.version(), DoubleBuffer.wrap(values), weights.format());
      }
      into.add(response);
    }
  }

  private static byte[] bytes(ShardMachine<Integer> machine) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    StateWriter out = new StateWriter(bytes);
    machine.writeTo(out);
    out.finish();
    return bytes.toByteArray();
  }

  private static ShardMachine<Integer> read(ShardSettings settings, byte[] bytes)
      throws IOException {
    StateReader in = new StateReader(new ByteArrayInputStream(bytes));
    ShardMachine<Integer> machine = ShardMachine.read(settings, NOBODY, in);
    in.finish();
    return machine;
  }
}
