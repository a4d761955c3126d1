package dev.triptych.async.server;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.codahale.metrics.MetricRegistry;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.async.protocol.Message.ShardRequest;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler;
import dev.triptych.spark.transport.RequestHandler.Reply;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkEnv;
import org.apache.spark.metrics.source.Source;
import org.apache.spark.util.ThreadUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A parameter server: the shards of any number of runs in one process, a Spark driver or executor
 * or one of its own. Decodes requests on the event loop and hands each to its shard's owner. Bytes
 * that are no request fail their own call and nothing else. Thread-safe.
 */
public final class ParameterServer implements RequestHandler, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ParameterServer.class);
  private static final String ROLE = "parameter server";
  private static final int EVENT_LOOPS_IN_SPARK = 2;
  private static final Map<Address, ParameterServer> IN_THIS_PROCESS = new ConcurrentHashMap<>();
  private static final long MAX_STATUS_WAIT_MILLIS = 1000;

  /** A driver finds a server that has just started within a tick or two. */
  private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long LEAVE_POLL_NANOS = MILLISECONDS.toNanos(100);

  private final ShardMemory memory;
  private final ServerMetrics metrics;
  private final Map<ShardId, ShardOwner> owners = new HashMap<>();
  private final ScheduledExecutorService leases =
      ThreadUtils.newDaemonSingleThreadScheduledExecutor("triptych-leases");
  private volatile @Nullable Endpoint endpoint;
  private @Nullable SparkSource source;
  private boolean stopping;
  private volatile boolean leaving;

  /**
   * Creates a server that does not listen yet.
   *
   * @param maxShardBytes memory of all shards' weights, optimizer states and snapshots together
   */
  ParameterServer(long maxShardBytes, MetricRegistry registry) {
    memory = new ShardMemory(maxShardBytes);
    metrics = new ServerMetrics(registry, this);
  }

  /**
   * Creates the server of a Spark process, which may use half of its heap. It does not listen yet.
   */
  public ParameterServer(MetricRegistry registry) {
    this(Runtime.getRuntime().maxMemory() / 2, registry);
  }

  /** Listens on a free port of this Spark process, and serves its workers without sockets. */
  public void listenInSpark() {
    endpoint = Endpoint.open(ROLE, EVENT_LOOPS_IN_SPARK, this).metered();
    IN_THIS_PROCESS.put(address(), this);
  }

  /** Starts a server in this Spark process. Its metrics are Spark's, as source {@code triptych}. */
  public static ParameterServer startInSpark() {
    SparkSource source = new SparkSource(new MetricRegistry(), SparkEnv.get());
    ParameterServer server = new ParameterServer(source.metricRegistry());
    server.listenInSpark();
    source.env().metricsSystem().registerSource(source);
    server.source = source;
    return server;
  }

  /** Returns the server that Spark runs at an address, or null if it is not in this process. */
  public static @Nullable ParameterServer inThisProcess(Address address) {
    return IN_THIS_PROCESS.get(address);
  }

  /**
   * Starts a server outside Spark. It may outlive the drivers of its runs, so it forgets a run that
   * nobody has asked for any more.
   *
   * @throws InvalidInputException if it cannot listen there, or would listen beyond this machine
   *     without a secret
   */
  public static ParameterServer start(ServerSettings settings) {
    return start(settings, null);
  }

  /**
   * Starts a server outside Spark that restores the shards in a directory before it answers any
   * request: a driver takes an answer without the shard for its loss.
   *
   * @param snapshotFolder null to restore nothing
   * @throws InvalidInputException also if the directory is not writable or has a damaged file
   */
  public static ParameterServer start(ServerSettings settings, @Nullable Path snapshotFolder) {
    if (snapshotFolder != null) {
      ShardFiles.requireWritable(snapshotFolder);
    }
    ParameterServer server = new ParameterServer(settings.maxShardBytes(), new MetricRegistry());
    try {
      // Requests wait for this lock. Restoring deletes the files, so the port must be ours first.
      synchronized (server) {
        server.endpoint = settings.listen(ROLE, server);
        if (snapshotFolder != null) {
          server.restore(snapshotFolder);
        }
      }
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
    long round = ShardOwner.LEASE_ROUND.toSeconds();
    server.leases.scheduleWithFixedDelay(server::closeAbandoned, round, round, TimeUnit.SECONDS);
    return server;
  }

  Endpoint endpoint() {
    return Objects.requireNonNull(endpoint, "the server has not been started");
  }

  /** Where it listens. */
  public Address address() {
    return endpoint().address();
  }

  ShardMemory memory() {
    return memory;
  }

  /** Its metrics in Prometheus' text format. */
  String metricsInWords() {
    return PrometheusText.of(metrics);
  }

  /** Returns a server's answer to a request that is sent once; fails after {@code maxWait}. */
  public static CompletableFuture<Answer> askOnce(
      Endpoint from, Address server, ShardRequest request, Duration maxWait) {
    String what = request.request().getClass().getSimpleName();
    return from.call(server, what, Message.encode(request), maxWait, Answer::decode);
  }

  @Override
  public void handle(ByteBuffer bytes, Reply reply) {
    int numBytes = bytes.remaining();
    metrics.bytesReceived.mark(numBytes);
    ShardRequest asked;
    try {
      asked = ShardRequest.decode(bytes);
    } catch (IllegalArgumentException e) {
      metrics.malformed.inc();
      reply.failure("malformed message: " + e.getMessage());
      return;
    }
    Caller caller = new Caller.Remote(reply, metrics, metrics.arrived(asked.request()));
    serve(asked.to(), asked.request(), numBytes, caller);
  }

  /**
   * Takes a request from this process, whose arrays must never change. Answers and counts bytes as
   * it would over a socket.
   */
  public CompletableFuture<Answer> call(ShardRequest asked) {
    int numBytes = Math.toIntExact(Message.length(asked));
    metrics.bytesReceived.mark(numBytes);
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    Caller caller = new Caller.Local(answer, metrics, metrics.arrived(asked.request()));
    serve(asked.to(), asked.request(), numBytes, caller);
    return answer;
  }

  private void serve(ShardId id, Request request, int numBytes, Caller caller) {
    ShardOwner owner = find(id);
    if (owner != null) {
      owner.renewLease(ShardOwner.LEASE);
    }
    if (request instanceof Request.OpenRun || request instanceof Request.Install) {
      host(id, request, caller);
    } else if (request instanceof Request.CloseRun) {
      remove(id);
      caller.answer(new Answer.Done());
    } else if (request instanceof Request.Retire retire) {
      if (owner != null && owner.state().epoch() <= retire.epoch()) {
        remove(id);
      }
      caller.answer(new Answer.Done());
    } else if (owner == null) {
      Reason reason =
          leaving && request instanceof Request.ReplicaStatus ? Reason.LEAVING : Reason.UNKNOWN_RUN;
      caller.answer(new Rejected(reason, "no " + id + " here"));
    } else if (request instanceof Request.ReplicaStatus status) {
      owner.driverAsked(status.replaceable());
      caller.answer(owner.state().leaving(leaving)); // Also when the owner is busy.
    } else if (request instanceof Request.Queue) {
      caller.answer(new Answer.Queued(owner.queueDepth()));
    } else if (request instanceof Request.Locate) {
      caller.answer(Rejected.invalid("only the driver knows where the shards are"));
    } else {
      owner.deliver(request, numBytes, caller);
    }
  }

  /** Hands a new run or a part of a state to its owner, which answers when it has taken it. */
  private synchronized void host(ShardId id, Request request, Caller caller) {
    Rejected refusal =
        request instanceof Request.OpenRun open
            ? admitPrimary(id, open.settings())
            : admitBackup(id, ((Request.Install) request).epoch());
    if (refusal == null) {
      Objects.requireNonNull(owners.get(id)).deliver(request, 0, caller);
    } else {
      caller.answer(refusal);
    }
  }

  /** Gives a new shard its owner, or returns why not. */
  private @Nullable Rejected admitPrimary(ShardId id, ShardSettings settings) {
    long bytes = ServedShard.firstBytes(settings);
    ShardMemory.Share share = memory.shareOf(id);
    if (owners.containsKey(id)) {
      return null;
    } else if (stopping) {
      return Rejected.invalid("this server is stopping");
    } else if (share.lacks(bytes)) {
      return share.refusal();
    }
    owners.put(id, ShardOwner.ofPrimary(id, this, () -> new ShardState(settings), bytes));
    return null;
  }

  /** Gives the state of a term its owner, or returns why not. */
  private @Nullable Rejected admitBackup(ShardId id, long epoch) {
    ShardOwner owner = owners.get(id);
    if (owner != null && owner.state().epoch() == epoch) {
      return null;
    } else if (epoch < (owner == null ? 0 : owner.state().epoch())) {
      return new Rejected(Reason.NOT_PRIMARY, "this server has a newer term");
    } else if (stopping) {
      return new Rejected(Reason.LEAVING, "this server is leaving and accepts no shards");
    } else if (owner != null && owner.isAlive()) {
      owner.stop(null); // The new state needs its memory; the primary asks again.
      return new Rejected(Reason.OUT_OF_ORDER, "an outdated replica is shutting down");
    }
    owners.put(id, ShardOwner.ofBackup(id, this, epoch));
    return null;
  }

  /**
   * Closes the shards that nobody asks for any more, since their driver was killed or has replaced
   * this server, and those of which no further part comes. To be called once in a {@link
   * ShardOwner#LEASE_ROUND}.
   */
  synchronized void closeAbandoned() {
    Map.copyOf(owners)
        .forEach(
            (id, owner) -> {
              if (owner.leaseEndsAfterRound()) {
                LOG.warn("{} was closed: no requests for {} s", id, ShardOwner.LEASE.toSeconds());
                remove(id);
              }
            });
  }

  /** An owner has nothing to serve. */
  synchronized void forget(ShardId id, ShardOwner owner) {
    owners.remove(id, owner);
  }

  private synchronized @Nullable ShardOwner find(ShardId id) {
    return owners.get(id);
  }

  private synchronized void remove(ShardId id) {
    ShardOwner owner = owners.remove(id);
    if (owner != null) {
      owner.stop(null);
    }
    notifyAll();
  }

  /** Continues with the shards that {@link #stop} has left in a folder. */
  private synchronized void restore(Path snapshotFolder) {
    for (Map.Entry<ShardId, ShardState> left : ShardFiles.take(snapshotFolder).entrySet()) {
      ShardOwner owner = ShardOwner.ofPrimary(left.getKey(), this, left::getValue, 0);
      owner.renewLease(ShardOwner.LEASE); // Its driver has been asking all the time.
      owners.put(left.getKey(), owner);
    }
  }

  /**
   * Takes no new run and nothing of a running one, and tells the drivers, which move what is here
   * to other servers; waits for that as long as they say that they can, and a moment for another
   * server to show up. {@link #stop} is still to be called.
   *
   * @return how many shards are left, because nobody can take them or {@code maxWait} is over
   */
  public synchronized int leave(Duration maxWait) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + maxWait.toNanos();
    stopping = true;
    leaving = true;
    long searchEnds = System.nanoTime() + SEARCH_NANOS;
    while (mayMove(searchEnds - System.nanoTime() > 0)) {
      long left = deadlineNanos - System.nanoTime();
      if (left <= 0) {
        break;
      }
      TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, LEAVE_POLL_NANOS));
    }
    return owners.size();
  }

  private synchronized boolean mayMove(boolean searching) {
    return owners.values().stream().anyMatch(owner -> owner.mayMove(searching));
  }

  /**
   * Ends gracefully: takes no new run and lets every shard finish the request it is at. Without a
   * folder whoever waits is told that the run was closed. With a folder the shards are left there:
   * workers ask again, and go on when a server with this folder is back at this address. {@link
   * #close} is still to be called.
   *
   * @param snapshotFolder or null
   * @return false if a shard is not done within {@code maxWait}, or could not be saved
   */
  public boolean stop(@Nullable Path snapshotFolder, Duration maxWait) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + maxWait.toNanos();
    List<ShardOwner> ending;
    synchronized (this) {
      stopping = true;
      ending = List.copyOf(owners.values());
    }
    ending.forEach(owner -> owner.stop(snapshotFolder));
    boolean done = true;
    for (ShardOwner owner : ending) {
      done &= owner.awaitEnd(deadlineNanos);
    }
    return done;
  }

  /** Whether new runs are taken. */
  synchronized boolean isReady() {
    return !stopping;
  }

  /** Whether every shard has a living owner. */
  synchronized boolean isHealthy() {
    return owners.values().stream().allMatch(ShardOwner::isAlive);
  }

  /** How many shards there are. */
  public synchronized int numShards() {
    return owners.size();
  }

  /** Requests that wait for their shard's owner, in all shards together. */
  synchronized int queueDepth() {
    return owners.values().stream().mapToInt(ShardOwner::queueDepth).sum();
  }

  /** How each shard stands, or as many as answer within a second. */
  List<ShardStatus> statuses() {
    List<CompletableFuture<@Nullable ShardStatus>> asked;
    synchronized (this) {
      asked = owners.values().stream().map(ShardOwner::status).toList();
    }
    asked.forEach(one -> one.completeOnTimeout(null, MAX_STATUS_WAIT_MILLIS, MILLISECONDS));
    return asked.stream()
        .map(one -> one.exceptionally(failure -> null).join())
        .filter(Objects::nonNull)
        .toList();
  }

  /** Stops listening and forgets all shards. */
  @Override
  public void close() {
    leases.shutdownNow();
    if (endpoint != null) {
      IN_THIS_PROCESS.remove(address());
      endpoint.close();
    }
    synchronized (this) {
      stopping = true;
      Set.copyOf(owners.keySet()).forEach(this::remove);
    }
    if (source != null) {
      source.env().metricsSystem().removeSource(source);
    }
  }

  /** A server's metrics among those of its Spark process, for the sinks that Spark has. */
  private record SparkSource(MetricRegistry metricRegistry, SparkEnv env) implements Source {
    @Override
    public String sourceName() {
      return "triptych";
    }
  }
}
