package dev.triptych.experiment;

import dev.triptych.core.OptionName;
import dev.triptych.ml.settings.Architecture;

/** The ways of training that can be compared. */
public enum Mode implements OptionName {
  /** Bulk-synchronous MapReduce. */
  SYNC,
  /** Parameter server. */
  ASYNC,
  /** Gossip over a graph. */
  GOSSIP,
  /** MLlib's own estimator, as a peer. */
  MLLIB;

  /** Returns the architecture. MLlib's rows are laid out as for synchronous SGD. */
  public Architecture architecture() {
    return this == MLLIB ? Architecture.SYNC : Architecture.valueOf(name());
  }
}
