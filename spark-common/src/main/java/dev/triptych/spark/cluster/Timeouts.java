package dev.triptych.spark.cluster;

import java.time.Duration;
import org.apache.spark.SparkConf;

/** Default timeouts, derived from Spark's own. */
public final class Timeouts {
  /** The bound on waiting in a queue, for which Spark's own jobs have none. */
  public static final Duration QUEUE = Duration.ofDays(1);

  /**
   * Spark notices a silent executor within 1.5 network timeouts by default, and the trainers begin
   * to suspect a worker after half of their timeout.
   */
  private static final int NETWORK_TIMEOUTS = 3;

  private Timeouts() {}

  /** Returns how many failures a run tolerates, which is Spark's limit for one task. */
  public static int maxFailures(SparkConf conf) {
    return conf.getInt("spark.task.maxFailures", 4);
  }

  /** Returns the default {@code maxWait}: three times {@code spark.network.timeout}. */
  public static Duration defaultMaxWait(SparkConf conf) {
    return Duration.ofSeconds(conf.getTimeAsSeconds("spark.network.timeout", "120s"))
        .multipliedBy(NETWORK_TIMEOUTS);
  }

  /**
   * Returns how long an application may be without executors. By default that is time in the
   * cluster manager's queue; any other {@code maxWait} applies to it too.
   */
  static Duration forExecutors(SparkConf conf, Duration maxWait) {
    return maxWait.equals(defaultMaxWait(conf)) ? QUEUE : maxWait;
  }
}
