package dev.triptych.async.train;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.model.Objective;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Costs;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Trainer;
import dev.triptych.spark.data.TrainingData;

/**
 * {@link AsyncTrainer} on a cluster that is not there: the same servers and workers in virtual
 * time, in this process. Every worker has memory for the whole model.
 *
 * @param costs of the cluster
 */
public record VirtualAsyncTrainer(Costs costs) implements Trainer<AsyncSettings> {
  @Override
  public TrainingRun train(
      Objective objective, TrainingData data, AsyncSettings settings, ProgressListener progress) {
    AsyncTrainer.check(objective, data, settings);
    require(
        settings.transport() == Transport.SOCKET,
        "--transport %s: shared memory cannot be simulated; expected socket",
        settings.transport().optionName());

    PushFormat format = PushFormat.choose(objective, data, settings);
    try (VirtualParameters parameters =
        new VirtualParameters(objective, data, settings, format, costs)) {
      return new AsyncRun(data, settings, progress, format, parameters)
          .train()
          .run()
          .withCounters(parameters.traffic());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while training", e);
    }
  }
}
