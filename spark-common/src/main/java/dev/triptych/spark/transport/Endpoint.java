package dev.triptych.spark.transport;

import dev.triptych.spark.transport.TransportException.CallTimeoutException;
import dev.triptych.spark.transport.TransportException.ConnectionLostException;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import io.netty.channel.epoll.Epoll;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.spark.SecurityManager;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.network.TransportContext;
import org.apache.spark.network.client.TransportClientBootstrap;
import org.apache.spark.network.client.TransportClientFactory;
import org.apache.spark.network.crypto.AuthClientBootstrap;
import org.apache.spark.network.crypto.AuthServerBootstrap;
import org.apache.spark.network.netty.SparkTransportConf;
import org.apache.spark.network.server.NoOpRpcHandler;
import org.apache.spark.network.server.TransportServerBootstrap;
import org.apache.spark.network.util.TransportConf;
import org.apache.spark.util.ThreadUtils;
import org.jspecify.annotations.Nullable;
import scala.Option;

/**
 * A process's place on the network: a server on a port of its own and connections to peers, over
 * Spark's {@code spark-network-common} with the security that Spark is configured for ({@code
 * spark.authenticate}, {@code spark.network.crypto.*}, {@code spark.ssl.rpc.*}). Tuned by {@code
 * spark.triptych.io.*}, named as Spark names {@code spark.shuffle.io.*}.
 *
 * <p>Thread-safe. Futures complete on event loops and timer threads, so what depends on them must
 * not block.
 */
public final class Endpoint implements AutoCloseable {
  /** Largest request or response, in bytes. */
  public static final int MAX_BODY_BYTES = 1 << 30;

  private static final String MODULE = "triptych";
  private static final String CLOSED = "this endpoint is closed";
  private static final long TIMEOUT_CHECK_MILLIS = 20;

  // One look at all calls now and then costs less than a timer for each, which would wake a thread.
  private static final ScheduledExecutorService TIMEOUTS =
      ThreadUtils.newDaemonSingleThreadScheduledExecutor("triptych-call-timeouts");

  private final String role;
  private final Duration closeTimeout;
  private final @Nullable Listener listener;
  private final @Nullable LocalSecret own;
  private final TransportContext clientContext;
  private final TransportClientFactory clients;
  private final ExecutorService connector;
  private final ConcurrentHashMap<Address, PeerConnection> peers = new ConcurrentHashMap<>();
  private final Set<Call<?>> outstanding = ConcurrentHashMap.newKeySet();
  private final Future<?> timeouts;
  private final LongAdder bytesSent = new LongAdder();
  private volatile Predicate<Address> isMetered = peer -> false;
  private volatile boolean closed;

  private Endpoint(
      String role,
      int threads,
      SparkConf conf,
      SecurityManager security,
      @Nullable LocalSecret own,
      Listener.@Nullable Settings serving) {
    this.role = role;
    this.own = own;
    this.closeTimeout =
        Duration.ofMillis(conf.getTimeAsMs("spark." + MODULE + ".io.closeTimeout", "1s"));

    TransportConf transport =
        SparkTransportConf.fromSparkConf(
            withDefaults(conf),
            MODULE,
            threads,
            Option.apply("executor"),
            Option.apply(security.getRpcSSLOptions()));
    boolean authenticate = security.isAuthenticationEnabled();
    List<TransportServerBootstrap> serverSide =
        authenticate
            ? List.of(new AuthServerBootstrap(transport, security))
            : own != null ? List.of(new AuthServerBootstrap(transport, own)) : List.of();
    List<TransportClientBootstrap> clientSide =
        authenticate
            ? List.of(new AuthClientBootstrap(transport, security.getSaslUser(), security))
            : List.of(LocalSecret.presenting(transport));
    this.listener =
        serving == null ? null : new Listener(role, serving, closeTimeout, transport, serverSide);
    // Peers answer on the connections that we make, they do not ask: hence no handler there.
    this.clientContext = new TransportContext(transport, new NoOpRpcHandler());
    this.clients = clientContext.createClientFactory(clientSide);
    this.connector = ThreadUtils.newDaemonCachedThreadPool("triptych-connect");
    this.timeouts =
        TIMEOUTS.scheduleWithFixedDelay(
            this::expireOverdue, TIMEOUT_CHECK_MILLIS, TIMEOUT_CHECK_MILLIS, TimeUnit.MILLISECONDS);
    if (listener != null) {
      LinkMeter.LOCAL.add(listener.address());
    }
  }

  /**
   * Marks the calls of this endpoint as training traffic for the {@link LinkMeter}, and returns it.
   */
  public Endpoint metered() {
    return metered(peer -> true);
  }

  /** The same for the calls to some peers only. */
  public Endpoint metered(Predicate<Address> peers) {
    isMetered = peers;
    return this;
  }

