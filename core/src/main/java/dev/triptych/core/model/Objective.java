package dev.triptych.core.model;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.data.SparseBatcher.SparseBatch;
import java.io.Serializable;
import java.util.Arrays;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * F(w) = (1/n) Σ_i c_i ℓ_i(w) + r(w), with example weights c_i of mean 1 and the {@link
 * Regularizer} r over the penalized parameters. The only place where the mean and the regularizer
 * meet. Gradients are ∂F/∂w and optimizers subtract. Immutable and thread-safe.
 */
public final class Objective implements Serializable {
  private final Model model;
  private final Regularizer regularizer;
  // s_j by feature where the weights are those of features x_j s_j; else null.
  private final double @Nullable [] scale;
  // A further factor for the p-th weight of every feature, or null.
  private final double @Nullable [] slotScale;
  // The driver's: it hands every start on as the mode needs it, so tasks do not carry it.
  private final transient @Nullable InitialWeights start;

  private final int traceStride;
  private final boolean isSinglePrecision;
  private final @Nullable PriorSource source;
  // From the source, when this is created or deserialized.
  private final transient @Nullable Prior prior;

  /** Stands for a prior when an objective is serialized. */
  public interface PriorSource extends Supplier<Prior>, Serializable {}

  /**
   * With r(w) = (λ/2) Σ w_j².
   *
   * @throws IllegalArgumentException if λ is negative or not finite
   */
  public Objective(Model model, double lambda) {
    this(model, new Regularizer(lambda, 0));
  }

  public Objective(Model model, Regularizer regularizer) {
    this(model, regularizer, null, null, null, 1, false, null);
  }

  private Objective(
      Model model,
      Regularizer regularizer,
      double @Nullable [] scale,
      double @Nullable [] slotScale,
      @Nullable InitialWeights start,
      int traceStride,
      boolean isSinglePrecision,
      @Nullable PriorSource source) {
    this.source = source;
    this.prior = source == null ? null : source.get();
    this.traceStride = traceStride;
    this.isSinglePrecision = isSinglePrecision;
    this.model = model;
    this.regularizer = regularizer;
    this.scale = scale;
    this.slotScale = slotScale;
    this.start = start;
  }

  /**
   * The same objective with a warm start.
   *
   * @param weights one per parameter; not copied
   * @throws IllegalArgumentException if there are more or fewer
   */
  public Objective startingFrom(double[] weights) {
    if (weights.length != model.numParameters()) {
      throw new IllegalArgumentException(
          "expected " + model.numParameters() + " weights to start from, got " + weights.length);
    }
    return startingFrom(new InitialWeights.Given(weights));
  }

  /** The same with a start that need not be held in an array. */
  public Objective startingFrom(InitialWeights weights) {
    return new Objective(model, regularizer, scale, slotScale, weights, 1, false, source);
  }

  /** Returns the same penalty and start with another model of the same layout. */
  public Objective withModel(Model other) {
    return new Objective(other, regularizer, scale, slotScale, start, 1, false, source);
  }

  /** Returns the same model and start with another penalty. */
  public Objective withRegularizer(Regularizer other) {
    return new Objective(model, other, scale, slotScale, start, 1, false, source);
  }

  /**
   * Adds a prior to the penalty, and starts at its center. The result counts as {@linkplain
   * #isOfScaledFeatures scaled}, so its variables are final.
   *
   * @param factors by feature: the regularizer refers to the weights times these
   */
  public Objective withPrior(Prior added, double[] factors) {
    return new Objective(
        model,
        regularizer,
        factors,
        null,
        new InitialWeights.Given(added.center()),
        1,
        false,
        inline(added));
  }

  private static PriorSource inline(Prior prior) {
    return () -> prior;
  }

  /** Returns the same objective, whose serialized form has the source instead of the prior. */
  public Objective withPriorFrom(PriorSource other) {
    return new Objective(
        model, regularizer, scale, slotScale, start, traceStride, isSinglePrecision, other);
  }

  private Object readResolve() {
    return source == null ? this : withPriorFrom(source);
  }

  public @Nullable Prior prior() {
    return prior;
  }

