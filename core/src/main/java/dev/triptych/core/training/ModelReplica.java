package dev.triptych.core.training;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One copy of a model that trains on its own rows between two exchanges (local SGD; Stich, ICLR
 * 2019). To a trainer, the change of its weights in a round is a gradient.
 *
 * <p>Each core takes a part of every mini-batch. The result depends on the number of parts, but not
 * on how many threads run them. Not thread-safe.
 */
public final class ModelReplica implements LocalTrainer {
  private static final Logger LOG = LoggerFactory.getLogger(ModelReplica.class);

  private final Objective objective;
  private final LocalSteps local;
  private final Cores cores;
  private final Step step;

  /** Trains on one mini-batch. */
  public interface Step {
    /**
     * Changes the weights and the optimizer's sums.
     *
     * @param update the number of this step, from 1
     */
    void take(List<BatchPart> parts, double[] weights, double[] sums, double stepSize, long update);
  }

  /** Creates a replica, which uses the model's own gradient if {@code shared} is null. */
  public static ModelReplica ofGradients(
      Objective objective, LocalSteps local, Cores cores, @Nullable SharedGradient shared) {
    return new ModelReplica(
        objective, local, cores, new GradientStep(objective, local, cores, shared));
  }

  public ModelReplica(Objective objective, LocalSteps local, Cores cores, Step step) {
    this.objective = objective;
    this.local = local;
    this.cores = cores;
    this.step = step;
  }

  /**
   * Returns the gradients of all weights that a replica keeps. With one weight per feature,
   * renumbering the features would take longer than the gradient.
   */
  public static int numFullGradients(int cores, boolean isSparse, int weightsPerFeature) {
    return isSparse && weightsPerFeature > 1 ? 1 : cores;
  }

  @Override
  public int @Nullable [] parametersOf(BatchStream batches, long round) {
    return parametersOf(objective, local, cores, batches, round);
  }

  static int @Nullable [] parametersOf(
      Objective objective, LocalSteps local, Cores cores, BatchStream batches, long round) {
    if (local.changesAll(objective) || !local.sendsKeys()) {
      return null;
    }
    Model model = objective.model();
    long[][] stored = new long[local.cores()][FeatureBits.numWords(model.numFeatures())];
    for (int k = 0; k < local.count(); k++) {
      List<BatchPart> split = split(local, cores, batches, round * local.count() + k);
      cores.run(
          local.cores(),
          part ->
              split
                  .get(part)
                  .forEach(
                      (block, rows, from, to) ->
                          FeatureBits.mark(block, rows, from, to, stored[part])));
    }
    BitSet features = new BitSet();
    Arrays.stream(stored).map(BitSet::valueOf).forEach(features::or);
    return SparseWeights.parameters(model, features.stream().toArray());
  }

  @Override
  public void train(
      BatchStream batches,
      long round,
      double[] start,
      double[] sums,
      long numRounds,
      double[] change) {
    forAllWeights(start, (from, to) -> System.arraycopy(start, from, change, from, to - from));
    trainInPlace(batches, round, change, sums, numRounds);
    forAllWeights(start, (from, to) -> subtractFrom(start, change, from, to));
  }

  @Override
  public void advance(
      BatchStream batches, long round, double[] weights, double[] sums, long numRounds) {
    trainInPlace(batches, round, weights, sums, numRounds);
  }

  @Override
  public void trainInPlace(
      BatchStream batches, long round, double[] weights, double[] sums, long numRounds) {
    if (local.merge().commonSquares() > 0) {
      forAllWeights(sums, (from, to) -> addCommonSquares(sums, from, to));
    }
    forEachStep(
        local,
        cores,
        batches,
        round,
        numRounds,
        (parts, stepSize, update) -> step.take(parts, weights, sums, stepSize, update));
  }

  /** A {@link Step} on weights of its own. */
  interface BoundStep {
    void take(List<BatchPart> parts, double stepSize, long update);
  }

  static void forEachStep(
      LocalSteps local,
      Cores cores,
      BatchStream batches,
      long round,
      long numRounds,
      BoundStep step) {
    for (int k = 0; k < local.count(); k++) {
      long position = round * local.count() + k;
      step.take(
          split(local, cores, batches, position),
          local.stepSize((double) position * batches.shareOfEpoch()),
          numRounds * local.count() + k + 1);
    }
    LOG.debug("finished round {}", round);
  }

  private void forAllWeights(double[] vector, Cores.Range action) {
    cores.runRanges(local.cores(), vector.length, action);
  }

  private void addCommonSquares(double[] sums, int from, int to) {
    double common = local.merge().commonSquares();
    for (int j = from; j < to; j++) {
      sums[j] += common;
    }
  }

  private static void subtractFrom(double[] start, double[] weights, int from, int to) {
    for (int j = from; j < to; j++) {
      weights[j] = start[j] - weights[j];
    }
  }

  private static List<BatchPart> split(
      LocalSteps local, Cores cores, BatchStream batches, long step) {
    if (local.cores() > 1) {
      cores.runAll(batches.shuffleAhead(step, local.cores()));
    }
    return BatchPart.split(batches, step, local.cores());
  }

  /**
   * A mini-batch gradient with passes over all weights, which the cores of a {@link ModelReplica}
   * share. Calls for different parts or features may be concurrent.
   */
  public interface SharedGradient {
    /** Begins a mini-batch. The caller must run the returned stages in order. */
    List<List<Runnable>> begin(double[] weights);

    /** Adds the gradient of some rows, but only for the features that they store. */
    void addObserved(
        int part,
        ExampleBlock block,
        int[] rows,
        int from,
        int to,
        double[] weights,
        double scale,
        double[] gradient);

    /** Returns the rest of the gradient, once all parts have been added. */
    AllPairs allPairs(double scale);

    /**
     * The term of all pairs of a row and a feature. A feature's depends only on its own weights.
     */
    interface AllPairs {
      /** Adds it for the parameters from..to, which are those of whole features. */
      void add(double[] weights, int from, int to, double[] gradient);
    }
  }
}
