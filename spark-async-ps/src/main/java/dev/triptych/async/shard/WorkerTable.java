package dev.triptych.async.shard;

import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Request.FromWorker;
import dev.triptych.async.protocol.Request.Pull;
import dev.triptych.async.protocol.Request.Push;
import dev.triptych.async.protocol.Selection;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What a shard knows of each worker: the attempt that runs it, the pushes taken, its clock, and
 * what it has read last. So a push is taken once: workers send sequences 0, 1, 2, … one at a time,
 * a smaller one is a repetition, and older attempts are fenced.
 *
 * <p>A record of arrays by worker, so that it can be saved as it is. Changes; not thread-safe.
 *
 * @param attempts the newest that has asked
 * @param sequences of the next push
 * @param clocks steps finished: the sequence, until a worker that was removed comes back
 * @param removed workers that were declared dead
 * @param versionsRead of the weights sent last
 * @param pulledClocks the step of the last pull, −1 before the first
 * @param pulledKeys its keys, so that the gradient need not repeat them
 */
@SuppressWarnings("ArrayRecordComponent")
record WorkerTable(
    long[] attempts,
    long[] sequences,
    long[] clocks,
    BitSet removed,
    long[] versionsRead,
    long[] pulledClocks,
    List<Selection> pulledKeys) {
  WorkerTable {
    pulledKeys = new ArrayList<>(pulledKeys);
  }

  /** Nobody has come yet. */
  static WorkerTable of(int numWorkers) {
    WorkerTable table =
        new WorkerTable(
            new long[numWorkers],
            new long[numWorkers],
            new long[numWorkers],
            new BitSet(),
            new long[numWorkers],
            new long[numWorkers],
            Collections.nCopies(numWorkers, Selection.all()));
    table.forgetAttempts();
    Arrays.fill(table.pulledClocks, -1);
    return table;
  }

  /** Whether it is a table of so many workers, for slices of this length. */
  boolean fits(int numWorkers, int length) {
    return List.of(attempts, sequences, clocks, versionsRead, pulledClocks).stream()
            .allMatch(numbers -> numbers.length == numWorkers)
        && pulledKeys.size() == numWorkers
        && pulledKeys.stream().allMatch(keys -> keys.fits(length));
  }

  int size() {
    return clocks.length;
  }

  /** Attempts count from the beginning again, as in a new Spark application. */
  void forgetAttempts() {
    Arrays.fill(attempts, Long.MIN_VALUE);
  }

  /**
   * An attempt at a worker asks for something. A newer one brings a removed worker back.
   *
   * @return why it is refused, or null
   */
  @Nullable Rejected enter(FromWorker request) {
    int worker = request.worker();
    if (worker < 0 || worker >= size()) {
      return Rejected.invalid("worker %d, but there are %d workers".formatted(worker, size()));
    }
    if (removed.get(worker) && request.attempt() <= attempts[worker]) {
      return new Rejected(Reason.FENCED, "worker " + worker + " was declared dead");
    }
    if (request.attempt() < attempts[worker]) {
      return new Rejected(Reason.FENCED, "a newer attempt runs worker " + worker);
    }
    attempts[worker] = request.attempt();
    restore(worker);
    return null;
  }

  /** Where a worker continues: one more than its last sequence that was taken. */
  long nextSequence(int worker) {
    return sequences[worker];
  }

  /** Whether the push has not been taken before. */
  boolean isNext(Push push) {
    return push.sequence() == sequences[push.worker()];
  }

  /** Takes the next push: its worker has finished one more step. Returns it with its keys. */
  Push take(Push push) {
    int worker = push.worker();
    sequences[worker]++;
    clocks[worker]++;
    return push.gradient().selection().isLastPull()
        ? push.with(push.gradient().at(pulledKeys.get(worker)))
        : push;
  }

  /** Whether the worker has pulled so many keys for its next step, and no others after them. */
  boolean hasPulled(int worker, int numKeys) {
    return pulledClocks[worker] == sequences[worker] && pulledKeys.get(worker).count(-1) == numKeys;
  }

  /** A worker asks for the weights of its next step. */
  void asks(Pull pull) {
    pulledClocks[pull.worker()] = pull.clock();
    pulledKeys.set(pull.worker(), pull.selection());
  }

  /**
   * A removed worker is there again. It starts where the slowest is: further back it would stop
   * whoever went on without it, and the gap would be larger than the bound allows.
   */
  void restore(int worker) {
    if (removed.get(worker)) {
      long slowest = numPresent() == 0 ? Arrays.stream(clocks).max().orElse(0) : slowestClock();
      removed.clear(worker);
      clocks[worker] = Math.max(clocks[worker], slowest);
    }
  }

  /** Returns the clocks that a worker missed while it was removed. */
  long skippedClocks(int worker) {
    return clocks[worker] - sequences[worker];
  }

  /** Moves a worker's clock forward until it has skipped at least so many. */
  void skipClocks(int worker, long skipped) {
    clocks[worker] = Math.max(clocks[worker], sequences[worker] + skipped);
  }

  /** Workers that are there. */
  int numPresent() {
    return size() - removed.cardinality();
  }

  /** Smallest clock of the workers that are there; {@link Long#MAX_VALUE} when none is. */
  long slowestClock() {
    long slowest = Long.MAX_VALUE;
    boolean areAllThere = removed.isEmpty(); // asked once: this is done for every push
    for (int worker = 0; worker < clocks.length; worker++) {
      if (areAllThere || !removed.get(worker)) {
        slowest = Math.min(slowest, clocks[worker]);
      }
    }
    return slowest;
  }

  /** Steps that a worker is ahead of the slowest. */
  long lead(int worker) {
    return clocks[worker] - slowestClock();
  }

  /** The workers that a waiting one waits for: those with the smallest clock. */
  List<Integer> slowest() {
    long slowest = slowestClock();
    return IntStream.range(0, size())
        .filter(worker -> !removed.get(worker) && clocks[worker] == slowest)
        .boxed()
        .toList();
  }

  /** Memory of the keys, in bytes. */
  long keyBytes() {
    long bytes = 0;
    for (Selection keys : pulledKeys) {
      bytes += keys.bytes();
    }
    return bytes;
  }
}
