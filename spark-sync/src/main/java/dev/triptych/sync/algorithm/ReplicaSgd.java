package dev.triptych.sync.algorithm;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.training.Cores;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.LocalTrainer;
import dev.triptych.core.training.MergeRule;
import dev.triptych.core.training.ModelReplica;
import dev.triptych.spark.data.WorkerRows;
import java.io.Serializable;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Synchronous training of {@link ModelReplica}s: in each round all take local steps from the same
 * weights, which then move by the mean change with its momentum. The optimizers' squared gradients
 * are averaged less often, and only then is the state of a run the same everywhere, so that it can
 * be saved.
 */
final class ReplicaSgd extends AveragedSgd {
  private final Workers workers;
  private final MiniBatches batches;
  private final int numSums;
  private final int roundsPerState;
  private final Rounds rounds;
  private final MergeRule merge;
  private double[] velocity;
  private boolean ownsWeights;

  // Null while each replica has its own.
  private double @Nullable [] sums;

  /**
   * Creates the algorithm.
   *
   * @param keepsReplicas whether the workers stay in memory from one sum to the next
   */
  ReplicaSgd(Workers workers, MiniBatches batches, boolean keepsReplicas) {
    super(workers, batches);
    this.workers = workers;
    this.batches = batches;
    Model model = batches.objective().model();
    this.numSums = ModelFamily.of(model).hasLocalOptimizerState() ? model.numParameters() : 0;
    this.roundsPerState = keepsReplicas && numSums > 0 ? ReplicaPlan.EXCHANGES_PER_STATE : 1;
    this.rounds = new Rounds(batches, numSums, workers.cores());
    this.sums = new double[numSums];
    this.merge = Objects.requireNonNull(batches.run().steps().local()).merge();
    this.velocity = new double[merge.hasVelocity() ? model.numParameters() : 0];
  }

  @Override
  double[] step(double[] weights) {
    int length = weights.length;
    long round = steps();
    Rounds each = rounds;
    double[] start = sums;
    boolean sendsSums = (round + 1) % roundsPerState == 0;
    double[] sum =
        workers.sum(
            weights,
            batches.round(
                sendsSums ? length + numSums : length,
                round,
                1,
                (into, shared, worker, rows) ->
                    each.addChange(round, start, into, shared, worker, rows)));
    sums = sendsSums ? Arrays.copyOfRange(sum, length, sum.length) : null;
    merge.accelerate(sum, velocity);
    double stepSize = stepSize();
    // The first weights belong to the caller. After them, the result of a run is the average.
    double[] next = ownsWeights ? weights : weights.clone();
    ownsWeights = true;
    Kernels.axpy(-stepSize, sum, 0, next, 0, length);
    return next;
  }

  @Override
  boolean isResumable() {
    return sums != null;
  }

  @Override
  List<double[]> state(double[] weights) {
    return List.of(weights, Objects.requireNonNull(sums), velocity, average);
  }

  @Override
  void restore(List<double[]> state) {
    sums = state.get(1);
    velocity = state.get(2).clone();
    average = state.get(SlicedOptimizer.NUM_VECTORS);
  }

  /** The replicas of one process. A copy that is sent to a task starts without them. */
  private static final class Rounds implements Serializable {
    private static final long serialVersionUID = 1L;

    private final MiniBatches batches;
    private final int numSums;
    private final transient @Nullable Cores cores;
    private transient @Nullable Map<Integer, Kept> replicas;

    @SuppressWarnings("ArrayRecordComponent")
    private record Kept(LocalTrainer replica, BatchStream rows, double[] sums) {}

    Rounds(MiniBatches batches, int numSums, Cores cores) {
      this.numSums = numSums;
      this.batches = batches;
      this.cores = cores;
    }

    private synchronized Kept of(int worker, WorkerRows rows) {
      LocalSteps local = Objects.requireNonNull(batches.run().steps().local());
      replicas = replicas == null ? new HashMap<>() : replicas;
      return replicas.computeIfAbsent(
          worker,
          key -> {
            Objective objective = batches.objective();
            BatchStream own =
                new BatchStream(rows, local.steps().batchSize(), batches.run().seed(), worker);
            Cores used = Objects.requireNonNullElse(cores, Cores.ONE);
            return new Kept(
                ModelFamily.of(objective.model()).replica(objective, local, own, used),
                own,
                new double[numSums]);
          });
    }

    void addChange(
        long round,
        double @Nullable [] sums,
        double[] into,
        double[] weights,
        int worker,
        WorkerRows rows) {
      int length = weights.length;
      Kept kept = of(worker, rows);
      if (sums != null) {
        System.arraycopy(sums, 0, kept.sums, 0, numSums);
      }
      double[] change = new double[length];
      kept.replica.train(kept.rows, round, weights, kept.sums, round, change);
      double share = batches.shares()[worker];
      Kernels.axpy(share, change, 0, into, 0, length);
      if (into.length > length) {
        Kernels.axpy(share, kept.sums, 0, into, length, length);
      }
    }
  }
}
