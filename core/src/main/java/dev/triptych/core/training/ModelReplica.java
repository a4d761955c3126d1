package dev.triptych.core.training;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.optimizer.Optimizer.Derivatives;
import dev.triptych.core.optimizer.Optimizer.Slice;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One copy of a model that trains on its own rows between two exchanges (local SGD; Stich, ICLR
 * 2019). To a trainer, the change of its weights in a round is a gradient.
 *
 * <p>Its cores share the weights. Each computes the gradient of a part of the mini-batch, and then
 * sums and applies all parts for some ranges of the features. The result therefore depends on the
 * number of parts, but not on how many threads run them. Not thread-safe.
 */
public final class ModelReplica implements LocalTrainer {
  private static final Logger LOG = LoggerFactory.getLogger(ModelReplica.class);

  /** Frequent features lie close together, so each core gets ranges from all over the model. */
  private static final int RANGES_PER_CORE = 32;

  private final Objective objective;
  private final Model model;
  private final LocalSteps local;
  private final Cores cores;
  private final @Nullable SharedGradient shared;
  private final PartGradient[] parts;
  // The sum of the parts, which is zero between steps.
  private final double[] gradient;
  private final long[] touched;

  /** Creates a replica, which uses the model's own gradient if {@code shared} is null. */
  public ModelReplica(
      Objective objective, LocalSteps local, Cores cores, @Nullable SharedGradient shared) {
    this.objective = objective;
    this.model = objective.model();
    this.local = local;
    this.cores = cores;
    this.shared = shared;
    this.gradient = new double[model.numParameters()];
    this.touched = new long[FeatureBits.numWords(model.numFeatures())];
    this.parts =
        IntStream.range(0, local.cores()).mapToObj(this::newPart).toArray(PartGradient[]::new);
  }

  /**
   * Returns the gradients of all weights that a replica keeps. With one weight per feature,
   * renumbering the features would take longer than the gradient.
   */
  public static int numFullGradients(int cores, boolean isSparse, int weightsPerFeature) {
    return isSparse && weightsPerFeature > 1 ? 1 : cores;
  }

  private PartGradient newPart(int part) {
    if (numFullGradients(local.cores(), local.isSparse(), model.parametersPerFeature())
        < local.cores()) {
      return new CompactGradient(objective);
    }
    double[] own = part == 0 ? gradient : new double[gradient.length];
    SharedGradient split = shared;
    return split == null
        ? new FullGradient(model, objective::addLossGradient, own, local.isSparse())
        : new FullGradient(
            model,
            (block, rows, from, to, weights, scale, into) ->
                split.addObserved(part, block, rows, from, to, weights, scale, into),
            own,
            true);
  }