  /** Returns the objective over some features only, in this order and without a warm start. */
  public Objective restrictedTo(int[] features) {
    double[] all = scale;
    double[] kept = all == null ? null : Arrays.stream(features).mapToDouble(j -> all[j]).toArray();
    return new Objective(
        model.withNumFeatures(features.length),
        regularizer,
        kept,
        slotScale,
        null,
        1,
        isSinglePrecision,
        prior == null
            ? null
            : inline(prior.restrictedTo(SparseWeights.parameters(model, features))));
  }

  /**
   * The same objective as a function of the weights w_j/s_j, to be used on examples whose features
   * are x_j s_j: scores and penalty stay what they are. Not for use where the norms of the weights
   * are taken elsewhere ({@link #valueAt}).
   *
   * @param factors s_j &gt; 0 by feature; not copied
   */
  public Objective ofScaledFeatures(double[] factors) {
    return ofScaledWeights(factors, null);
  }

  /**
   * As {@link #ofScaledFeatures}, with the factor {@code byFeature[j] * bySlot[p]} for the p-th
   * weight of feature j.
   */
  public Objective ofScaledWeights(double[] byFeature, double @Nullable [] bySlot) {
    Objective scaled = new Objective(model, regularizer, byFeature, bySlot, null, 1, false, null);
    return start == null
        ? scaled
        : scaled.startingFrom(scaled.times(start.toArray(model.numParameters()), -1));
  }

  /** Drops the scale if no penalty needs it; {@link #original} then returns weights unchanged. */
  public Objective withoutUnusedScale() {
    return regularizer.isNone()
        ? new Objective(model, regularizer, null, null, start, 1, false, null)
        : this;
  }

  /** Returns s_j of {@link #ofScaledFeatures}, or 1. */
  public double featureScale(int feature) {
    return scale == null ? 1 : scale[feature];
  }

  /** Whether it is one of {@link #ofScaledFeatures}. */
  public boolean isOfScaledFeatures() {
    return scale != null;
  }

  /** The weights of the features as they were before scaling. */
  public double[] original(double[] weights) {
    return scale == null ? weights : times(weights, 1);
  }

  /** Each feature's weights times s_j, or divided by it for −1. */
  private double[] times(double[] weights, int power) {
    double[] product = weights.clone();
    for (int j = 0; j < model.numFeatureParameters(); j++) {
      product[j] = power > 0 ? weights[j] * factor(j) : weights[j] / factor(j);
    }
    return product;
  }

  private double factor(int parameter) {
    if (scale == null || parameter >= model.numFeatureParameters()) {
      return 1;
    }
    int width = model.parametersPerFeature();
    if (width == 1 && slotScale == null) {
      return scale[parameter];
    }
    return scale[parameter / width] * (slotScale == null ? 1 : slotScale[parameter % width]);
  }

  /**
   * Where training starts. To be asked on the driver: an objective that was serialized has
   * forgotten its warm start.
   */
  public InitialWeights initialWeights(long seed) {
    return start == null ? model.initialWeights(seed) : start;
  }

  /** Returns true after {@link #startingFrom}. */
  public boolean hasGivenStart() {
    return start != null;
  }

  public Model model() {
    return model;
  }

  public Regularizer regularizer() {
    return regularizer;
  }

  /** The weight λ₂ of the penalty (λ₂/2) Σ w_j². */
  public double lambda() {
    return regularizer.l2();
  }

  /** The second derivative of the penalty along a weight of a feature. */
  public double penaltyCurvature(int feature) {
    double factor = factor(feature * model.parametersPerFeature());
    return regularizer.l2() * factor * factor
        + (prior == null ? 0 : prior.diagonal()[feature * model.parametersPerFeature()]);
  }

  /** The same along an intercept, which only a prior penalizes. */
  public double interceptCurvature() {
    return prior == null || !model.hasIntercepts()
        ? 0
        : prior.diagonal()[model.numFeatureParameters()];
  }

  /** The factor of |w_j| in r, by parameter; 0 for those without a penalty. */
  public double[] l1Factors() {
    double[] factors = new double[model.numParameters()];
    for (int j = 0; j < model.numPenalized(); j++) {
      factors[j] = regularizer.l1() * factor(j);
    }
    return factors;
  }

  /**
   * Returns the loss of a model of another width, without penalty and start, for its trace points.
   */
  public Objective lossOf(Model other) {
    return new Objective(other, 0).withTraceStride(traceStride);
  }

  /**
   * Returns the same objective, whose trace points are estimated from one row in {@code stride}.
   */
  public Objective withTraceStride(int stride) {
    return new Objective(
        model, regularizer, scale, slotScale, start, stride, isSinglePrecision, source);
  }