  /**
   * Opens an endpoint inside a running Spark driver or executor, on a free port of its {@link
   * PortRange} and the host that Spark itself uses there.
   *
   * @param role what this endpoint is for; names it in messages
   * @param threads event loops for the server and as many for the connections
   * @throws IllegalStateException if Spark does not run in this process
   * @throws dev.triptych.core.InvalidInputException if the range is invalid or has no free port
   */
  public static Endpoint open(String role, int threads, RequestHandler handler) {
    SparkEnv env = runningSpark(role);
    SparkConf conf = env.conf();
    String host = env.blockManager().blockManagerId().host();
    boolean driver = env.executorId().equals("driver");
    String bindHost = driver ? conf.get("spark.driver.bindAddress", host) : host;
    PortRange range = driver ? PortRange.ofDriver(conf) : PortRange.ofExecutors(conf);
    return new Endpoint(
        role,
        threads,
        conf,
        env.securityManager(),
        null,
        new Listener.Settings(handler, host, bindHost, range, 0));
  }

  /**
   * Opens a client-only endpoint inside a running Spark driver or executor. It listens on no port
   * and has no {@link #address}.
   */
  public static Endpoint open(String role) {
    SparkEnv env = runningSpark(role);
    return new Endpoint(role, 1, env.conf(), env.securityManager(), null, null);
  }

  private static SparkEnv runningSpark(String role) {
    SparkEnv env = SparkEnv.get();
    if (env == null || env.blockManager().blockManagerId() == null) {
      throw new IllegalStateException(role + ": Spark does not run in this process, or not yet");
    }
    return env;
  }

  /**
   * Opens an endpoint outside Spark.
   *
   * @param role what this endpoint is for; names it in messages
   * @param threads event loops for the server and as many for the connections
   * @param conf Spark's settings; with {@code spark.authenticate} also {@code
   *     spark.authenticate.secret}
   * @param host where to listen, and what peers are told
   * @param port where to listen, 0 for any free one
   */
  public static Endpoint open(
      String role, int threads, RequestHandler handler, SparkConf conf, String host, int port) {
    return open(role, threads, conf, null, new Listener.Settings(handler, host, host, null, port));
  }

  /**
   * The same for a loopback address without {@code spark.authenticate}. It generates a secret, and
   * serves only the processes of this user.
   */
  public static Endpoint openForUser(
      String role, int threads, RequestHandler handler, SparkConf conf, String host, int port) {
    LocalSecret secret = LocalSecret.generate();
    secret.publish(port); // The clients of a restarted server are already trying to connect.
    Endpoint endpoint;
    try {
      endpoint =
          open(role, threads, conf, secret, new Listener.Settings(handler, host, host, null, port));
    } catch (Exception e) { // Netty throws its IOException past the compiler.
      secret.withdraw();
      throw e;
    }
    secret.publish(endpoint.address().port());
    return endpoint;
  }

  private static Endpoint open(
      String role,
      int threads,
      SparkConf conf,
      @Nullable LocalSecret own,
      Listener.Settings serving) {
    SecurityManager security =
        new SecurityManager(conf, Option.empty(), SecurityManager.$lessinit$greater$default$3());
    return new Endpoint(role, threads, conf, security, own, serving);
  }

  /**
   * Where peers reach this endpoint.
   *
   * @throws IllegalStateException if it is client-only
   */
  public Address address() {
    if (listener == null) {
      throw new IllegalStateException(role + " is client-only and has no address");
    }
    return listener.address();
  }

  /**
   * Sends a request and returns the future response, without blocking. Many calls may be under way.
   * The requests that one thread (not an event loop) sends to one peer arrive in order.
   *
   * @param what names the request in the message of a timeout, such as {@code "pull of shard 3"}
   * @param request the bytes between position and limit; position and limit stay. Not copied: the
   *     content must not change before the future is done
   * @param timeout bound for all of it, connecting included; looked at every 20 ms
   * @return the response, a big-endian heap buffer of the caller's own, or fails with {@link
   *     RemoteFailureException}, {@link ConnectionLostException} or {@link CallTimeoutException}
   * @throws IllegalArgumentException if the request is larger than {@link #MAX_BODY_BYTES}
   */
  public CompletableFuture<ByteBuffer> call(
      Address peer, String what, ByteBuffer request, Duration timeout) {
    return call(peer, what, request, timeout, Endpoint::copyOf);
  }

  /**
   * Like {@link #call(Address, String, ByteBuffer, Duration)}, without a copy of the response.
   *
   * @param reader makes the result from the response, a big-endian buffer that is valid until it
   *     returns; runs on an event loop and must not block; what it throws fails the call
   */
  public <T> CompletableFuture<T> call(
      Address peer,
      String what,
      ByteBuffer request,
      Duration timeout,
      Function<ByteBuffer, T> reader) {
    checkBody(request);
    return send(peer, new Call<>(peer, what, request, null, timeout, reader));
  }

