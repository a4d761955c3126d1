package dev.triptych.spark.transport;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * The one connection to a peer, made at the first call and again at the first call after it was
 * lost. Calls that come while it is being made wait in order. Thread-safe; never blocks a caller.
 */
final class PeerConnection {
  static final String CLOSED = "this endpoint is closed";
  private static final String FIREWALL_HINT = " (behind a firewall, set spark.triptych.port)";

  /** Connects to a peer, blocking. */
  @FunctionalInterface
  interface Dialer {
    Connection connect(Address peer) throws IOException, InterruptedException;
  }

  private final Address peer;
  private final Dialer dialer;
  private final Executor connector;

  // Written under the lock.
  private volatile @Nullable Connection connection;
  // Read and written under the lock. "waiting" is there while a connection is being made.
  private @Nullable List<Call<?>> waiting;
  private boolean closed;

  PeerConnection(Address peer, Dialer dialer, Executor connector) {
    this.peer = peer;
    this.dialer = dialer;
    this.connector = connector;
  }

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

  /** The live connection, or null if the call has to wait for one (or has failed for good). */
  private @Nullable Connection connectedOrQueue(Call<?> call) {
    boolean open;
    synchronized (this) {
      Connection connected = connection;
      if (connected != null && connected.isOpen()) {
        return connected;
      }
      if (waiting != null) {
        waiting.add(call);
        return null;
      }
      open = !closed;
      if (open) {
        connection = null;
        waiting = new ArrayList<>(List.of(call));
      }
    }
    if (!open) {
      call.lost(CLOSED, null);
      return null;
    }
    try {
      connector.execute(this::connect);
    } catch (RejectedExecutionException e) {
      failAll(takeWaiting(), CLOSED, e);
    }
    return null;
  }

  private void connect() {
    Connection connected;
    try {
      connected = dialer.connect(peer);
    } catch (Exception e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      String reason = HandlerFailure.read(String.valueOf(e.getMessage()));
      failAll(takeWaiting(), "cannot connect to " + peer + ": " + reason + FIREWALL_HINT, e);
      return;
    }
    for (List<Call<?>> batch = nextBatch(connected);
        !batch.isEmpty();
        batch = nextBatch(connected)) {
      for (Call<?> call : batch) {
        call.transmit(connected);
      }
    }
  }

  /** The calls that queued meanwhile; when there are none, callers use the connection directly. */
  private List<Call<?>> nextBatch(Connection connected) {
    synchronized (this) {
      List<Call<?>> batch = waiting;
      if (batch != null && !batch.isEmpty()) {
        waiting = new ArrayList<>();
        return batch;
      }
      waiting = null;
      if (!closed) {
        connection = connected;
        return List.of();
      }
    }
    connected.beginClose();
    return List.of();
  }

  /** Fails the calls that wait for a connection, and returns the connection for closing. */
  @Nullable Connection detach() {
    Connection connected;
    synchronized (this) {
      closed = true;
      connected = connection;
      connection = null;
    }
    failAll(takeWaiting(), CLOSED, null);
    return connected;
  }

  private synchronized List<Call<?>> takeWaiting() {
    List<Call<?>> calls = waiting == null ? List.of() : waiting;
    waiting = null;
    return calls;
  }

  private static void failAll(List<Call<?>> calls, String reason, @Nullable Throwable cause) {
    for (Call<?> call : calls) {
      call.lost(reason, cause);
    }
  }
}
