package dev.triptych.async.train;

import dev.triptych.core.OptionName;

/** Where the servers run. */
public enum Deployment implements OptionName {
  /** All shards in the driver's process. */
  DRIVER,
  /** Shards spread over the executors, whose servers start on demand or as a Spark plugin. */
  EXECUTORS,
  /** Shards spread over server processes of their own, {@code bin/triptych server}. */
  STANDALONE;
}
