package dev.triptych.core.training;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.optimizer.Derivatives;
import dev.triptych.core.optimizer.Slice;
import java.nio.LongBuffer;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One copy of a model that trains on its own rows between two exchanges (local SGD; Stich, ICLR
 * 2019). To a trainer, the change of its weights in a round is a gradient.
 *
 * <p>Its cores share the weights. Each computes the gradient of a part of the mini-batch, and then
 * sums and applies all parts for a range of the features. The result therefore depends on the
 * number of parts, but not on how many threads run them. Not thread-safe.
 */
public final class ModelReplica {
  private static final Logger LOG = LoggerFactory.getLogger(ModelReplica.class);

  private final Objective objective;
  private final Model model;
  private final LocalSteps local;
  private final BatchStream ownBatches;
  private final Cores cores;
  private final boolean isSparse;
  private final double[] weights;
  // By part. Gradients are zero between steps.
  private final double[][] gradients;
  private final long[][] touched;

  /**
   * Creates a replica.
   *
   * @param batches of the size of a local step
   */
  public ModelReplica(Objective objective, LocalSteps local, BatchStream batches, Cores cores) {
    this.objective = objective;
    this.model = objective.model();
    this.local = local;
    this.ownBatches = batches;
    this.cores = cores;
    this.isSparse = local.isSparse();
    this.weights = new double[model.numParameters()];
    this.gradients = new double[local.cores()][weights.length];
    this.touched = new long[local.cores()][isSparse ? numWords(model) : 0];
  }

  /** Returns the ascending parameters that a round can change, or null for all of them. */
  public static int @Nullable [] parametersOf(
      long round, Objective objective, LocalSteps local, BatchStream batches) {
    if (!local.isSparse() || objective.hasPenalty()) {
      return null;
    }
    long[] features = new long[numWords(objective.model())];
    for (int k = 0; k < local.count(); k++) {
      batches.forEach(
          round * local.count() + k,
          (block, rows, from, to) -> mark(block, rows, from, to, features));
    }
    return SparseWeights.parameters(objective.model(), BitSet.valueOf(features).stream().toArray());
  }

  /**
   * Takes the local steps of a round.
   *
   * @param start the weights; not changed
   * @param sums the optimizer's squared gradients, updated in place
   * @param numRounds that these sums have seen
   * @param change receives the start minus the trained weights
   */
  public void train(long round, double[] start, double[] sums, long numRounds, double[] change) {
    train(ownBatches, round, start, sums, numRounds, change);
  }

  /** The same on any mini-batches of that size. */
  public void train(
      BatchStream batches,
      long round,
      double[] start,
      double[] sums,
      long numRounds,
      double[] change) {
    System.arraycopy(start, 0, weights, 0, weights.length);
    // Trainers average across rounds, so the optimizer's own average goes to scratch space.
    Slice slice = new Slice(weights, sums, change);
    double scale = 1.0 / (double) batches.batchSize();
    for (int k = 0; k < local.count(); k++) {
      batches.forEach(
          round * local.count() + k,
          (block, rows, from, to) ->
              cores.run(
                  gradients.length,
                  part ->
                      addGradient(
                          part,
                          block,
                          rows,
                          from + cut(to - from, part),
                          from + cut(to - from, part + 1),
                          scale)));
      if (objective.prior() != null) {
        // It can couple all weights, so it must not run beside their update.
        objective.addPriorGradient(weights, 0, weights.length, gradients[0]);
      }
      long update = numRounds * local.count() + k + 1;
      cores.run(gradients.length, part -> step(part, slice, update));
      Arrays.stream(touched).forEach(words -> Arrays.fill(words, 0));
    }
    subtractFrom(start, change);
    LOG.debug("finished round {}", round);
  }

  // With this loop in train, the JIT compiler would spend seconds on inlining all of a step there.
  private void subtractFrom(double[] start, double[] change) {
    for (int j = 0; j < weights.length; j++) {
      change[j] = start[j] - weights[j];
    }
  }

  private int cut(int length, int part) {
    return (int) ((long) length * part / gradients.length);
  }

  private void addGradient(
      int part, ExampleBlock block, int[] rows, int from, int to, double scale) {
    if (from == to) {
      return;
    }
    objective.addLossGradient(block, rows, from, to, weights, scale, gradients[part]);
    if (isSparse) {
      mark(block, rows, from, to, touched[part]);
    }
  }

  private static int numWords(Model model) {
    return model.numFeatures() / Long.SIZE + 1;
  }

  private static void mark(ExampleBlock block, int[] rows, int from, int to, long[] features) {
    for (int i = from; i < to; i++) {
      block.markColumns(rows[i], features);
    }
  }

  /** Returns which of the features first..end a part has touched, counted from the first. */
  private BitSet touched(int part, int first, int end) {
    if (!isSparse) {
      BitSet all = new BitSet();
      all.set(0, end - first);
      return all;
    }
    int word = first / Long.SIZE;
    return BitSet.valueOf(LongBuffer.wrap(touched[part], word, end / Long.SIZE + 1 - word))
        .get(first % Long.SIZE, end - word * Long.SIZE);
  }

  /** Updates one range of the features, and one of the parameters that no feature owns. */
  private void step(int part, Slice slice, long update) {
    int first = cut(model.numFeatures(), part);
    int end = cut(model.numFeatures(), part + 1);
    int shared = model.numFeatureParameters();
    int sharedFrom = shared + cut(weights.length - shared, part);
    int sharedTo = shared + cut(weights.length - shared, part + 1);
    BitSet changing = new BitSet(end - first);
    for (int other = 0; other < gradients.length; other++) {
      BitSet features = touched(other, first, end);
      changing.or(features);
      if (other > 0) {
        double[] gradient = gradients[other];
        forEachRun(features, first, (from, to) -> collect(gradient, from, to));
        collect(gradient, sharedFrom, sharedTo);
      }
    }
    if (objective.hasPenalty()) {
      changing.set(0, end - first);
    }
    forEachRun(changing, first, (from, to) -> apply(slice, from, to, update));
    apply(slice, sharedFrom, sharedTo, update);
  }

  private void forEachRun(BitSet features, int first, Range action) {
    int width = model.parametersPerFeature();
    for (int from = features.nextSetBit(0); from >= 0; ) {
      int to = features.nextClearBit(from);
      action.accept((first + from) * width, (first + to) * width);
      from = features.nextSetBit(to);
    }
  }

  private void collect(double[] gradient, int from, int to) {
    double[] sum = gradients[0];
    for (int j = from; j < to; j++) {
      sum[j] += gradient[j];
      gradient[j] = 0;
    }
  }

  private void apply(Slice slice, int from, int to, long update) {
    Steps steps = local.steps();
    objective.addPenaltyGradient(weights, from, to, gradients[0]);
    steps
        .optimizer()
        .apply(
            slice,
            new Derivatives(null, gradients[0], from, to, 0),
            local.gain() * steps.stepSize().initial(),
            update);
    Arrays.fill(gradients[0], from, to, 0);
  }

  private interface Range {
    void accept(int from, int to);
  }
}
