package dev.triptych.async.server;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ShardId;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.async.shard.PagedVector;
import dev.triptych.async.shard.ShardMachine;
import dev.triptych.async.shard.ShardMachine.ShardReply;
import dev.triptych.spark.transport.RequestHandler.Reply;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A shard that is here: lets its {@link ShardMachine} take what workers and driver ask, and sends
 * the answers. Weights are written into the answer before the next request is looked at, so nothing
 * is locked and nothing is torn. Used by the owner's thread only.
 */
final class ServedShard {
  private static final Logger LOG = LoggerFactory.getLogger(ServedShard.class);
  private static final long LONG_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long BYTES_PER_SHARD = 64 << 10;

  private final ShardId id;
  private final ShardSettings settings;
  private final ShardMachine<Reply> machine;
  private final ShardQuestions questions;
  private final ShardMemory memory;
  private final ShardMemory.Share share;
  // the primary's clock less this process's; a backup goes on with it
  private long clockOffset;

  /**
   * @param state where the shard goes on
   * @param share what it takes of the memory
   */
  ServedShard(ShardId id, ShardState state, ShardMemory memory, ShardMemory.Share share) {
    this.id = id;
    this.settings = state.settings();
    this.machine = state.machine();
    this.memory = memory;
    this.share = share;
    setClock(state.now());
    questions = new ShardQuestions(id, machine, () -> copy(0));
    countMemory();
  }

  /** What a shard takes before any gradient has come. */
  static long firstBytes(ShardSettings settings) {
    long weights = settings.initialWeights().areZero() ? 0 : 8L * settings.length();
    return tableBytes(settings) + weights;
  }

  /** A thread, tables of pages and workers. */
  private static long tableBytes(ShardSettings settings) {
    return BYTES_PER_SHARD
        + 16L * settings.length() / PagedVector.PAGE_LENGTH
        + 256L * settings.numWorkers();
  }

  /** Answers a request, now or later. */
  void serve(Request request, int numBytes, Reply reply) {
    if (isTooMuch(request)) {
      answer(reply, Answer.Rejected.invalid(memory.refusal(id)));
    } else if (request instanceof Request.Event event) {
      take(event, numBytes, reply, now(), ServedShard::answer);
    } else {
      answer(reply, questions.answer((Request.Question) request));
    }
  }

  /** Whether there is no memory for what a request brings. */
  boolean isTooMuch(Request request) {
    return request instanceof Request.Push && memory.isTooMuch(0);
  }

  /**
   * Lets the machine take an event.
   *
   * @param answers gets the answers that are due now, each with whom it is for
   */
  void take(
      Request.Event event, int numBytes, Reply from, long now, BiConsumer<Reply, Answer> answers) {
    boolean hadDiverged = machine.divergence() != null;
    for (ShardReply<Reply> reply : machine.take(event, numBytes, from, now)) {
      answers.accept(reply.to(), reply.answer());
    }
    if (event instanceof Request.FromWorker) {
      countMemory();
    }
    if (!hadDiverged && machine.divergence() != null) {
      LOG.warn("{} has diverged: {}", id, machine.divergence());
    }
  }

  static void answer(Reply to, Answer answer) {
    send(
        to instanceof TimedReply timed
            ? () -> timed.success(answer)
            : () -> to.success(Message.encode(answer)));
  }

  static void send(Reply to, ByteBuffer answer) {
    send(() -> to.success(answer));
  }

  private static void send(Runnable answering) {
    try {
      answering.run();
    } catch (RuntimeException e) {
      LOG.warn("a shard could not answer: {}", e.toString());
    }
  }

  /** Pages are allocated as gradients touch them. */
  private void countMemory() {
    share.set(tableBytes(settings) + machine.allocatedBytes());
  }

  /** Nanoseconds on the shard's clock, which goes on when another server takes over. */
  long now() {
    return System.nanoTime() + clockOffset;
  }

  void setClock(long now) {
    clockOffset = now - System.nanoTime();
  }

  /**
   * The state as it is now.
   *
   * @param nextIndex events that whoever gets it need not be sent
   */
  ShardState.Parts copy(long nextIndex) {
    return new ShardState(settings, nextIndex, now(), machine).copy();
  }

  ShardStatus status() {
    return machine.status();
  }

  /** While nothing happens here somebody may wait for somebody who is gone. */
  void reportLongWait() {
    String wait = machine.longWait(now(), LONG_WAIT_NANOS);
    if (wait != null) {
      LOG.warn("{}: {}", id, wait);
    }
  }

  /** Tells whoever waits that the run is over here. */
  void close() {
    machine.close().forEach(reply -> answer(reply.to(), reply.answer()));
  }
}