  public int traceStride() {
    return traceStride;
  }

  /** Returns the same objective, whose mini-batch gradients may be computed in float32. */
  public Objective withSinglePrecision(boolean isSingle) {
    return new Objective(
        model, regularizer, scale, slotScale, start, traceStride, isSingle, source);
  }

  /** {@link Model#addGradient} in this objective's precision. */
  public void addLossGradient(
      ExampleBlock block,
      int[] rows,
      int from,
      int to,
      double[] weights,
      double factor,
      double[] gradient) {
    if (isSinglePrecision) {
      model.addRoundedGradient(block, rows, from, to, weights, factor, gradient);
    } else {
      model.addGradient(block, rows, from, to, weights, factor, gradient);
    }
  }

  /** Returns a block's loss sum for a trace point. */
  public double tracedLossSum(ExampleBlock block, double[] weights) {
    if (traceStride == 1 || block.numRows() == 0) {
      return model.lossSum(block, weights);
    }
    ExampleBlock rows = tracedRows(block);
    return model.lossSum(rows, weights) * block.numRows() / rows.numRows();
  }

  /** Returns the rows from which {@link #tracedLossSum} estimates. */
  public ExampleBlock tracedRows(ExampleBlock block) {
    return traceStride == 1
        ? block
        : block.pick(
            IntStream.iterate(0, r -> r < block.numRows(), r -> r + traceStride).toArray());
  }

  /** F(w) from a loss sum over n examples. */
  public double value(double lossSum, long numExamples, double[] weights) {
    return lossSum / numExamples + penalty(weights);
  }

  /** F(w) from a loss sum over n examples, Σ w_j² and Σ |w_j| over the penalized parameters. */
  public double valueAt(double lossSum, long numExamples, double squaredNorm, double absoluteNorm) {
    return lossSum / numExamples + regularizer.value(squaredNorm, absoluteNorm);
  }

  /** r(w). */
  public double penalty(double[] weights) {
    return regularizer.value(original(weights), model.numPenalized())
        + (prior == null ? 0 : prior.value(weights));
  }

  /** (λ₂/2) Σ w_j², the smooth part of r. */
  public double smoothPenalty(double[] weights) {
    int numPenalized = regularizer.l2() == 0 ? 0 : model.numPenalized();
    double squares = 0;
    for (int j = 0; j < numPenalized; j++) {
      double weight = factor(j) * weights[j];
      squares += weight * weight;
    }
    return 0.5 * regularizer.l2() * squares + (prior == null ? 0 : prior.value(weights));
  }

  /** gradient += λ₂ w over the penalized parameters: the smooth part of r. */
  public void addSmoothPenaltyGradient(double[] weights, double[] gradient) {
    double l2 = regularizer.l2();
    int numPenalized = l2 == 0 ? 0 : model.numPenalized();
    for (int j = 0; j < numPenalized; j++) {
      gradient[j] += l2 * factor(j) * factor(j) * weights[j];
    }
    addPriorGradient(weights, 0, model.numParameters(), gradient);
  }

  /** Adds the prior's derivatives by the parameters from..to, given all weights. */
  public void addPriorGradient(double[] weights, int from, int to, double[] gradient) {
    for (int p = from; prior != null && p < to; p++) {
      gradient[p] += prior.derivative(weights, p);
    }
  }

  /**
   * gradient += r′(w) over some consecutive weights, as far as they are penalized; without the
   * prior.
   *
   * @param first parameter that {@code weights[0]} is
   * @param gradient of all parameters
   */
  public void addPenaltyGradient(double[] weights, int first, double[] gradient) {
    if (regularizer.isNone()) {
      return;
    }
    int end = Math.min(model.numPenalized(), first + weights.length);
    for (int j = first; j < end; j++) {
      gradient[j] += factor(j) * regularizer.slope(factor(j) * weights[j - first]);
    }
  }

  /** The same for the parameters from..to, given all weights. */
  public void addPenaltyGradient(double[] weights, int from, int to, double[] gradient) {
    int end = regularizer.isNone() ? 0 : Math.min(model.numPenalized(), to);
    for (int j = from; j < end; j++) {
      gradient[j] += factor(j) * regularizer.slope(factor(j) * weights[j]);
    }
  }

