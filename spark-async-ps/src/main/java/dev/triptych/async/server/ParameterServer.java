package dev.triptych.async.server;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.codahale.metrics.MetricRegistry;
import dev.triptych.async.client.LocalServers;
import dev.triptych.async.client.ShardCalls;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.ShardId;
import dev.triptych.async.protocol.ShardRequest;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler;
import dev.triptych.spark.transport.RequestHandler.Reply;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.apache.spark.SparkConf;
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
  private static final long MAX_STATUS_WAIT_MILLIS = 1000;

  /** A driver finds a server that has just started within a tick or two. */
  private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long LEAVE_POLL_NANOS = MILLISECONDS.toNanos(100);
  private static final Rejected LEAVING =
      new Rejected(Reason.LEAVING, "this server is leaving and accepts no shards");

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
   * @param maxShardBytes memory of all shards' weights, optimizer states and snapshots together
   */
  ParameterServer(long maxShardBytes, ServerMetrics metrics) {
    memory = new ShardMemory(maxShardBytes);
    this.metrics = metrics;
    metrics.observe(this);
  }

  /**
   * Starts a server in this Spark process, on a free port. Its metrics are Spark's, as source
   * {@code triptych}.
   *
   * @param role names it in messages
   * @param threads event loops
   */
  public static ParameterServer start(String role, int threads) {
    ServerMetrics metrics = new ServerMetrics(new MetricRegistry());
    ParameterServer server = start(role, threads, metrics);
    server.source = new SparkSource(metrics.registry(), SparkEnv.get()).open();
    return server;
  }

  /**
   * Like {@link #start(String, int)}.
   *
   * @param metrics registered already, such as a Spark plugin's
   */
  public static ParameterServer start(String role, int threads, ServerMetrics metrics) {
    ParameterServer server = new ParameterServer(Runtime.getRuntime().maxMemory() / 2, metrics);
    server.endpoint = Endpoint.open(role, threads, server).metered();
    LocalServers.add(server.address(), server::call);
    return server;
  }

  /**
   * Starts a server outside Spark. It may outlive the drivers of its runs, so it forgets a run that
   * nobody has asked for any more.
   *
   * @throws InvalidInputException if it cannot listen there, or would listen beyond this machine
   *     without a secret
   */
  public static ParameterServer start(ServerSettings settings) {
    return start(settings, null, numShards -> {});
  }

  /**
   * Starts a server outside Spark that restores the shards in a directory before it answers any
   * request: a driver takes an answer without the shard for its loss.
   *
   * @param snapshotFolder null to restore nothing
   * @param restored receives the number of restored shards
   * @throws InvalidInputException also if the directory is not writable or has a damaged file
   */
  public static ParameterServer start(
      ServerSettings settings, @Nullable Path snapshotFolder, IntConsumer restored) {
    if (snapshotFolder != null) {
      ShardFiles.requireWritable(snapshotFolder);
    }
    SparkConf conf = ListenAddress.withSecretFromFile(settings.conf());
    ListenAddress.check(settings.host(), conf);
    ParameterServer server =
        new ParameterServer(settings.maxShardBytes(), new ServerMetrics(new MetricRegistry()));
    try {
      // Requests wait for this lock. Restoring deletes the files, so the port must be ours first.
      synchronized (server) {
        server.listen(settings, conf);
        restored.accept(snapshotFolder == null ? 0 : server.takeUp(snapshotFolder));
      }
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
    long round = Lease.ROUND.toSeconds();
    server.leases.scheduleWithFixedDelay(server::closeAbandoned, round, round, TimeUnit.SECONDS);
    return server;
  }

  private void listen(ServerSettings settings, SparkConf conf) {
    String host = settings.host();
    int port = settings.port();
    try {
      endpoint =
          conf.contains("spark.authenticate")
              ? Endpoint.open("parameter server", settings.threads(), this, conf, host, port)
              : Endpoint.openForUser(
                  "parameter server", settings.threads(), this, conf, host, port);
    } catch (Exception e) { // Netty throws its IOException past the compiler
      throw ListenAddress.cannotListen(host, port, e);
    }
  }

  private Endpoint endpoint() {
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

  /** What another server answers, or a failure when {@code maxWait} is over. */
  CompletableFuture<Answer> ask(String server, ShardRequest request, Duration maxWait) {
    return ShardCalls.askOnce(endpoint(), Address.parse(server), request, maxWait);
  }

  @Override
  public void handle(ByteBuffer bytes, Reply to) {
    int numBytes = bytes.remaining();
    metrics.bytesReceived.mark(numBytes);
    Message message;
    try {
      message = Message.decode(bytes);
    } catch (IllegalArgumentException e) {
      metrics.malformed.inc();
      to.failure("malformed message: " + e.getMessage());
      return;
    }
    if (message instanceof ShardRequest asked) {
      handle(asked.to(), asked.request(), numBytes, new TimedReply(to, asked.request(), metrics));
    } else {
      metrics.malformed.inc();
      to.failure("expected a request, got a response");
    }
  }

  /** Counts the bytes that the request would have in a socket. */
  private CompletableFuture<Answer> call(ShardRequest asked) {
    int numBytes = Math.toIntExact(Message.length(asked));
    metrics.bytesReceived.mark(numBytes);
    LocalReply reply = new LocalReply(new CompletableFuture<>());
    handle(asked.to(), asked.request(), numBytes, new TimedReply(reply, asked.request(), metrics));
    return reply.future();
  }

  private void handle(ShardId id, Request request, int numBytes, Reply reply) {
    ShardOwner owner = find(id);
    if (owner != null) {
      owner.lease().renew(Lease.LENGTH);
    }
    if (request instanceof Request.OpenRun open) {
      open(id, open, reply);
    } else if (request instanceof Request.CloseRun) {
      stop(remove(id));
      answer(reply, new Answer.Done());
    } else if (request instanceof Request.Install install) {
      install(id, install, reply);
    } else if (request instanceof Request.Retire retire) {
      if (owner != null && owner.state().epoch() <= retire.epoch()) {
        stop(remove(id));
      }
      answer(reply, new Answer.Done());
    } else if (owner == null) {
      Reason reason =
          leaving && request instanceof Request.ReplicaStatus ? Reason.LEAVING : Reason.UNKNOWN_RUN;
      answer(reply, new Rejected(reason, "no " + id + " here"));
    } else if (request instanceof Request.ReplicaStatus status) {
      owner.driverAsked(status.replaceable());
      answer(reply, owner.state().leaving(leaving)); // also when the owner is busy
    } else if (request instanceof Request.Queue) {
      answer(reply, new Answer.Queued(owner.queueDepth()));
    } else if (request instanceof Request.Locate) {
      answer(reply, Rejected.invalid("only the driver knows where the shards are"));
    } else {
      owner.deliver(request, numBytes, reply);
    }
  }

  private static void answer(Reply reply, Answer answer) {
    reply.success(Message.encode(answer));
  }

  /** Opens a shard; its owner answers when the first weights are there. */
  private void open(ShardId id, Request.OpenRun open, Reply reply) {
    ShardOwner owner;
    synchronized (this) {
      owner = owners.get(id);
      if (owner == null) {
        long bytes = ServedShard.firstBytes(open.settings());
        if (stopping || memory.isTooMuch(bytes)) {
          String why = stopping ? "this server is stopping" : memory.refusal(id);
          answer(reply, Rejected.invalid(why));
          return;
        }
        owner = ShardOwner.ofPrimary(id, this, () -> new ShardState(open.settings()), bytes);
        owners.put(id, owner);
      }
    }
    owner.deliver(open, 0, reply);
  }

  private static void stop(@Nullable ShardOwner owner) {
    if (owner != null) {
      owner.stop(null);
    }
  }

  /**
   * Closes the shards that nobody asks for any more, since their driver was killed or has replaced
   * this server, and those of which no further part comes. To be called once in a {@link
   * Lease#ROUND}.
   */
  void closeAbandoned() {
    List<ShardId> abandoned = new ArrayList<>();
    synchronized (this) {
      owners.forEach(
          (id, owner) -> {
            if (owner.lease().endsAfterRound()) {
              abandoned.add(id);
            }
          });
    }
    for (ShardId id : abandoned) {
      LOG.warn("{} was closed: no requests for {} s", id, Lease.LENGTH.toSeconds());
      stop(remove(id));
    }
  }

  /** Takes a part of a state, for an owner who becomes a backup with the last one. */
  private void install(ShardId id, Request.Install install, Reply reply) {
    ShardOwner owner;
    Rejected refusal = null;
    synchronized (this) {
      owner = owners.get(id);
      long epoch = owner == null ? -1 : owner.state().epoch();
      if (epoch > install.epoch()) {
        refusal = new Rejected(Reason.NOT_PRIMARY, "this server has a newer term");
      } else if (epoch < install.epoch() && stopping) {
        refusal = LEAVING;
      } else if (epoch < install.epoch() && owner != null && owner.isAlive()) {
        owner.stop(null); // the new state needs its memory; the primary asks again
        refusal = new Rejected(Reason.OUT_OF_ORDER, "an outdated replica is shutting down");
      } else if (epoch < install.epoch()) {
        owner = ShardOwner.ofBackup(id, this, install.epoch());
        owners.put(id, owner);
      }
    }
    if (owner == null || refusal != null) {
      answer(reply, refusal == null ? LEAVING : refusal);
    } else {
      owner.deliver(install, 0, reply);
    }
  }

  /** An owner has nothing to serve. */
  synchronized void forget(ShardId id, ShardOwner owner) {
    owners.remove(id, owner);
  }

  private synchronized @Nullable ShardOwner find(ShardId id) {
    return owners.get(id);
  }

  private synchronized @Nullable ShardOwner remove(ShardId id) {
    notifyAll();
    return owners.remove(id);
  }

  /**
   * Goes on with the shards that {@link #stop(Path, Duration)} has left in a folder; before any
   * worker asks.
   *
   * @return how many there were
   * @throws InvalidInputException if a file is damaged
   */
  public synchronized int takeUp(Path snapshotFolder) {
    Map<ShardId, ShardState> left = ShardFiles.take(snapshotFolder);
    left.forEach(
        (id, state) -> {
          ShardOwner owner = ShardOwner.ofPrimary(id, this, () -> state, 0);
          owner.lease().renew(Lease.LENGTH); // its driver has been asking all the time
          owners.put(id, owner);
        });
    return left.size();
  }

  /**
   * Takes no new run and nothing of a running one, and tells the drivers, which move what is here
   * to other servers; waits for that as long as they say that they can, and a moment for another
   * server to show up. {@link #stop(Path, Duration)} is still to be called.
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
    return owners.values().stream()
        .anyMatch(owner -> owner.canMove() || (searching && owner.isWatched()));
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
  synchronized int numShards() {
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
      LocalServers.remove(address());
      endpoint.close();
    }
    synchronized (this) {
      stopping = true;
      owners.values().forEach(ParameterServer::stop);
      owners.clear();
    }
    if (source != null) {
      source.close();
    }
  }

  /**
   * A server's metrics among those of the Spark process it runs in, under the name {@code
   * triptych}, from {@link #open} until it is closed: whatever sinks Spark is configured with then
   * see them.
   */
  private record SparkSource(MetricRegistry metricRegistry, SparkEnv env)
      implements Source, AutoCloseable {
    SparkSource open() {
      env.metricsSystem().registerSource(this);
      return this;
    }

    @Override
    public String sourceName() {
      return "triptych";
    }

    @Override
    public void close() {
      env.metricsSystem().removeSource(this);
    }
  }
}
