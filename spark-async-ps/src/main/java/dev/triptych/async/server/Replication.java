package dev.triptych.async.server;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Answer.ReplicaState;
import dev.triptych.async.protocol.Answer.Role;
import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.shard.Replica;
import dev.triptych.spark.transport.Address;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects a shard's {@link Replica} to its other servers: carries out the driver's changes of
 * role, and sends a primary's state and events to its followers, if it has any. Used by the owner's
 * thread only; what followers answer comes back through its queue.
 *
 * <p>Many batches of events may be on their way; after a failure what is not acknowledged is sent
 * again, until the coordinator gives the follower up. A follower that refuses the state, or takes
 * no part of it for too long, is not asked again.
 */
final class Replication {
  private static final Logger LOG = LoggerFactory.getLogger(Replication.class);

  private static final int MAX_BATCH_BYTES = 4 << 20;

  /** Events that are sent to followers at the latest when so many have come in. */
  private static final int MAX_UNSENT = 64;

  private static final long PAUSE_MILLIS = 50;
  private static final Duration MAX_SILENCE = Duration.ofSeconds(10);

  /** The answer to the last part of a state comes when the follower has read all of it. */
  private static final Duration MAX_READING = ShardOwner.LEASE;

  private final ShardId id;
  private final Replica<Caller, Runnable> replica;
  private final ParameterServer server;
  private final Executor owner;
  private final Set<String> pausing = new HashSet<>();

  private int numUnsent;
  private volatile ReplicaState state;

  /**
   * Takes an executor that runs a task on the owner's thread, or not at all once that has ended.
   */
  Replication(
      ShardId id, Replica<Caller, Runnable> replica, ParameterServer server, Executor owner) {
    this.id = id;
    this.replica = replica;
    this.server = server;
    this.owner = owner;
    state = replica.state();
  }

  Replica<Caller, Runnable> replica() {
    return replica;
  }

  /** What this server is to the shard; any thread. */
  ReplicaState state() {
    return state;
  }

  /** Tells other threads what has changed. */
  void publish() {
    state = replica.state();
  }

  /**
   * Changes this server's role or its followers.
   *
   * @param copy of the shard's state as it is now
   */
  Answer carryOut(Request.ToReplica order, Supplier<ShardState.Parts> copy) {
    if (order instanceof Request.Promote promote) {
      boolean promoted = replica.promote(promote.epoch());
      LOG.info("{}: {} primary in term {}", id, promoted ? "now" : "not", promote.epoch());
    } else if (replica.role() != Role.PRIMARY) {
      return notPrimary();
    } else if (order instanceof Request.Unfollow unfollow) {
      release(replica.unfollow(unfollow.epoch(), unfollow.server()));
    } else if (order instanceof Request.Follow follow
        && replica.follow(follow.epoch(), follow.server())) {
      ShardState.Parts all = copy.get();
      LOG.info("{}: sending {} bytes of state to {}", id, all.total(), follow.server());
      install(new Installing(follow.server(), follow.epoch(), all), 0, System.nanoTime());
    }
    publish();
    return state;
  }

  private static void release(List<Replica.Withheld<Caller, Runnable>> released) {
    released.forEach(answer -> answer.reply().run());
  }

  /** Tells whoever waits for followers that another server is the primary now. */
  void stepDown(long newerEpoch) {
    replica.refused(newerEpoch).forEach(answer -> answer.to().answer(notPrimary()));
  }

  Rejected notPrimary() {
    return new Rejected(Reason.NOT_PRIMARY, "this server is not the primary of " + id);
  }

  /**
   * Sends followers what they lack, unless more is about to come in. Call it after each request.
   *
   * @param isIdle whether no request waits
   */
  void sendEvents(boolean isIdle) {
    if (isIdle || ++numUnsent >= MAX_UNSENT) {
      numUnsent = 0;
      for (String follower : replica.followers()) {
        while (!pausing.contains(follower) && sendBatch(follower)) {}
      }
    }
  }

  private boolean sendBatch(String follower) {
    List<Request.Entry> batch = replica.toSend(follower, MAX_BATCH_BYTES);
    if (batch.isEmpty()) {
      return false;
    }
    long sentUpTo = batch.get(batch.size() - 1).index() + 1;
    ask(
        follower,
        new Request.Replicate(replica.epoch(), batch),
        MAX_SILENCE,
        (answer, failure) -> answered(follower, answer, failure, sentUpTo));
    return true;
  }

  private void answered(
      String follower, @Nullable Answer answer, @Nullable Throwable failure, long sentUpTo) {
    if (answer instanceof Answer.Replicated replicated) {
      if (replicated.taken()) {
        release(replica.acknowledged(follower, replicated.nextIndex(), sentUpTo));
      } else {
        stepDown(replicated.epoch());
        if (replica.role() == Role.DEPOSED) {
          LOG.info("{}: {} was promoted, this server is no longer the primary", id, follower);
        }
      }
    } else if (replica.followers().contains(follower) && pausing.add(follower)) {
      LOG.info(
          "{}: {} did not accept events: {}", id, follower, failure == null ? answer : failure);
      later(
          () -> {
            pausing.remove(follower);
            replica.sendAgain(follower);
          });
    }
  }

  /** A state on its way to a follower. */
  private record Installing(String follower, long epoch, ShardState.Parts state) {}

  /**
   * Sends a state part by part, then counts the follower in.
   *
   * @param lastTaken when the follower last took a part
   */
  private void install(Installing to, long offset, long lastTaken) {
    byte[] part = Objects.requireNonNull(to.state().part(offset));
    long next = offset + part.length;
    ask(
        to.follower(),
        new Request.Install(to.epoch(), offset, to.state().total(), part),
        MAX_READING,
        (answer, failure) -> {
          if (!replica.needsState(to.follower(), to.epoch())) {
            LOG.info("{}: {} was dropped", id, to.follower());
          } else if (!(answer instanceof Answer.Done)) {
            notTaken(to, lastTaken, answer, failure);
          } else if (next < to.state().total()) {
            install(to, next, System.nanoTime());
          } else {
            replica.installed(to.follower(), to.epoch());
          }
        });
  }

  /** Begins again a little later, unless that is no use. */
  private void notTaken(
      Installing to, long lastTaken, @Nullable Answer answer, @Nullable Throwable failure) {
    Rejected rejected = answer instanceof Rejected refused ? refused : null;
    boolean isFinal = rejected != null && rejected.reason() == Reason.INVALID;
    if (isFinal || System.nanoTime() - lastTaken > MAX_SILENCE.toNanos()) {
      String refusal = rejected == null ? String.valueOf(failure) : rejected.message();
      LOG.warn("{}: {} did not accept the state: {}", id, to.follower(), refusal);
      replica.refuseState(to.follower(), to.epoch(), refusal);
    } else {
      later(
          () -> {
            if (replica.needsState(to.follower(), to.epoch())) {
              install(to, 0, lastTaken);
            }
          });
    }
  }

  private void ask(
      String follower,
      Request request,
      Duration maxWait,
      BiConsumer<@Nullable Answer, @Nullable Throwable> then) {
    CompletableFuture<Answer> unused =
        ParameterServer.askOnce(server.endpoint(), Address.parse(follower), request.to(id), maxWait)
            .whenComplete(
                (answer, failure) ->
                    owner.execute(
                        () -> {
                          then.accept(answer, failure);
                          publish();
                        }));
  }

  private void later(Runnable task) {
    CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS, owner).execute(task);
  }
}
