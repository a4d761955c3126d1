package dev.triptych.async.train;

import dev.triptych.async.worker.MiniBatch;
import dev.triptych.core.data.BatchStream;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.stealing.LeasedSteps;
import dev.triptych.core.training.LocalTrainer;
import dev.triptych.core.training.LocalWork;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.worker.LentCores;
import dev.triptych.spark.worker.Worker;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The rounds of a {@link LocalTrainer} as the mini-batches of an asynchronous worker: it pulls the
 * weights that a round touches, takes local steps, and pushes their change (Downpour SGD; Dean et
 * al. 2012). Not thread-safe.
 */
final class ReplicaRounds implements WorkerRounds {
  private final LocalWork local;

  private final LocalTrainer replica;

  private final double[] weights;
  private final double[] sums;
  private final double[] velocity;
  private final boolean isWarm;
  // Of the latest round that was made. A worker makes each round before it computes the one before.
  private int @Nullable [] nextKeys;
  private long numRounds;
  // Receives the pulls of all dense rounds.
  private double[] allPulled = {};

  ReplicaRounds(Objective objective, RunSettings run, Worker worker, double @Nullable [][] saved) {
    this.local = run.steps().local();

    int batchSize = run.steps().inner().batchSize();
    BatchStream own = worker.rows().batches(batchSize, run.seed(), worker.index());

    this.replica = local.open(objective, own, new LentCores(run.maxWait()));

    this.weights = new double[objective.model().numParameters()];

    boolean hasSums = ModelFamily.of(objective.model()).hasLocalOptimizerState();
    this.isWarm = saved != null || !hasSums;
    this.sums = saved != null ? saved[0] : new double[hasSums ? weights.length : 0];
    this.velocity =
        saved != null ? saved[1] : new double[local.merge().hasVelocity() ? weights.length : 0];
  }

  @Override
  public LeasedSteps.Maker<MiniBatch> on(Worker owner) {
    return this::make;
  }

  private MiniBatch make(BatchStream batches, long position, long round) {
    int[] keys = replica.parametersOf(batches, position);
    nextKeys = keys;
    if (keys == null && allPulled.length == 0) {
      allPulled = new double[weights.length];
    }
    double[] pulled = keys == null ? allPulled : new double[keys.length];
    return new MiniBatch(
        round,
        Math.toIntExact(local.count() * batches.batchSize()),
        keys,
        pulled,
        () -> train(batches, position, round, keys, pulled));
  }

  private double[] train(
      BatchStream batches, long position, long round, int @Nullable [] keys, double[] pulled) {
    long numSeen = isWarm ? round : numRounds++;
    if (keys == null) {
      replica.train(batches, position, pulled, sums, numSeen, weights);
      local.merge().accelerate(weights, velocity);
      return weights;
    }
    for (int k = 0; k < keys.length; k++) {
      weights[keys[k]] = pulled[k];
    }
    replica.trainInPlace(batches, position, weights, sums, numSeen);
    double[] change = pulled; // No later round uses this array.
    Arrays.setAll(change, k -> pulled[k] - weights[keys[k]]);
    local.merge().accelerate(keys, change, velocity);
    local.merge().flush(keys, change, velocity, Objects.requireNonNull(nextKeys));
    return change;
  }

  @Override
  public void save(Consumer<double[][]> store) {
    store.accept(new double[][] {sums, velocity});
  }
}
