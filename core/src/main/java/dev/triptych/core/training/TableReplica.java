package dev.triptych.core.training;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ModelReplica} that trains a {@link WeightTable}, for steps that change only the features
 * of their rows. Its scratch space and its time follow those features, not the model. Not
 * thread-safe.
 */
public final class TableReplica implements LocalTrainer {
  private final Objective objective;
  private final Model model;
  private final LocalSteps local;
  private final Cores cores;
  private final TableStep step;

  // For callers that keep the weights in arrays.
  private @Nullable WeightTable own;

  public TableReplica(Objective objective, LocalSteps local, Cores cores, TableStep step) {
    this.objective = objective;
    this.model = objective.model();
    this.local = local;
    this.cores = cores;
    this.step = step;
  }

  @Override
  public int @Nullable [] parametersOf(BatchStream batches, long round) {
    return ModelReplica.parametersOf(objective, local, cores, batches, round);
  }

  @Override
  public void train(
      BatchStream batches,
      long round,
      double[] start,
      double[] sums,
      long numRounds,
      double[] change) {
    WeightTable table = own == null ? new WeightTable(model) : own;
    own = table;
    table.sums().write(sums);
    train(batches, round, table, numRounds, null, start, change);
    table.sums().read(0, sums.length, sums, 0);
  }

  /**
   * Takes the steps of a round from given weights, of which the table keeps the nearest ones.
   *
   * @param keys the round's {@link #parametersOf parameters}, or null for all
   * @param start by key
   * @param change receives the start minus the trained weights; may be the same array
   */
  public void train(
      BatchStream batches,
      long round,
      WeightTable table,
      long numRounds,
      int @Nullable [] keys,
      double[] start,
      double[] change) {
    WeightVector weights = table.weights();
    inRuns(
        keys,
        (from, to, at, scratch) -> {
          weights.write(from, to, start, at);
          weights.read(from, to, change, at);
        });
    boolean unused = train(batches, round, table, numRounds);
    inRuns(
        keys,
        (from, to, at, trained) -> {
          weights.read(from, to, trained, 0);
          for (int k = 0; k < to - from; k++) {
            change[at + k] -= trained[k];
          }
        });
  }

  /** Work on the parameters from..to, of which the first is key number {@code at}. */
  private interface Run {
    void accept(int from, int to, int at, double[] scratch);
  }

  private void inRuns(int @Nullable [] keys, Run action) {
    cores.runRanges(
        local.cores(),
        keys == null ? model.numParameters() : keys.length,
        (begin, end) -> {
          double[] scratch = new double[WeightVector.CHUNK];
          for (int at = begin, count; at < end; at += count) {
            int from = keys == null ? at : keys[at];
            int most = Math.min(scratch.length, end - at);
            count = keys == null ? most : 1;
            while (keys != null && count < most && keys[at + count] == from + count) {
              count++;
            }
            action.accept(from, from + count, at, scratch);
          }
        });
  }

  /**
   * Takes the steps of a round in place.
   *
   * @param numRounds that the table's sums have seen
   * @return false if a step has left a weight that is not finite
   */
  public boolean train(BatchStream batches, long round, WeightTable table, long numRounds) {
    double common = local.merge().commonSquares();
    if (common > 0) {
      WeightVector sums = table.sums();
      sums.inChunks(
          cores,
          local.cores(),
          (from, to, values, unused) -> {
            sums.read(from, to, values, 0);
            Arrays.setAll(values, k -> values[k] + common);
            sums.write(from, to, values, 0);
          });
    }
    ModelReplica.forEachStep(
        local,
        cores,
        batches,
        round,
        numRounds,
        (rows, stepSize, update) -> step.take(rows, table, stepSize, update));
    return step.endRound(table);
  }

  /** The same with a change that the replica's {@link MergeRule} has accelerated. */
  public void advance(
      BatchStream batches, long round, WeightTable table, long numRounds, double[] velocity) {
    if (!local.merge().hasVelocity()) {
      boolean unused = train(batches, round, table, numRounds);
      return;
    }
    WeightVector weights = table.weights();
    WeightVector before = new RoundedWeights(model);
    before.copy(weights, cores, local.cores());
    boolean unused = train(batches, round, table, numRounds);
    weights.inChunks(
        cores,
        local.cores(),
        (from, to, start, trained) -> {
          before.read(from, to, start, 0);
          weights.read(from, to, trained, 0);
          for (int k = 0; k < to - from; k++) {
            start[k] -= local.merge().accelerated(start[k] - trained[k], velocity, from + k);
          }
          weights.write(from, to, start, 0);
        });
  }
}
