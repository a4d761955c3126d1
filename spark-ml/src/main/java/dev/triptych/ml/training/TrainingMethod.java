package dev.triptych.ml.training;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Transport;
import dev.triptych.core.training.RunSettings;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.Trainer;
import dev.triptych.sync.SyncSettings;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A mode with its algorithm, its trainer and its own settings. The settings are a function of the
 * {@link RunSettings}, whose steps a {@link TrainingSession} chooses.
 */
public sealed interface TrainingMethod {

  /** Returns true for L-BFGS and OWL-QN. */
  default boolean isLbfgs() {
    return false;
  }

  /** Returns the directory of the checkpoints from which the run resumes, or null. */
  default @Nullable String resumeDirectory() {
    return null;
  }

  /**
   * Synchronous training.
   *
   * @param localPasses passes of local SGD that warm-start L-BFGS; 0 for none
   */
  record Sync(
      Trainer<SyncSettings> trainer,
      SyncSettings.Algorithm algorithm,
      int localPasses,
      Function<RunSettings, SyncSettings> settings)
      implements TrainingMethod {

    @Override
    public boolean isLbfgs() {
      return algorithm == SyncSettings.Algorithm.LBFGS;
    }
  }

  /** Training with a parameter server or shared memory. */
  record Async(
      Trainer<AsyncSettings> trainer,
      Consistency consistency,
      Transport transport,
      @Nullable String resumeFrom,
      Function<RunSettings, AsyncSettings> settings)
      implements TrainingMethod {

    @Override
    public @Nullable String resumeDirectory() {
      return transport == Transport.SOCKET ? resumeFrom : null;
    }
  }

  /** Decentralized training. */
  record Gossip(
      Trainer<GossipSettings> trainer,
      GossipAlgorithm algorithm,
      @Nullable String resumeFrom,
      Function<RunSettings, GossipSettings> settings)
      implements TrainingMethod {

    @Override
    public @Nullable String resumeDirectory() {
      return resumeFrom == null ? null : GossipSettings.checkpointFolder(resumeFrom, algorithm);
    }
  }
}
