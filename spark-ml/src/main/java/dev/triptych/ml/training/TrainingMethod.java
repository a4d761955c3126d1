package dev.triptych.ml.training;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Transport;
import dev.triptych.core.OptionName;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.Messages;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Trainer;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.data.Tuning;
import dev.triptych.spark.worker.TaskSlots;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.ModelParallelTrainer;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.VirtualModelParallelTrainer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;

/**
 * A mode with its algorithm, its trainer and its own settings. The settings are a function of the
 * {@link RunSettings}, whose steps a {@link TrainingSession} chooses.
 */
public sealed interface TrainingMethod {
  /** Returns the run with tuned steps, or null if the method cannot use averaged AdaGrad. */
  @Nullable RunSettings tuned(Supplier<Tuning> tuning, RunSettings run);

  /** Trains with these steps. */
  TrainingRun train(
      Objective objective, TrainingData data, RunSettings run, ProgressListener progress);

  /** Returns true if the algorithm is defined with plain gradient steps of constant size. */
  default boolean takesPlainSteps() {
    return false;
  }

  /** Returns true if the method can train with a different penalty for each feature. */
  default boolean supportsScaling() {
    return true;
  }

  /** Returns true for L-BFGS and OWL-QN. */
  default boolean isLbfgs() {
    return false;
  }

  /** Returns true if workers hold columns instead of rows. */
  default boolean isModelParallel() {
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

    /**
     * Returns all-reduce where one Spark job can safely do all passes of L-BFGS. Its tasks wait for
     * each other, and in a cluster another job may hold a slot for a long time.
     */
    public static Aggregation fastestAggregation(Model model, TrainingData data) {
      SparkContext spark = data.blocks().context();
      Resources resources = TaskSlots.resources(spark, TaskSlots.now(spark));
      return OptionName.parse(
          Aggregation.class,
          Messages.lbfgsAggregation(model.numParameters(), data.numWorkers(), resources).value());
    }

    @Override
    public @Nullable RunSettings tuned(Supplier<Tuning> tuning, RunSettings run) {
      return isLbfgs() && localPasses > 0 ? tuning.get().synchronous(run) : null;
    }

    @Override
    public boolean takesPlainSteps() {
      return !algorithm.drawsMiniBatches() || algorithm == SyncSettings.Algorithm.SVRG;
    }

    @Override
    public boolean isLbfgs() {
      return algorithm == SyncSettings.Algorithm.LBFGS;
    }

    @Override
    public boolean isModelParallel() {
      return trainer instanceof ModelParallelTrainer
          || trainer instanceof VirtualModelParallelTrainer;
    }

    @Override
    public TrainingRun train(
        Objective objective, TrainingData data, RunSettings run, ProgressListener progress) {
      int passes = run.optimizer().averages() ? localPasses : 0;
      return trainer.train(objective, data, settings.apply(run).withLocalPasses(passes), progress);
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
    public @Nullable RunSettings tuned(Supplier<Tuning> tuning, RunSettings run) {
      return transport == Transport.SOCKET
          ? tuning.get().asynchronous(run, numInFlight(run))
          : null;
    }

    /** Returns how many gradients are computed at the same weights and applied one by one. */
    int numInFlight(RunSettings run) {
      return consistency.averagesClocks() ? 1 : run.numWorkers();
    }

    @Override
    public boolean supportsScaling() {
      return transport == Transport.SOCKET;
    }

    @Override
    public @Nullable String resumeDirectory() {
      return transport == Transport.SOCKET ? resumeFrom : null;
    }

    @Override
    public TrainingRun train(
        Objective objective, TrainingData data, RunSettings run, ProgressListener progress) {
      return trainer.train(objective, data, settings.apply(run), progress);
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
    public @Nullable RunSettings tuned(Supplier<Tuning> tuning, RunSettings run) {
      return algorithm instanceof RoundAlgorithm && algorithm.usesOptimizer()
          ? tuning.get().gossip(run, algorithm.tracksGradients())
          : null;
    }

    @Override
    public boolean takesPlainSteps() {
      return !algorithm.usesOptimizer();
    }

    @Override
    public @Nullable String resumeDirectory() {
      return resumeFrom == null ? null : GossipSettings.checkpointFolder(resumeFrom, algorithm);
    }

    @Override
    public TrainingRun train(
        Objective objective, TrainingData data, RunSettings run, ProgressListener progress) {
      return trainer.train(objective, data, settings.apply(run), progress);
    }
  }
}
