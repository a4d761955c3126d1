package dev.triptych.core.training;

import java.io.Serializable;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * The payload that crossed between processes, by host. A plain class, for Kryo; not thread-safe.
 */
public final class LinkBytes implements Serializable {
  /**
   * Counters of a run: all bytes, and those in the busier direction of the busiest link and of the
   * driver's.
   */
  public static final String TOTAL = "crossExecutorBytes";

  public static final String BUSIEST = "busiestLinkBytes";
  public static final String DRIVER = "driverLinkBytes";

  private static final long serialVersionUID = 1L;

  private final Map<String, Long> sent = new HashMap<>();
  private final Map<String, Long> received = new HashMap<>();
  private long total;

  /** Adds bytes between two processes. Within one host they use no link. */
  public void add(String fromHost, String toHost, long numBytes) {
    total += numBytes;
    if (!fromHost.equals(toHost)) {
      sent.merge(fromHost, numBytes, Long::sum);
      received.merge(toHost, numBytes, Long::sum);
    }
  }

  /** Adds the bytes that another process has counted. */
  public void addAll(LinkBytes other) {
    total += other.total;
    other.sent.forEach((host, numBytes) -> sent.merge(host, numBytes, Long::sum));
    other.received.forEach((host, numBytes) -> received.merge(host, numBytes, Long::sum));
  }

  /** Returns the counters; none if nothing was counted, and only the total if no link was used. */
  public Map<String, Long> counters(String driverHost) {
    Map<String, Long> counters = new TreeMap<>();
    if (total > 0) {
      counters.put(TOTAL, total);
    }
    if (!sent.isEmpty()) {
      counters.put(
          BUSIEST, Math.max(Collections.max(sent.values()), Collections.max(received.values())));
      counters.put(
          DRIVER,
          Math.max(sent.getOrDefault(driverHost, 0L), received.getOrDefault(driverHost, 0L)));
    }
    return counters;
  }
}