  /**
   * Sends a header and a body, without blocking; the peer's {@link RequestHandler#upload} takes
   * them. The body is read from its source when the socket takes it, and the peer's sink reads it
   * as it arrives, so that neither side ever holds all of it as bytes (with TLS the sender does).
   * Uploads and calls of one thread (not an event loop) to one peer arrive in order.
   *
   * @param what names the upload in the message of a timeout
   * @param header small; its content must not change before the future is done
   * @return done when the peer has taken all, or fails like a call. After a timeout the body may
   *     still be read
   */
  public CompletableFuture<@Nullable Void> upload(
      Address peer, String what, ByteBuffer header, ValuesSource body, Duration timeout) {
    checkBody(header);
    return send(peer, new Call<>(peer, what, header, body, timeout, IncomingUpload::readAnswer));
  }

  private <T extends @Nullable Object> CompletableFuture<T> send(Address peer, Call<T> call) {
    CompletableFuture<T> future = call.future();
    outstanding.add(call);
    bytesSent.add(call.numSent());
    CompletableFuture<T> unused =
        future.whenComplete(
            (response, failure) -> {
              if (failure != null) {
                call.forget();
              } else if (isMetered.test(peer)) {
                LinkMeter.call(peer, call.numSent(), call.numReceived());
              }
              outstanding.remove(call);
            });
    try {
      if (closed) {
        call.lost(CLOSED, null);
      } else {
        peers
            .computeIfAbsent(peer, to -> new PeerConnection(to, () -> connect(to), connector))
            .send(call);
      }
    } catch (RejectedExecutionException e) { // It was closed meanwhile.
      call.lost(CLOSED, e);
    }
    return future;
  }

  private Connection connect(Address peer) throws IOException, InterruptedException {
    return Connection.of(
        clients.createUnmanagedClient(peer.host(), peer.port()),
        closeTimeout,
        ended -> outstanding.forEach(call -> call.failIfSentOver(ended)));
  }

  private void expireOverdue() {
    long now = System.nanoTime();
    for (Call<?> call : outstanding) {
      call.expireIfDue(now, role);
    }
  }

  private static ByteBuffer copyOf(ByteBuffer response) {
    return ByteBuffer.allocate(response.remaining()).put(response).flip();
  }

  /** Returns the bytes of all calls and uploads so far, without framing and encryption. */
  public long bytesSent() {
    return bytesSent.sum();
  }

  /**
   * Closes all connections in order, those of peers too, and fails the calls that have no response
   * by then. Waits at most {@code spark.triptych.io.closeTimeout} (1 s) for unresponsive peers. Not
   * on an event loop.
   */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    long deadline = System.nanoTime() + closeTimeout.toNanos();
    finishConnecting(deadline);
    List<Connection> connections = new ArrayList<>();
    peers.values().stream()
        .map(PeerConnection::connection)
        .filter(Objects::nonNull)
        .forEach(connections::add);
    if (listener != null) {
      connections.addAll(listener.connections());
    }
    connections.forEach(Connection::beginClose);
    connections.forEach(connection -> connection.awaitClosed(deadline));
    timeouts.cancel(false);
    for (Call<?> call : outstanding) {
      call.lost(CLOSED, null);
    }
    if (listener != null) {
      LinkMeter.LOCAL.remove(listener.address());
      listener.close();
    }
    if (own != null) {
      own.withdraw();
    }
    clients.close();
    clientContext.close();
  }

  /** Lets handshakes finish: interrupting one resets the connection. */
  private void finishConnecting(long deadline) {
    boolean interrupted = Thread.interrupted();
    connector.shutdown();
    try {
      connector.awaitTermination(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      interrupted = true;
    }
    connector.shutdownNow();
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns true once {@link #close} has begun; all calls fail from then on. */
  public boolean isClosed() {
    return closed;
  }

  @Override
  public String toString() {
    return listener == null ? role : role + " at " + listener.address();
  }

  static void checkBody(ByteBuffer body) {
    if (body.remaining() > MAX_BODY_BYTES) {
      throw new IllegalArgumentException(
          "a message body has at most " + MAX_BODY_BYTES + " bytes, this one " + body.remaining());
    }
  }

  private static SparkConf withDefaults(SparkConf conf) {
    return conf.clone()
        // Else a client without AES is accepted.
        .set("spark.network.crypto.saslFallback", "false")
        // Spark cuts connections that are quiet while a reply is owed; here replies may be parked,
        // and every call has a bound of its own.
        .setIfMissing("spark." + MODULE + ".io.connectionTimeout", "1d")
        .setIfMissing("spark." + MODULE + ".io.connectionCreationTimeout", "30s")
        // Netty's own system calls: less code and fewer of them for each message.
        .setIfMissing("spark." + MODULE + ".io.mode", Epoll.isAvailable() ? "EPOLL" : "NIO")
        .setIfMissing("spark." + MODULE + ".io.enableTcpKeepAlive", "true");
  }
}
