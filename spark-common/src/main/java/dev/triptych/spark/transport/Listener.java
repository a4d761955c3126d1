package dev.triptych.spark.transport;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.spark.network.TransportContext;
import org.apache.spark.network.client.RpcResponseCallback;
import org.apache.spark.network.client.StreamCallbackWithID;
import org.apache.spark.network.client.TransportClient;
import org.apache.spark.network.server.OneForOneStreamManager;
import org.apache.spark.network.server.RpcHandler;
import org.apache.spark.network.server.StreamManager;
import org.apache.spark.network.server.TransportServer;
import org.apache.spark.network.server.TransportServerBootstrap;
import org.apache.spark.network.util.TransportConf;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The serving side of an endpoint: hands requests to the handler and its answers to Spark. */
final class Listener extends RpcHandler {
  private static final Logger LOG = LoggerFactory.getLogger(Listener.class);

  /**
   * What to serve, and where.
   *
   * @param advertisedHost what peers are told
   * @param range null to listen on {@code port}
   */
  record Settings(
      RequestHandler handler,
      String advertisedHost,
      String bindHost,
      @Nullable PortRange range,
      int port) {}

  private final String role;
  private final RequestHandler handler;
  private final Duration closeTimeout;
  private final Map<TransportClient, Connection> connections = new ConcurrentHashMap<>();
  private final StreamManager noStreams = new OneForOneStreamManager();
  private final TransportContext context;
  private final TransportServer server;
  private final Address address;

  Listener(
      String role,
      Settings settings,
      Duration closeTimeout,
      TransportConf transport,
      List<TransportServerBootstrap> bootstraps) {
    this.role = role;
    this.handler = settings.handler();
    this.closeTimeout = closeTimeout;
    this.context = new TransportContext(transport, this);
    String host = settings.bindHost();
    PortRange range = settings.range();
    try {
      // Netty throws the IOException of a port in use without declaring it.
      this.server =
          range == null
              ? context.createServer(host, settings.port(), bootstraps)
              : range.bind(role, host, port -> context.createServer(host, port, bootstraps));
    } catch (Exception e) {
      context.close();
      throw e;
    }
    this.address = new Address(settings.advertisedHost(), server.getPort());
  }

  Address address() {
    return address;
  }

  /** Returns the connections that peers have made. */
  Collection<Connection> connections() {
    return connections.values();
  }

  /** Closes the port, and all connections at once. */
  void close() {
    server.close();
    context.close();
  }

  @Override
  public void receive(TransportClient client, ByteBuffer request, RpcResponseCallback callback) {
    Connection connection = connections.get(client);
    if (connection == null || !connection.isOpen()) {
      return; // It could not be answered.
    }
    OnceReply reply = new OnceReply(connection, callback, new AtomicBoolean());
    try {
      handler.handle(request, reply);
    } catch (Throwable t) {
      if (reply.answered.get()) {
        LOG.warn("{}: the handler failed after it had answered", role, t);
      } else {
        reply.failure(messageOf(t));
      }
    }
  }

  static String messageOf(Throwable failure) {
    return failure.getMessage() == null ? failure.toString() : failure.getMessage();
  }

  @Override
  public StreamCallbackWithID receiveStream(
      TransportClient client, ByteBuffer header, RpcResponseCallback callback) {
    return new IncomingUpload(handler, header);
  }

  @Override
  public StreamManager getStreamManager() {
    return noStreams;
  }

  @Override
  public void channelActive(TransportClient client) {
    connections.put(client, Connection.of(client, closeTimeout, closed -> {}));
  }

  @Override
  public void channelInactive(TransportClient client) {
    connections.remove(client);
  }

  @Override
  public void exceptionCaught(Throwable cause, TransportClient client) {
    LOG.debug("{}: connection failed", role, cause);
  }

  private record OnceReply(
      Connection connection, RpcResponseCallback callback, AtomicBoolean answered)
      implements RequestHandler.Reply {
    @Override
    public void success(ByteBuffer response) {
      Endpoint.checkBody(response);
      send(() -> callback.onSuccess(response));
    }

    @Override
    public void failure(String message) {
      send(() -> callback.onFailure(new HandlerFailure(message)));
    }

    private void send(Runnable answer) {
      if (answered.getAndSet(true)) {
        throw new IllegalStateException("a request was answered twice");
      }
      connection.ifOpen(answer, () -> {});
    }
  }

  /** Spark sends a throwable as the text of its stack trace, so this one prints as its message. */
  private static final class HandlerFailure extends Exception {
    HandlerFailure(String message) {
      super(message, null, false, false);
    }

    @SuppressWarnings("OverrideThrowableToString")
    @Override
    public String toString() {
      return String.valueOf(getMessage());
    }
  }
}