  @Override
  public int @Nullable [] parametersOf(BatchStream batches, long round) {
    if (changesAll()) {
      return null;
    }
    long[][] stored = new long[parts.length][touched.length];
    for (int k = 0; k < local.count(); k++) {
      List<BatchPart> split = split(batches, round * local.count() + k);
      cores.run(
          parts.length,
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
    forAllWeights((from, to) -> System.arraycopy(start, from, change, from, to - from));
    trainInPlace(batches, round, change, sums, numRounds);
    forAllWeights((from, to) -> subtractFrom(start, change, from, to));
  }

  @Override
  public void trainInPlace(
      BatchStream batches, long round, double[] weights, double[] sums, long numRounds) {
    // Trainers average across rounds, so the optimizer's own average goes to the gradient that it
    // has just used.
    Slice slice = new Slice(weights, sums, gradient);
    if (local.merge().commonSquares() > 0) {
      forAllWeights((from, to) -> addCommonSquares(sums, from, to));
    }
    for (int k = 0; k < local.count(); k++) {
      step(batches, round * local.count() + k, slice, numRounds * local.count() + k + 1);
    }
    LOG.debug("finished round {}", round);
  }

  private void forAllWeights(FeatureBits.Run action) {
    cores.run(
        parts.length,
        part -> action.accept(cut(gradient.length, part), cut(gradient.length, part + 1)));
  }

  private int cut(int length, int part) {
    return (int) ((long) length * part / parts.length);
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

  private void step(BatchStream batches, long step, Slice slice, long update) {
    double[] weights = slice.weights();
    double scale = 1.0 / (double) batches.batchSize();
    List<BatchPart> rows = split(batches, step);
    if (shared != null) {
      shared.begin(weights).forEach(this::runAll);
    }
    cores.run(parts.length, part -> parts[part].compute(rows.get(part), weights, scale));
    if (objective.prior() != null) {
      // It can couple all weights, so it must not run beside their update.
      forAllWeights((from, to) -> objective.addPriorGradient(weights, from, to, gradient));
    }
    cores.run(parts.length, part -> update(part, scale, slice, update));
  }

  private List<BatchPart> split(BatchStream batches, long step) {
    if (parts.length > 1) {
      runAll(batches.shuffleAhead(step, parts.length));
    }
    return BatchPart.split(batches, step, parts.length);
  }

  private void runAll(List<Runnable> jobs) {
    if (!jobs.isEmpty()) {
      cores.run(jobs.size(), k -> jobs.get(k).run());
    }
  }

  /** Updates a core's ranges of the features, and one of the parameters that no feature owns. */
  private void update(int core, double scale, Slice slice, long update) {
    int width = model.parametersPerFeature();
    SharedGradient.AllPairs allPairs = shared == null ? null : shared.allPairs(scale);
    int numTurns = tracksFeatures() ? RANGES_PER_CORE : 1;
    for (int turn = 0; turn < numTurns; turn++) {
      int range = turn * parts.length + (core + turn) % parts.length;
      int first = startOf(range, numTurns * parts.length);
      int end = startOf(range + 1, numTurns * parts.length);
      for (PartGradient part : parts) {
        part.moveFeatures(first, end, gradient, touched);
      }
      if (allPairs != null) {
        allPairs.add(slice.weights(), first * width, end * width, gradient);
      }
      if (changesAll()) {
        apply(slice, first * width, end * width, update);
      } else {
        FeatureBits.drain(
            touched, first, end, (from, to) -> apply(slice, from * width, to * width, update));
      }
    }
    int shared = model.numFeatureParameters();
    int from = shared + cut(gradient.length - shared, core);
    int to = shared + cut(gradient.length - shared, core + 1);
    for (PartGradient part : parts) {
      part.moveShared(from, to, gradient);
    }
    apply(slice, from, to, update);
  }

  private boolean tracksFeatures() {
    return local.isSparse() || shared != null;
  }

  private boolean changesAll() {
    return !local.isSparse() || objective.hasPenalty();
  }

  private int startOf(int range, int numRanges) {
    if (range == 0 || range == numRanges) {
      return range == 0 ? 0 : model.numFeatures();
    }
    double share = (double) range / numRanges;
    int feature = changesAll() ? (int) (share * model.numFeatures()) : parts[0].quantile(share);
    return tracksFeatures() ? feature & -Long.SIZE : feature;
  }

  private void apply(Slice slice, int from, int to, long update) {
    Steps steps = local.steps();
    objective.addPenaltyGradient(slice.weights(), from, to, gradient);
    steps
        .optimizer()
        .apply(
            slice,
            new Derivatives(null, gradient, from, to, 0),
            local.gain() * steps.stepSize().initial(),
            update);
    Arrays.fill(gradient, from, to, 0);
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

  /**
   * The loss gradient of a {@link BatchPart}. One core computes it, and then all cores move
   * disjoint ranges of it into the sum of the parts.
   */
  interface PartGradient {
    void compute(BatchPart rows, double[] weights, double scale);

    /**
     * Moves the gradient of a range of features into the sum.
     *
     * @param first a multiple of 64, so that no two ranges share a word of {@code touched}
     * @param touched receives a bit for each feature that the rows store, if they are sparse
     */
    void moveFeatures(int first, int end, double[] sum, long[] touched);

    /** The same for a range of the parameters that no feature owns. */
    void moveShared(int from, int to, double[] sum);

    /**
     * Returns the feature below which this share of the work of moving lies, for a share under 1.
     */
    int quantile(double share);
  }
}
