package dev.triptych.async.shard;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class WorkerTablePropertyTest {

  /** Deliveries are repeated, reordered and come from zombies; the sender repeats what is lost. */
  @Property(tries = 500, seed = "1")
  void everySequenceIsTakenExactlyOnceAndInOrder(
      @ForAll long seed, @ForAll @IntRange(min = 1, max = 4) int numWorkers) {
    SplittableRandom random = new SplittableRandom(seed);
    WorkerTable table = WorkerTable.of(numWorkers);
    long[] attempts = new long[numWorkers];
    long[] taken = new long[numWorkers];
    for (int worker = 0; worker < numWorkers; worker++) {
      assertThat(table.enter(new Request.Hello(worker, 0, 0))).isNull();
    }
    for (int event = 0; event < 300; event++) {
      int worker = random.nextInt(numWorkers);
      if (random.nextInt(20) == 0) {
        attempts[worker]++;
        assertThat(table.enter(new Request.Hello(worker, attempts[worker], 0))).isNull();
        assertThat(table.nextSequence(worker)).isEqualTo(taken[worker]);
      }
      long attempt = attempts[worker] - (random.nextInt(4) == 0 ? random.nextInt(3) : 0);
      long sequence = Math.max(0, taken[worker] + random.nextInt(-3, 3));
      Request.Push push = push(worker, attempt, sequence);
      if (attempt < attempts[worker]) {
        assertThat(table.enter(push)).matches(refusal -> refusal.reason() == Reason.FENCED);
      } else {
        assertThat(table.enter(push)).isNull();
        assertThat(table.isNext(push)).isEqualTo(sequence == taken[worker]);
        if (table.isNext(push)) {
          assertThat(table.take(push)).isEqualTo(push);
          taken[worker]++;
        }
      }
      assertThat(table.nextSequence(worker)).isEqualTo(taken[worker]);
    }
    assertThat(Arrays.stream(taken).sum()).isPositive();
  }

  @Property(tries = 300, seed = "1")
  void gapNeverExceedsTheBoundPlusOneWhenWorkersStartOnlyIfTheyMay(
      @ForAll @IntRange(min = 1, max = 6) int numWorkers,
      @ForAll @IntRange(min = 0, max = 4) int bound,
      @ForAll @Size(max = 200) List<@IntRange(min = 0, max = 5) Integer> schedule) {
    WorkerTable table = WorkerTable.of(numWorkers);
    Consistency ssp = Consistency.ssp(bound);
    boolean[] running = new boolean[numWorkers];
    for (int pick : schedule) {
      int worker = pick % numWorkers;
      if (running[worker]) {
        table.take(push(worker, 0, table.nextSequence(worker)));
        running[worker] = false;
      } else if (ssp.mayStart(table.clocks()[worker], table.slowestClock())) {
        running[worker] = true;
      }
      assertThat(table.lead(worker)).isLessThanOrEqualTo(bound + 1L);
    }
  }

  @Property(tries = 300, seed = "1")
  void theSlowestAreThoseOfTheWorkersThatAreThere(
      @ForAll @IntRange(min = 1, max = 6) int numWorkers,
      @ForAll @Size(max = 60) List<@IntRange(min = 0, max = 5) Integer> steps,
      @ForAll @IntRange(min = 0, max = 5) int gone) {
    WorkerTable table = WorkerTable.of(numWorkers);
    long[] model = new long[numWorkers];
    for (int pick : steps) {
      int worker = pick % numWorkers;
      table.take(push(worker, 0, model[worker]++));
    }
    int removed = gone % numWorkers;
    table.removed().set(removed);

    long min = Long.MAX_VALUE;
    for (int worker = 0; worker < numWorkers; worker++) {
      if (worker != removed) {
        min = Math.min(min, model[worker]);
      }
    }
    List<Integer> slowest = new ArrayList<>();
    for (int worker = 0; worker < numWorkers; worker++) {
      if (worker != removed && model[worker] == min) {
        slowest.add(worker);
      }
    }
    assertThat(table.slowestClock()).isEqualTo(min);
    assertThat(table.slowest()).isEqualTo(slowest);
    assertThat(table.clocks()).isEqualTo(model);
  }

  private static Request.Push push(int worker, long attempt, long sequence) {
    return new Request.Push(
        worker, attempt, sequence, 0, 1, Gradient.dense(new double[] {1}), null);
  }
}
