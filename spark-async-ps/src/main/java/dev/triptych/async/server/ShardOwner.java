package dev.triptych.async.server;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Answer.Role;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ShardId;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.transport.RequestHandler.Reply;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one thread that owns a shard: gets its first state, then takes requests from a queue, one
 * after the other. A {@link ServedShard} answers them; once other servers have the shard too, a
 * {@link Replication} is between the two.
 */
final class ShardOwner implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(ShardOwner.class);
  private static final long POLL_MILLIS = 1000;

  /** A driver that has not asked for longer does not watch the run, or not any more. */
  private static final long DRIVER_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The driver asks for a shard only when all shards of a checkpoint are loaded. */
  private static final Duration MAX_LOADING = Duration.ofHours(1);

  private final ShardId id;
  private final ParameterServer server;
  private final @Nullable Supplier<ShardState> start;
  private final Answer.ReplicaState alone;
  private final ShardMemory.Share share;
  private final LinkedBlockingQueue<Delivery> queue = new LinkedBlockingQueue<>();
  private final Lease lease;
  private final Thread thread;
  private volatile long watchedUntil = System.nanoTime();
  private volatile long movableUntil = System.nanoTime();
  private volatile @Nullable ServedShard shard;
  private volatile @Nullable Replication replication;
  private volatile boolean stopped;
  private volatile @Nullable Path leaveIn;
  private volatile boolean saveFailed;
  private volatile Rejected refusal;

  private record Delivery(Request request, int numBytes, Reply reply, @Nullable Runnable task) {}

  private ShardOwner(
      ShardId id,
      ParameterServer server,
      @Nullable Supplier<ShardState> start,
      long firstBytes,
      Answer.ReplicaState alone) {
    this.id = id;
    this.server = server;
    this.start = start;
    this.alone = alone;
    lease = new Lease(start == null ? Lease.LENGTH : MAX_LOADING);
    refusal = new Rejected(Reason.UNKNOWN_RUN, id + " was closed");
    share = server.memory().new Share();
    share.set(firstBytes);
    thread = new Thread(this, "triptych-shard-" + id.shard());
    thread.setDaemon(true);
    thread.start();
  }

  /**
   * Has a shard alone, until the driver says otherwise.
   *
   * @param start draws or reads the first weights, on the owner's thread
   * @param firstBytes of memory that they take
   */
  static ShardOwner ofPrimary(
      ShardId id, ParameterServer server, Supplier<ShardState> start, long firstBytes) {
    return new ShardOwner(id, server, start, firstBytes, alone(Role.PRIMARY, 0));
  }

  /** Waits for the parts of a state ({@link Request.Install}), then is a backup. */
  static ShardOwner ofBackup(ShardId id, ParameterServer server, long epoch) {
    return new ShardOwner(id, server, null, 0, alone(Role.BACKUP, epoch));
  }

  private static Answer.ReplicaState alone(Role role, long epoch) {
    return new Answer.ReplicaState(role, epoch, List.of(), List.of(), "", false);
  }

  /** The driver has asked, and said whether another server could take the shard; any thread. */
  void driverAsked(boolean replaceable) {
    watchedUntil = System.nanoTime() + DRIVER_NANOS;
    movableUntil = replaceable ? watchedUntil : movableUntil;
  }

  /** Whether a driver asks after the shard; any thread. */
  boolean isWatched() {
    return watchedUntil - System.nanoTime() > 0;
  }

  /** Whether the shard is about to be taken elsewhere, if this server leaves; any thread. */
  boolean canMove() {
    return movableUntil - System.nanoTime() > 0;
  }

  /** Renewed by every request from outside; any thread. */
  Lease lease() {
    return lease;
  }

  /** What this is to the shard; any thread. */
  Answer.ReplicaState state() {
    Replication others = replication;
    return others == null ? alone : others.state();
  }

  /** How the shard stands, when its turn has come; null at a backup. Any thread. */
  CompletableFuture<@Nullable ShardStatus> status() {
    ServedShard served = shard;
    return served == null || state().role() != Role.PRIMARY
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.supplyAsync(served::status, this::execute);
  }

  /** Any thread. */
  void deliver(Request request, int numBytes, Reply reply) {
    queue.add(new Delivery(request, numBytes, reply, null));
    if (stopped && leaveIn == null) {
      refuseQueued();
    }
  }

  /** Any thread: something that the owner has to do between requests. */
  private void execute(Runnable task) {
    if (!stopped) {
      queue.add(new Delivery(new Request.Status(), 0, NoReply.INSTANCE, task));
    }
  }

  /** Requests that wait; any thread. */
  int queueDepth() {
    return queue.size();
  }

  boolean isAlive() {
    return thread.isAlive();
  }

  /**
   * Ends the owner soon; any thread. Without a folder whoever waits is answered. With one the shard
   * is left there in a file, and whoever waits is not answered: when the connection is cut, it asks
   * again, and finds the server that takes the file. A shard with a backup needs no file.
   */
  void stop(@Nullable Path snapshotFolder) {
    leaveIn = snapshotFolder;
    stopped = true;
    thread.interrupt();
  }

  /**
   * Waits until the owner has ended.
   *
   * @return false if it has not by then, or could not save its shard
   */
  boolean awaitEnd(long deadlineNanos) throws InterruptedException {
    long millis = TimeUnit.NANOSECONDS.toMillis(deadlineNanos - System.nanoTime());
    thread.join(Math.max(1, millis));
    return !thread.isAlive() && !saveFailed;
  }

  @Override
  public void run() {
    try {
      ServedShard served = load();
      while (served != null && !stopped) {
        Delivery next = queue.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
        if (next != null) {
          serve(served, next);
        } else if (state().role() == Role.PRIMARY) {
          served.reportLongWait();
        }
      }
    } catch (InterruptedException e) {
      LOG.debug("{} was closed", id);
    } finally {
      stopped = true; // also after an error: nothing may queue up here unanswered
      share.set(0);
      end();
    }
  }

  /** The shard with its first state, or null if there is none. */
  private @Nullable ServedShard load() throws InterruptedException {
    try {
      ShardState state = start == null ? receive() : start.get();
      ServedShard served = new ServedShard(id, state, server.memory(), share);
      if (start == null) {
        replication =
            Replication.ofBackup(
                id, served, server, this::execute, alone.epoch(), state.nextIndex());
        lease.renew(MAX_LOADING);
      }
      shard = served;
      return served;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      refusal =
          Rejected.invalid(
              e instanceof InvalidInputException
                  ? String.valueOf(e.getMessage())
                  : id + " could not be opened: " + e);
      server.forget(id, this);
      return null;
    }
  }

  /** Takes the parts of a state, in order; a first part begins anew. */
  private ShardState receive() throws InterruptedException, IOException {
    List<InputStream> parts = new ArrayList<>();
    while (true) {
      Delivery next = queue.take();
      if (!(next.request() instanceof Request.Install part)) {
        ServedShard.answer(next.reply(), new Rejected(Reason.UNKNOWN_RUN, "no " + id + " here"));
        continue;
      }
      if (part.offset() == 0) {
        parts.clear();
        share.set(0);
      }
      long received = share.bytes() + part.part().length;
      if (server.memory().isTooMuch(part.total() - part.offset())) {
        queue.add(next);
        throw new InvalidInputException(server.memory().refusal(id));
      } else if (part.offset() != share.bytes() || received > part.total()) {
        ServedShard.answer(
            next.reply(), new Rejected(Reason.OUT_OF_ORDER, "an earlier part is missing"));
        continue;
      }
      parts.add(new ByteArrayInputStream(part.part()));
      share.set(received);
      if (received == part.total()) {
        queue.add(next); // answered when the state was read
        return ShardState.read(new SequenceInputStream(Collections.enumeration(parts)));
      }
      ServedShard.answer(next.reply(), new Answer.Done());
    }
  }

  private void serve(ServedShard served, Delivery delivery) {
    Request request = delivery.request();
    try {
      if (request instanceof Request.ToReplica && replication == null) {
        replication = Replication.ofPrimary(id, served, server, this::execute);
      }
      Replication others = replication;
      if (delivery.task() != null) {
        delivery.task().run();
      } else if (request instanceof Request.Hosting) {
        ServedShard.answer(delivery.reply(), new Answer.Done()); // it was opened or installed
      } else if (others == null) {
        served.serve(request, delivery.numBytes(), delivery.reply());
      } else {
        others.serve(request, delivery.numBytes(), delivery.reply());
      }
    } catch (RuntimeException e) {
      LOG.error("{} could not serve {}", id, request.getClass().getSimpleName(), e);
      fail(delivery.reply(), id + ": " + e);
    }
    if (replication != null) {
      replication.sendEvents(queue.isEmpty());
    }
  }

  private static void fail(Reply to, String message) {
    try {
      to.failure(message);
    } catch (IllegalStateException e) {
      LOG.debug("a request had been answered before");
    }
  }

  private void end() {
    ServedShard served = shard;
    Replication others = replication;
    Path folder = leaveIn;
    boolean isOnlyOne = others == null || (others.isPrimary() && !others.hasBackup());
    if (folder != null && served != null && isOnlyOne && leave(served, folder)) {
      queue.clear();
      return;
    }
    if (others != null) {
      others.endPrimary(Long.MAX_VALUE);
    }
    if (served != null) {
      served.close();
    }
    leaveIn = null;
    refuseQueued();
  }

  private boolean leave(ServedShard served, Path folder) {
    boolean unused = Thread.interrupted(); // or files could not be written
    try {
      ShardFiles.write(folder, id, served.copy(0));
      LOG.info("{} was saved to {}", id, folder);
      return true;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      saveFailed = true;
      LOG.error("{} could not be saved to {}: {}", id, folder, e.toString());
      return false;
    }
  }

  private void refuseQueued() {
    for (Delivery left = queue.poll(); left != null; left = queue.poll()) {
      ServedShard.answer(left.reply(), refusal);
    }
  }
}
