package dev.triptych.async.shard;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Request.FromWorker;
import dev.triptych.async.protocol.Request.Pull;
import dev.triptych.async.protocol.Request.Push;
import dev.triptych.async.shard.ShardMachine.ShardReply;
import dev.triptych.async.shard.Steps.Step;
import dev.triptych.async.shard.TrainingRecord.Counter;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The algorithm of a parameter server, for its slice w of the weights:
 *
 * <pre>
 *   a worker pushes its gradient g and asks for the weights of its next step
 *   w ← w − α g        with bsp for the mean g of all workers, once they have pushed
 *   the answer is w    as soon as the worker is not too far ahead of the slowest one
 * </pre>
 *
 * <p>A push that comes again is answered like the first one and not applied. What else happens in a
 * run is in {@link ShardMachine}.
 *
 * @param <T> names the party that a reply goes to
 */
abstract class ServerUpdate<T> {
  final Shard shard;
  final WorkerTable workers;

  /** The pulls that wait, by worker. */
  final Map<Integer, ParkedPull<T>> parked = new TreeMap<>();

  final TrainingRecord record;
  final Steps steps;

  /** The answers that the event leads to, in order. */
  final List<ShardReply<T>> replies = new ArrayList<>();

  ServerUpdate(WorkerTable workers, TrainingRecord record, Steps steps) {
    this.shard = record.shard();
    this.workers = workers;
    this.record = record;
    this.steps = steps;
  }

  /**
   * A gradient comes in, with the pull of the worker's next step or without.
   *
   * @param now nanoseconds on any monotonic clock
   */
  public final List<ShardReply<T>> push(Push push, T from, long now) {
    replies.clear();
    if (admits(push, from)) {
      if (workers.isNext(push)) {
        apply(steps.after(workers.take(push), now), now);
        answerParked();
      } else {
        record.add(Counter.DUPLICATES, 1);
      }
      Pull next = push.nextPull();
      if (next != null) {
        answerOrPark(next, from, now);
      } else {
        reply(from, new Answer.Accepted(record.progress(), shard.version()));
      }
    }
    return replies;
  }

  /** A worker asks for the weights of its next step. */
  public final List<ShardReply<T>> pull(Pull pull, T from, long now) {
    replies.clear();
    if (admits(pull, from)) {
      answerOrPark(pull, from, now);
    }
    return replies;
  }

  /** w ← w − α g, if there is a step to take now. */
  final void apply(@Nullable Step step, long now) {
    if (step != null) {
      shard.apply(step.gradient(), step.size());
      record.applied(step.numExamples(), now);
    }
    steps.skipEmptyClocks();
  }

  /** Answers a pull with weights, or keeps it until the worker may start its step. */
  private void answerOrPark(Pull pull, T from, long now) {
    if (!isRepeated(pull)) {
      workers.asks(pull);
    }
    if (mayAnswer(pull, workers.slowestClock())) {
      answer(pull, from);
    } else {
      park(new ParkedPull<>(pull, now, from), now);
    }
  }

  /** Answers the pulls of all workers that wait and may start now. */
  final void answerParked() {
    if (parked.isEmpty()) {
      return;
    }
    long slowestClock = workers.slowestClock();
    Iterator<ParkedPull<T>> all = parked.values().iterator();
    while (all.hasNext()) {
      ParkedPull<T> waiting = all.next();
      if (mayAnswer(waiting.pull(), slowestClock)) {
        all.remove();
        answer(waiting.pull(), waiting.from());
      }
    }
  }

  /** Returns true if this shard already has the gradient of the pull's step. */
  private boolean isRepeated(Pull pull) {
    return pull.clock() < workers.nextSequence(pull.worker()) && !record.hasDiverged();
  }

  /** A repeated pull waits only for the start gate, which must see its worker arrive. */
  private boolean mayAnswer(Pull pull, long slowestClock) {
    return isRepeated(pull) ? record.gate().open() : mayStart(pull.worker(), slowestClock);
  }

  private void answer(Pull pull, T from) {
    if (isRepeated(pull)) {
      answerAgain(pull, from);
      return;
    }
    Answer.Weights weights = record.weightsFor(pull);
    workers.versionsRead()[pull.worker()] = weights.version();
    steps.sent(pull, weights);
    reply(from, weights);
  }

  final void reply(T to, Answer answer) {
    replies.add(new ShardReply<>(to, answer));
  }

  /** Whether the worker is not too far ahead; when the run is over, everybody is told so. */
  abstract boolean mayStart(int worker, long slowestClock);

  /** Whether the newest attempt at a worker asks, and for something that can be; else refuses. */
  abstract boolean admits(FromWorker request, T from);

  /** Keeps a pull until its worker may start; training begins when the last worker has come. */
  abstract void park(ParkedPull<T> pull, long now);

  /** Answers an attempt that repeats a step which this shard has taken and another one lacks. */
  abstract void answerAgain(Pull pull, T from);

  /**
   * A pull that waits at a shard.
   *
   * @param since nanoseconds
   * @param from who has asked
   * @param <T> names the party that a reply goes to
   */
  record ParkedPull<T>(Pull pull, long since, T from) {
    /** As it is saved: without whoever has asked. */
    record Saved(Pull pull, long since) {}

    Saved saved() {
      return new Saved(pull, since);
    }
  }
}
