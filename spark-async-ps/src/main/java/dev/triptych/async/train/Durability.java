package dev.triptych.async.train;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.spark.checkpoint.Checkpoints;
import org.jspecify.annotations.Nullable;

/**
 * What a run survives.
 *
 * @param replicas of each shard, on different servers: 1 or 2
 * @param checkpoints where and how often the run is saved, or null
 * @param resumeFrom directory of a run that was saved and goes on here, or null
 * @param automaticBackups whether shards on executors get a second replica beyond {@code replicas}
 *     whenever there is a second executor, provided that the model fits
 */
public record Durability(
    int replicas,
    @Nullable Checkpoints checkpoints,
    @Nullable String resumeFrom,
    boolean automaticBackups) {
  public Durability {
    require(replicas == 1 || replicas == 2, "1 or 2 replicas, got %d", replicas);
  }

  /** Returns a durability with the default replicas: one, and automatic backups on executors. */
  public static Durability of(@Nullable Checkpoints checkpoints, @Nullable String resumeFrom) {
    return new Durability(1, checkpoints, resumeFrom, true);
  }

  /** Nothing but worker tasks and connections. */
  public static Durability none() {
    return new Durability(1, null, null, false);
  }

  /**
   * Returns the same for a run that continues from another directory, or with null from the start.
   */
  Durability resuming(@Nullable String directory) {
    return new Durability(replicas, checkpoints, directory, automaticBackups);
  }
}
