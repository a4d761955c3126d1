package dev.triptych.spark.transport;

import dev.triptych.core.InvalidInputException;
import java.io.IOException;
import org.apache.commons.lang3.math.NumberUtils;
import org.apache.spark.SparkConf;

/**
 * The ports on which a driver or an executor may listen. They are configured like those of Spark's
 * block manager: {@code spark.triptych.port} is the first one ({@code spark.triptych.driver.port}
 * overrides it on the driver), and {@code spark.port.maxRetries} more follow it. The default, 0,
 * stands for any free port.
 */
public final class PortRange {
  private static final String PORT = "spark.triptych.port";
  private static final String DRIVER_PORT = "spark.triptych.driver.port";
  private static final String MAX_RETRIES = "spark.port.maxRetries";
  private static final String DEFAULT_MAX_RETRIES = "16";
  private static final int MIN_PORT = 1024;
  private static final int MAX_PORT = 65_535;

  /** Starts a server. */
  @FunctionalInterface
  public interface Binder<T> {
    /**
     * Listens on a port.
     *
     * @param port 0 for any free one
     * @throws IOException if the port is not available
     */
    T bind(int port) throws IOException;
  }

  private final String key;
  private final int first;
  private final int last;

  private PortRange(SparkConf conf, String key) {
    this.key = key;
    String expected = "expected a port from 1024 to 65535, or 0 for any free port";
    String text = conf.get(key, "0");
    first = nonNegative(key, text, expected);
    if (first != 0 && (first < MIN_PORT || first > MAX_PORT)) {
      throw InvalidInputException.at(key, expected, text);
    }
    // Spark wraps around to port 1024, which no firewall rule for this range would cover.
    last = first == 0 ? 0 : first + Math.min(maxRetries(conf), MAX_PORT - first);
  }

  /**
   * Returns the driver's range. Validates the executors' too, so that a bad value fails before any
   * task does.
   *
   * @throws InvalidInputException if a setting is invalid
   */
  public static PortRange ofDriver(SparkConf conf) {
    PortRange executors = ofExecutors(conf);
    return conf.contains(DRIVER_PORT) ? new PortRange(conf, DRIVER_PORT) : executors;
  }

  static PortRange ofExecutors(SparkConf conf) {
    return new PortRange(conf, PORT);
  }

  /**
   * Starts a server on the first free port of the range.
   *
   * @param role names the server in the error message
   * @param host where the binder listens, for the error message
   * @throws InvalidInputException if no port is free
   */
  public <T> T bind(String role, String host, Binder<T> binder) {
    for (int port = first; ; port++) {
      try {
        return binder.bind(port);
      } catch (IOException e) {
        if (port == last) {
          throw unavailable(role, host, e);
        }
      }
    }
  }

  private InvalidInputException unavailable(String role, String host, IOException cause) {
    String reason = InvalidInputException.firstLine(cause);
    return new InvalidInputException(
        first == 0
            ? "%s: cannot listen on %s (%s); check SPARK_LOCAL_IP and spark.driver.bindAddress"
                .formatted(role, host, reason)
            : "%s: no free port from %d to %d on %s (%s); raise %s or change %s"
                .formatted(role, first, last, host, reason, MAX_RETRIES, key),
        cause);
  }

  private static int maxRetries(SparkConf conf) {
    String text = conf.get(MAX_RETRIES, DEFAULT_MAX_RETRIES);
    return nonNegative(MAX_RETRIES, text, "expected an integer of at least 0");
  }

  private static int nonNegative(String key, String text, String expected) {
    int value = NumberUtils.toInt(text.strip(), -1);
    if (value < 0) {
      throw InvalidInputException.at(key, expected, text);
    }
    return value;
  }
}
