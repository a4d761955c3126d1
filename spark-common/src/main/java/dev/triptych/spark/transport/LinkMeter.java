package dev.triptych.spark.transport;

import dev.triptych.core.training.LinkBytes;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.SparkEnv;

/**
 * Counts the training traffic between this process and others, while a comparison measures a run.
 * The caller's side counts both directions of a call. Thread-safe; internal.
 */
public final class LinkMeter {
  /** The endpoints that listen in this process. */
  static final Set<Address> LOCAL = ConcurrentHashMap.newKeySet();

  // Empty until the first measurement. The counts are guarded by the class.
  private static volatile String measurement = "";
  private static LinkBytes counted = new LinkBytes();

  private LinkMeter() {}

  /** Starts to count for a measurement, or continues to. */
  public static synchronized void begin(String name) {
    if (!name.equals(measurement)) {
      measurement = name;
      counted = new LinkBytes();
    }
  }

  /** Returns the bytes since the previous call. */
  public static synchronized LinkBytes take() {
    LinkBytes taken = counted;
    counted = new LinkBytes();
    return taken;
  }

  /** Counts bytes between this process and another. */
  public static synchronized void count(String fromHost, String toHost, long numBytes) {
    counted.add(fromHost, toHost, numBytes);
  }

  static void call(Address peer, long sent, long received) {
    SparkEnv env = measurement.isEmpty() || LOCAL.contains(peer) ? null : SparkEnv.get();
    if (env != null) {
      String host = env.blockManager().blockManagerId().host();
      count(host, peer.host(), sent);
      count(peer.host(), host, received);
    }
  }
}
