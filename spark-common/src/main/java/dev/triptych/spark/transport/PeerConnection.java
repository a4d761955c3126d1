package dev.triptych.spark.transport;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The one connection to a peer, made at the first call and again at the first call after it was
 * lost. Calls that come while it is being made wait in order. Thread-safe; never blocks a caller.
 */
final class PeerConnection {
  private static final String FIREWALL_HINT = " (behind a firewall, set spark.triptych.port)";

  private final Address peer;
  private final Callable<Connection> dialer;
  private final Executor connector;

  // Written under the lock. The connection is null while it is being made.
  private volatile @Nullable Connection connection;
  private List<Call<?>> waiting = new ArrayList<>();
  private boolean isConnecting;

  /** Takes a dialer that blocks, and the threads on which it may. */
  PeerConnection(Address peer, Callable<Connection> dialer, Executor connector) {
    this.peer = peer;
    this.dialer = dialer;
    this.connector = connector;
  }

  @Nullable Connection connection() {
    return connection;
  }

  /** Sends a call now, or once there is a connection. */
  void send(Call<?> call) {
    Connection connected = connection;
    if (connected == null || !connected.isOpen()) {
      connected = connectedOrQueue(call);
    }
    // Outside the lock: a failing write completes futures, and their dependents may call us.
    if (connected != null) {
      call.transmit(connected);
    }
  }

  /** Returns the live connection, or null if the call has to wait for one. */
  private synchronized @Nullable Connection connectedOrQueue(Call<?> call) {
    Connection connected = connection;
    if (connected != null && connected.isOpen()) {
      return connected;
    }
    connection = null;
    waiting.add(call);
    if (!isConnecting) {
      isConnecting = true;
      connector.execute(this::connect);
    }
    return null;
  }

  private void connect() {
    Connection made;
    try {
      made = dialer.call();
    } catch (Exception e) {
      String reason = Call.withoutStack(String.valueOf(e.getMessage())) + FIREWALL_HINT;
      takeWaiting(null).forEach(call -> call.lost("cannot connect to " + peer + ": " + reason, e));
      return;
    }
    for (List<Call<?>> calls = takeWaiting(made); !calls.isEmpty(); calls = takeWaiting(made)) {
      calls.forEach(call -> call.transmit(made));
    }
  }

  /**
   * Returns the queued calls. Once there are none, callers use the connection directly.
   *
   * @param made null if connecting has failed, so that the next call tries again
   */
  private synchronized List<Call<?>> takeWaiting(@Nullable Connection made) {
    List<Call<?>> calls = waiting;
    waiting = new ArrayList<>();
    if (made == null || calls.isEmpty()) {
      connection = made;
      isConnecting = false;
    }
    return calls;
  }
}
