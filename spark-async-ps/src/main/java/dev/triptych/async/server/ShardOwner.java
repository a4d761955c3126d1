package dev.triptych.async.server;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Answer.ReplicaState;
import dev.triptych.async.protocol.Answer.Role;
import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.async.shard.Replica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one thread that owns a shard. It draws, restores or receives the first state, and then lets
 * the {@link ServedShard} answer the requests from a queue, one after the other. Methods that are
 * not private may be called by any thread.
 */
final class ShardOwner {
  /** As long as Spark waits for a silent process ({@code spark.network.timeout}). */
  static final Duration LEASE = Duration.ofMinutes(2);

  /** Leases count rounds, so that a paused server does not take the time for a driver's silence. */
  static final Duration LEASE_ROUND = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(ShardOwner.class);
  private static final long POLL_MILLIS = 1000;

  /** Of events that are kept while a follower gets the state. */
  private static final long MAX_LOG_BYTES = 64L << 20;

  /** A driver that has not asked for longer does not watch the run, or not any more. */
  private static final long DRIVER_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The driver asks for a shard only when all shards of a checkpoint are loaded. */
  private static final Duration MAX_LOADING = Duration.ofHours(1);

  private final ShardId id;
  private final ParameterServer server;
  private final ReplicaState firstRole;
  private final ShardMemory.Share memory;
  private final LinkedBlockingQueue<Task> queue = new LinkedBlockingQueue<>();

  private final AtomicLong leaseRounds = new AtomicLong();
  private final Thread thread;

  private volatile long watchedUntil = System.nanoTime();
  private volatile long movableUntil = System.nanoTime();
  private volatile @Nullable ServedShard shard;
  private volatile boolean stopped;
  private volatile @Nullable Path saveIn;
  private volatile boolean saveFailed;
  private volatile Rejected refusal;
  private ShardState.Parts received = new ShardState.Parts();

  /** Something to do on the owner's thread, and who is refused if that never happens. */
  private record Task(Caller caller, Runnable action) {}

  private ShardOwner(
      ShardId id,
      ParameterServer server,
      @Nullable Callable<ShardState> start,
      long epoch,
      long firstBytes) {
    this.id = id;
    this.server = server;
    Role role = start == null ? Role.BACKUP : Role.PRIMARY;
    firstRole = new ReplicaState(role, epoch, List.of(), List.of(), "", false);
    refusal = new Rejected(Reason.UNKNOWN_RUN, id + " was closed");
    memory = server.memory().shareOf(id);
    memory.set(firstBytes);
    renewLease(role == Role.PRIMARY ? MAX_LOADING : LEASE);
    thread = new Thread(() -> own(start), "triptych-shard-" + id.shard());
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
      ShardId id, ParameterServer server, Callable<ShardState> start, long firstBytes) {
    return new ShardOwner(id, server, start, 0, firstBytes);
  }

  /** Waits for the parts of a state ({@link Request.Install}), then is a backup. */
  static ShardOwner ofBackup(ShardId id, ParameterServer server, long epoch) {
    return new ShardOwner(id, server, null, epoch, 0);
  }

  /** The driver has asked, and said whether another server could take the shard. */
  void driverAsked(boolean replaceable) {
    watchedUntil = System.nanoTime() + DRIVER_NANOS;
    movableUntil = replaceable ? watchedUntil : movableUntil;
  }

  /**
   * Whether the shard may be taken elsewhere, if this server leaves.
   *
   * @param searching whether a driver that has no other server could still find one
   */
  boolean mayMove(boolean searching) {
    return (searching ? watchedUntil : movableUntil) - System.nanoTime() > 0;
  }

  void renewLease(Duration length) {
    leaseRounds.set(length.toSeconds() / LEASE_ROUND.toSeconds());
  }

  /** Counts one more round. Returns true when it was one too many. */
  boolean leaseEndsAfterRound() {
    return leaseRounds.decrementAndGet() < 0;
  }

  /** What this server is to the shard. */
  ReplicaState state() {
    ServedShard served = shard;
    return served == null ? firstRole : served.replication().state();
  }

  /** How the shard stands, when its turn has come; null at a backup. */
  CompletableFuture<@Nullable ShardStatus> status() {
    ServedShard served = shard;
    return served == null || state().role() != Role.PRIMARY
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.supplyAsync(served::status, this::execute);
  }

  void deliver(Request request, int numBytes, Caller caller) {
    enqueue(new Task(caller, () -> serve(request, numBytes, caller)));
  }

  private void execute(Runnable action) {
    enqueue(new Task(Caller.NOBODY, action));
  }

