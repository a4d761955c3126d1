package dev.triptych.sync;

import dev.triptych.core.minimizer.Preconditioned;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Calibration;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.VirtualCluster;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Trainer;
import dev.triptych.spark.data.TrainingData;

/**
 * {@link SyncTrainer} on a cluster that is not there: the same algorithm on the same examples, in
 * this process, with the times that the cluster would need. Every task has one worker.
 *
 * @param costs of the cluster
 */
public record VirtualSyncTrainer(Costs costs) implements Trainer<SyncSettings> {
  @Override
  public TrainingRun train(
      Objective objective, TrainingData data, SyncSettings settings, ProgressListener progress) {
    RunSettings run = settings.run();
    TrainingPlan plan = TrainingPlan.of(objective, data, settings);
    VirtualCluster cluster =
        VirtualCluster.of(costs, Calibration.sync(settings.aggregation().optionName()), run, 1);
    // A look at all features.
    long preparation =
        plan.coordinates() instanceof Preconditioned ? cluster.job(0, 2 * data.numFeatures()) : 0;
    StepTimeline timeline = new StepTimeline(preparation);
    return SyncTrainer.train(
            plan,
            data,
            new VirtualWorkers(plan, data, cluster, timeline),
            timeline,
            progress,
            null,
            null)
        .withCounters(cluster.counters());
  }
}
