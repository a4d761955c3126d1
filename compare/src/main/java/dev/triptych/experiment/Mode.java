package dev.triptych.experiment;

import dev.triptych.core.OptionName;

/** The ways of training that can be compared. */
public enum Mode implements OptionName {
  /** Bulk-synchronous MapReduce. */
  SYNC,
  /** Parameter server. */
  ASYNC,
  /** Gossip over a graph. */
  GOSSIP,
  /** MLlib's own estimator, as a peer. */
  MLLIB
}
