package dev.triptych.spark.transport;

import org.jspecify.annotations.Nullable;

/** Why a call got no response. */
public abstract sealed class TransportException extends RuntimeException {
  TransportException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** The peer did not answer in time. Whether it has acted on the request is not known. */
  public static final class CallTimeoutException extends TransportException {
    CallTimeoutException(String message) {
      super(message, null);
    }
  }

  /**
   * No connection could be made, or it ended before the response. In the latter case whether the
   * peer has acted on the request is not known. The next call connects anew.
   */
  public static final class ConnectionLostException extends TransportException {
    ConnectionLostException(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }

  /** The peer received the request and answered with a failure. */
  public static final class RemoteFailureException extends TransportException {
    /**
     * @param message as the peer gave it
     */
    public RemoteFailureException(String message) {
      super(message, null);
    }
  }
}
