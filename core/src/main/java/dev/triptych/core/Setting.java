package dev.triptych.core;

/** A setting that library errors refer to. Front ends spell it through {@link SettingMessage}. */
public enum Setting implements OptionName {
  AGGREGATION,
  ALLOW_DISCONNECTED,
  BACKUP_WORKERS,
  CHECKPOINT_DIR,
  DEPLOYMENT,
  EPOCHS,
  GOSSIP_ALGORITHM,

  MIXING,
  MODEL_REPLICAS,
  OPTIMIZER,
  PARALLELISM,
  REPLICAS,
  RESUME,
  SCHEDULE,
  SERVERS,
  SHARDS,
  STEP_SIZE,
  SYNC_ALGORITHM,
  TOPOLOGY,
  VALIDATION,
  WORKERS;

  /** Returns the command-line flag, which is the default spelling. */
  @Override
  public String toString() {
    return "--" + optionName();
  }
}
