package dev.triptych.ml.training;

import dev.triptych.async.train.AsyncSettings;
import dev.triptych.core.training.RunSettings;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.Trainer;
import dev.triptych.sync.SyncSettings;
import java.util.function.Function;

/**
 * A mode with its trainer and its own settings. The settings are a function of the {@link
 * RunSettings}, whose steps a {@link TrainingSession} chooses.
 */
public sealed interface TrainingMethod {
  /** Synchronous training. */
  record Sync(Trainer<SyncSettings> trainer, Function<RunSettings, SyncSettings> settings)
      implements TrainingMethod {}

  /** Training with a parameter server or shared memory. */
  record Async(Trainer<AsyncSettings> trainer, Function<RunSettings, AsyncSettings> settings)
      implements TrainingMethod {}

  /** Decentralized training. */
  record Gossip(Trainer<GossipSettings> trainer, Function<RunSettings, GossipSettings> settings)
      implements TrainingMethod {}
}
