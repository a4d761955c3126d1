package dev.triptych.spark.transport;

import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import java.nio.ByteBuffer;

/**
 * What an {@link Endpoint} does with requests. Requests of one connection arrive one after the
 * other, those of different connections at the same time.
 */
@FunctionalInterface
public interface RequestHandler {
  /**
   * Answers one request, now or later. Runs on an event loop and must not block. An exception is
   * sent to the caller as the failure of this call and harms nothing else.
   *
   * @param request big-endian; valid during this method only, so copy what must stay
   * @param reply to be completed exactly once, by any thread
   */
  void handle(ByteBuffer request, Reply reply) throws Exception;

  /**
   * Begins to take an upload. Runs on an event loop and must not block. An exception is sent to the
   * caller as the failure of this upload.
   *
   * @param header big-endian; valid during this method only
   * @return where the body goes; it has to hold to what the header promises
   */
  default ValuesSink upload(ByteBuffer header) throws Exception {
    throw new UnsupportedOperationException("this endpoint accepts no uploads");
  }

  /** The answer owed to one request. Thread-safe; the first completion counts. */
  interface Reply {
    /**
     * Sends the bytes between position and limit. The buffer is handed over, not copied: its
     * content must not change any more.
     *
     * @throws IllegalStateException if the request was answered before
     * @throws IllegalArgumentException if the body is larger than {@link Endpoint#MAX_BODY_BYTES}
     */
    void success(ByteBuffer response);

    /**
     * Fails the call with a {@link RemoteFailureException} of this message.
     *
     * @throws IllegalStateException if the request was answered before
     */
    void failure(String message);
  }
}