  private void enqueue(Task task) {
    queue.add(task);
    if (stopped && saveIn == null) {
      refuseQueued();
    }
  }

  int queueDepth() {
    return queue.size();
  }

  boolean isAlive() {
    return thread.isAlive();
  }

  /**
   * Ends the owner soon. Without a folder whoever waits is answered. With one the shard is left
   * there in a file, and whoever waits is not answered: when the connection is cut, it asks again,
   * and finds the server that takes the file. A shard with a backup needs no file.
   */
  void stop(@Nullable Path snapshotFolder) {
    saveIn = snapshotFolder;
    stopped = true;
    thread.interrupt();
  }

  /** Waits for the owner's end. Returns false if it has not come, or the shard was not saved. */
  boolean awaitEnd(long deadlineNanos) throws InterruptedException {
    TimeUnit.NANOSECONDS.timedJoin(thread, Math.max(1, deadlineNanos - System.nanoTime()));
    return !thread.isAlive() && !saveFailed;
  }

  private void own(@Nullable Callable<ShardState> start) {
    try {
      if (start != null) {
        load(start); // Even if it is stopped by now: a restored shard must be saved again.
      }
      while (!stopped) {
        Task next = queue.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
        ServedShard served = shard;
        if (next != null) {
          run(next);
        } else if (served != null) {
          served.reportLongWait();
        }
        if (served != null) {
          served.replication().sendEvents(queue.isEmpty());
        }
      }
    } catch (InterruptedException e) {
      LOG.debug("{} was closed", id);
    } finally {
      stopped = true; // Also after an error: nothing may queue up here unanswered.
      memory.set(0);
      end();
    }
  }

  private void run(Task task) {
    try {
      task.action().run();
    } catch (RuntimeException e) {
      LOG.error("{} could not serve a request", id, e);
      task.caller().fail(id + ": " + e);
    }
  }

  private void serve(Request request, int numBytes, Caller caller) {
    ServedShard served = shard;
    if (served != null) {
      served.serve(request, numBytes, caller);
    } else if (request instanceof Request.Install part) {
      receive(part, caller);
    } else {
      caller.answer(new Rejected(Reason.UNKNOWN_RUN, "no " + id + " here"));
    }
  }

  /** Takes the parts of a state, in order; a first part begins anew. */
  private void receive(Request.Install part, Caller caller) {
    if (part.offset() == 0) {
      received = new ShardState.Parts();
      memory.set(0);
    }
    long end = part.offset() + part.part().length;
    if (memory.lacks(part.total() - part.offset())) {
      giveUp(memory.refusal());
    } else if (part.offset() != received.total() || end > part.total()) {
      caller.answer(new Rejected(Reason.OUT_OF_ORDER, "an earlier part is missing"));
      return;
    } else {
      received.write(part.part(), 0, part.part().length);
      memory.set(end);
      if (end == part.total()) {
        load(() -> ShardState.read(received.open()));
        received = new ShardState.Parts();
        renewLease(MAX_LOADING);
      }
    }
    // An owner that has given up refuses this, once it has freed its memory.
    queue.add(new Task(caller, () -> caller.answer(new Answer.Done())));
  }

  private void load(Callable<ShardState> source) {
    try {
      ShardState state = source.call();
      Replica<Caller, Runnable> replica =
          firstRole.role() == Role.PRIMARY
              ? Replica.primary(MAX_LOG_BYTES)
              : Replica.backup(MAX_LOG_BYTES, firstRole.epoch(), state.nextIndex());
      shard =
          new ServedShard(id, state, memory, new Replication(id, replica, server, this::execute));
    } catch (Exception | OutOfMemoryError e) {
      giveUp(Rejected.invalid(id + " could not be opened: " + e));
    }
  }

  private void giveUp(Rejected why) {
    refusal = why;
    stopped = true;
    server.forget(id, this);
  }

  private void end() {
    ServedShard served = shard;
    Path folder = saveIn;
    boolean isOnlyCopy = state().role() == Role.PRIMARY && state().inSync().isEmpty();
    if (served != null && folder != null && isOnlyCopy && save(served, folder)) {
      queue.clear();
      return;
    }
    if (served != null) {
      served.close();
    }
    saveIn = null;
    refuseQueued();
  }

  private boolean save(ServedShard served, Path folder) {
    boolean unused = Thread.interrupted(); // Otherwise files could not be written.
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
    for (Task left = queue.poll(); left != null; left = queue.poll()) {
      left.caller().answer(refusal);
    }
  }
}