  /** Returns true if weights have a gradient even where no row stores their feature. */
  public boolean hasPenalty() {
    return !regularizer.isNone() || prior != null;
  }

  /**
   * Dense mini-batch gradient: gradient ← (1/b) Σ_{i in batch} c_i ∂ℓ_i + r′(w) over rows {@code
   * rows[from..to)}. Its expectation over uniformly drawn batches is ∂F/∂w.
   */
  public void batchGradient(
      ExampleBlock block, int[] rows, int from, int to, double[] weights, double[] gradient) {
    Arrays.fill(gradient, 0);
    addLossGradient(block, rows, from, to, weights, 1.0 / (to - from), gradient);
    addPriorGradient(weights, 0, model.numParameters(), gradient);
    addPenaltyGradient(weights, 0, gradient);
  }

  /** The dense gradient over {@code count} consecutive mini-batches of a stream. */
  public void batchGradient(
      BatchStream batches, long firstStep, int count, double[] weights, double[] gradient) {
    Arrays.fill(gradient, 0);
    double scale = 1.0 / (double) (count * batches.batchSize());
    batches.forEach(
        firstStep,
        count,
        (block, rows, from, to) ->
            addLossGradient(block, rows, from, to, weights, scale, gradient));
    addPriorGradient(weights, 0, model.numParameters(), gradient);
    addPenaltyGradient(weights, 0, gradient);
  }

  /**
   * Sparse mini-batch gradient in the batch's compact coordinates. The regularizer is spread over
   * the examples that store a feature: for feature j occurring in c_j of the batch's b rows and in
   * a fraction p_j of all rows, the term is r′(w_j) · c_j/(b p_j), whose expectation over uniformly
   * drawn batches is r′(w_j), so the sparse gradient is unbiased (Niu et al., Hogwild!, NIPS 2011,
   * section 2, equation 3). A feature that no example stores is never touched and keeps its initial
   * weights: where they are zero its share of the gradient is zero too, and elsewhere it has no
   * effect on any score. Shared parameters that are penalized get the whole term.
   *
   * @param frequency p_j by feature, at the full dimension
   * @param weights compact weights: P per key, then the shared ones
   * @param gradient overwritten; same layout as {@code weights}
   */
  public void sparseGradient(
      SparseBatch batch, FeatureFrequency frequency, double[] weights, double[] gradient) {
    int[] keys = batch.keys();
    int batchSize = batch.rows().numRows();
    Model compact = model.withNumFeatures(keys.length);
    Arrays.fill(gradient, 0, compact.numParameters(), 0);
    addCompactGradient(batch.rows(), keys.length, weights, 1.0 / batchSize, gradient);
    if (regularizer.isNone() && prior == null) {
      return;
    }
    int perFeature = model.parametersPerFeature();
    double perRow = 1.0 / batchSize;
    int j = 0;
    for (int k = 0; k < keys.length; k++) {
      int occurrences = batch.occurrences()[k];
      double share = occurrences * frequency.inverse(keys[k]) * perRow;
      double ofFeature = featureScale(keys[k]);
      for (int p = 0; p < perFeature; p++, j++) {
        double factor = slotScale == null ? ofFeature : ofFeature * slotScale[p];
        gradient[j] += factor * regularizer.slope(factor * weights[j]) * share;
        if (prior != null) {
          gradient[j] += prior.uncoupledDerivative(weights[j], keys[k] * perFeature + p) * share;
        }
      }
    }
    for (int p = 0; prior != null && j + p < compact.numParameters(); p++) {
      gradient[j + p] +=
          prior.uncoupledDerivative(weights[j + p], model.numFeatureParameters() + p);
    }
    for (int numPenalized = compact.numPenalized(); j < numPenalized; j++) {
      gradient[j] += regularizer.slope(weights[j]);
    }
  }

  /** {@link #addLossGradient} of all rows, for the same model over fewer features. */
  public void addCompactGradient(
      ExampleBlock rows, int numFeatures, double[] weights, double factor, double[] gradient) {
    new Objective(model.withNumFeatures(numFeatures), 0)
        .withSinglePrecision(isSinglePrecision)
        .addLossGradient(
            rows, identity(rows.numRows()), 0, rows.numRows(), weights, factor, gradient);
  }

  private static int[] identity(int length) {
    int[] rows = new int[length];
    for (int i = 0; i < length; i++) {
      rows[i] = i;
    }
    return rows;
  }
}
