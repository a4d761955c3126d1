package dev.triptych.ml.settings;

import dev.triptych.core.OptionName;

/** The values of the setting {@code mode}. */
public enum Architecture implements OptionName {
  SYNC,
  ASYNC,
  GOSSIP
}
