package dev.triptych.spark.transport;

import dev.triptych.spark.transport.TransportException.CallTimeoutException;
import dev.triptych.spark.transport.TransportException.ConnectionLostException;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.spark.network.buffer.NioManagedBuffer;
import org.apache.spark.network.client.RpcResponseCallback;
import org.apache.spark.network.client.TransportClient;
import org.jspecify.annotations.Nullable;

/**
 * One outstanding call or upload: completes by response, failure, loss of the connection or
 * timeout.
 *
 * @param <T> what the response is read into
 */
final class Call<T extends @Nullable Object> implements RpcResponseCallback {
  private final Address peer;
  private final String what;
  private final ByteBuffer request;
  private final @Nullable ValuesSource body;
  private final Duration timeout;
  private final long deadline;

  private final Function<ByteBuffer, T> reader;
  private final CompletableFuture<T> future = new CompletableFuture<>();
  private volatile @Nullable Connection connection;
  private volatile long requestId;
  private volatile int numReceived;

  Call(
      Address peer,
      String what,
      ByteBuffer request,
      @Nullable ValuesSource body,
      Duration timeout,
      Function<ByteBuffer, T> reader) {
    this.peer = peer;
    this.what = what;
    this.request = request.slice();
    this.body = body;
    this.timeout = timeout;
    this.deadline = System.nanoTime() + timeout.toNanos();
    this.reader = reader;
  }

  CompletableFuture<T> future() {
    return future;
  }

  long numSent() {
    return request.limit() + (body == null ? 0 : body.size());
  }

  int numReceived() {
    return numReceived;
  }

  /** Fails the call if its time is over. */
  void expireIfDue(long now, String role) {
    if (now - deadline >= 0) {
      future.completeExceptionally(
          new CallTimeoutException(
              "%s: no reply from %s to %s within %d ms"
                  .formatted(role, peer, what, timeout.toMillis())));
    }
  }

  /** Sends the request, unless the call is over already. */
  void transmit(Connection over) {

    over.ifOpen(() -> write(over), this::closed);
  }

  private void write(Connection over) {
    if (future.isDone()) {
      return;
    }
    TransportClient client = over.client();
    requestId =
        body == null
            ? client.sendRpc(request, this)
            : client.uploadStream(new NioManagedBuffer(request.duplicate()), body, this);
    connection = over;
    if (future.isDone()) {
      forget();
    }
  }

  /** Fails the call if it awaits its response on a connection that has closed. */
  void failIfSentOver(Connection closed) {
    if (connection == closed) {
      forget();
      closed();
    }
  }

  private void closed() {
    lost("lost the connection to " + peer + ": it was closed", null);
  }

  void lost(String reason, @Nullable Throwable cause) {
    future.completeExceptionally(new ConnectionLostException(reason, cause));
  }

  @Override
  public void onSuccess(ByteBuffer response) {
    numReceived = response.remaining();

    if (future.isDone()) {
      return;
    }
    try {
      future.complete(reader.apply(response));
    } catch (RuntimeException e) {
      future.completeExceptionally(e);
    }
  }

  @Override
  public void onFailure(Throwable e) {
    // Spark hands over a plain RuntimeException for a failure that the peer has sent, and an
    // IOException or one of Netty's for what happened to the connection.
    String message = e.getMessage();
    if (e.getClass() == RuntimeException.class && message != null) {
      future.completeExceptionally(new RemoteFailureException(withoutStack(message)));
    } else {
      lost("lost the connection to " + peer + ": " + message, e);
    }
  }

  /** Drops what Spark keeps for a call that nobody waits for any more. */
  void forget() {
    Connection sentOver = connection;
    if (sentOver != null) {
      sentOver.client().removeRpcRequest(requestId);
    }
  }

  /** Returns what precedes the stack trace that Spark sends with a failure of its own. */
  static String withoutStack(String message) {
    return message.split("\r?\n\tat ", 2)[0].strip();
  }
}
