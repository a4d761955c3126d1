package dev.triptych.spark.transport;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** The endpoints that Spark runs in this process, which a task can call without a socket. */
final class LocalPeers {
  private static final Map<Address, RequestHandler> HANDLERS = new ConcurrentHashMap<>();

  private LocalPeers() {}

  static void add(Address address, RequestHandler handler) {
    HANDLERS.put(address, handler);
  }

  static void remove(Address address) {
    HANDLERS.remove(address);
  }

  /** Hands a request to its peer on this thread, or returns false if the peer is elsewhere. */
  static boolean deliver(Address peer, ByteBuffer request, Call<?> call) {
    RequestHandler handler = HANDLERS.get(peer);
    if (handler == null) {
      return false;
    }
    Reply reply =
        new Reply() {
          @Override
          public void success(ByteBuffer response) {
            call.onSuccess(response.slice());
          }

          @Override
          public void failure(String message) {
            call.future().completeExceptionally(new RemoteFailureException(message));
          }
        };
    try {
      handler.handle(request.slice(), reply);
    } catch (Exception e) {
      reply.failure(Objects.requireNonNullElse(e.getMessage(), e.toString()));
    }
    return true;
  }
}
