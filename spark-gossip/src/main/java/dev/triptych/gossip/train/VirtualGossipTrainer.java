package dev.triptych.gossip.train;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Calibration;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.VirtualCluster;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Trainer;
import dev.triptych.spark.data.TrainingData;

/**
 * {@link GossipTrainer} on a cluster that is not there: the same nodes in virtual time, in this
 * process.
 *
 * @param costs of the cluster
 */
public record VirtualGossipTrainer(Costs costs) implements Trainer<GossipSettings> {
  @Override
  public TrainingRun train(
      Objective objective, TrainingData data, GossipSettings settings, ProgressListener progress) {
    GossipTrainer.check(data, settings);
    require(
        settings.checkpoints() == null && settings.resumeFrom() == null,
        "%s, %s: a simulation is not saved",
        Setting.CHECKPOINT_DIR,
        Setting.RESUME);
    VirtualCluster cluster = VirtualCluster.of(costs, Calibration.GOSSIP, settings.run(), 1);
    VirtualNodes nodes = new VirtualNodes(data.collectByWorker(), cluster, settings);
    return new GossipRun(objective, data, settings, progress, nodes)
        .run()
        .withCounters(cluster.counters());
  }
}
