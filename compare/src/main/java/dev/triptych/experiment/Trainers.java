package dev.triptych.experiment;

import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.AsyncTrainer;
import dev.triptych.async.train.VirtualAsyncTrainer;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.virtual.Costs;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.gossip.train.GossipTrainer;
import dev.triptych.gossip.train.VirtualGossipTrainer;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.spark.Trainer;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncTrainer;
import dev.triptych.sync.VirtualModelParallelTrainer;
import dev.triptych.sync.VirtualSyncTrainer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Who trains in each mode. */
record Trainers(
    Trainer<SyncSettings> sync, Trainer<AsyncSettings> async, Trainer<GossipSettings> gossip) {
  static Trainers of(Experiment experiment) {
    Costs costs = experiment.simulated();
    if (costs == null) {
      return new Trainers(new SyncTrainer(), new AsyncTrainer(), new GossipTrainer());
    }
    return new Trainers(
        new VirtualSyncTrainer(costs),
        new VirtualAsyncTrainer(costs),
        new VirtualGossipTrainer(costs));
  }

  /** Returns the model-parallel trainer; the sink receives weights that are not collected. */
  static Trainer<SyncSettings> modelParallel(
      Experiment experiment, TrainingSession session, @Nullable Consumer<SparseWeights> sink) {
    Costs costs = experiment.simulated();
    return costs == null
        ? session.modelParallelTrainer(sink)
        : new VirtualModelParallelTrainer(costs);
  }
}
