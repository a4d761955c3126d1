package dev.triptych.spark.transport;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import org.apache.spark.network.client.RpcResponseCallback;
import org.apache.spark.network.client.StreamCallbackWithID;
import org.apache.spark.network.client.TransportClient;
import org.apache.spark.network.server.OneForOneStreamManager;
import org.apache.spark.network.server.RpcHandler;
import org.apache.spark.network.server.StreamManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The serving side of an endpoint: hands requests to the handler and its answers to Spark. */
final class RequestServer extends RpcHandler {
  private static final Logger log = LoggerFactory.getLogger(RequestServer.class);

  private final String role;
  private final RequestHandler handler;
  private final Duration closeTimeout;
  private final LongAdder bytesSent;
  private final LongAdder bytesReceived;
  private final Map<TransportClient, Connection> connections = new ConcurrentHashMap<>();
  private final StreamManager noStreams = new OneForOneStreamManager();

  RequestServer(
      String role,
      RequestHandler handler,
      Duration closeTimeout,
      LongAdder bytesSent,
      LongAdder bytesReceived) {
    this.role = role;
    this.handler = handler;
    this.closeTimeout = closeTimeout;
    this.bytesSent = bytesSent;
    this.bytesReceived = bytesReceived;
  }

  @Override
  public void receive(TransportClient client, ByteBuffer request, RpcResponseCallback callback) {
    Connection connection = connections.get(client);
    if (connection == null || !connection.isOpen()) {
      return; // It could not be answered.
    }
    bytesReceived.add(request.remaining());
    OnceReply reply = new OnceReply(connection, callback);
    try {
      handler.handle(request, reply);
    } catch (Throwable t) {
      if (!reply.tryFail(t.getMessage() == null ? t.toString() : t.getMessage())) {
        log.warn("{}: the handler failed after it had answered", role, t);
      }
    }
  }

  @Override
  public StreamCallbackWithID receiveStream(
      TransportClient client, ByteBuffer header, RpcResponseCallback callback) {
    bytesReceived.add(header.remaining());
    UploadSink sink = null;
    String refusal = null;
    try {
      sink = handler.upload(header);
    } catch (Exception e) {
      refusal = e.getMessage() == null ? e.toString() : e.getMessage();
    }
    return new IncomingUpload(sink, refusal, bytesSent, bytesReceived);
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
    log.debug("{}: connection failed", role, cause);
  }

  /** Returns the connections that peers have made. */
  Collection<Connection> connections() {
    return connections.values();
  }

  private final class OnceReply implements Reply {
    private final Connection connection;
    private final RpcResponseCallback callback;
    private final AtomicBoolean answered = new AtomicBoolean();

    OnceReply(Connection connection, RpcResponseCallback callback) {
      this.connection = connection;
      this.callback = callback;
    }

    @Override
    public void success(ByteBuffer response) {
      Endpoint.checkBody(response);
      if (!answered.compareAndSet(false, true)) {
        throw answeredBefore();
      }
      bytesSent.add(response.remaining());
      connection.ifOpen(() -> callback.onSuccess(response), () -> {});
    }

    @Override
    public void failure(String message) {
      if (!tryFail(message)) {
        throw answeredBefore();
      }
    }

    boolean tryFail(String message) {
      boolean first = answered.compareAndSet(false, true);
      if (first) {
        connection.ifOpen(() -> callback.onFailure(new HandlerFailure(message)), () -> {});
      }
      return first;
    }

    private IllegalStateException answeredBefore() {
      return new IllegalStateException(role + ": a request was answered twice");
    }
  }
}
