package dev.triptych.core.incremental;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.core.incremental.FeatureRows.COUNT;
import static dev.triptych.core.incremental.FeatureRows.COUPLING;
import static dev.triptych.core.incremental.FeatureRows.CURVATURE;
import static dev.triptych.core.incremental.FeatureRows.HEAD;
import static dev.triptych.core.incremental.FeatureRows.SHARED;
import static dev.triptych.core.incremental.FeatureRows.SLOPE;
import static dev.triptych.core.incremental.FeatureRows.SQUARES;
import static dev.triptych.core.incremental.FeatureRows.SUM;
import static dev.triptych.core.incremental.FeatureRows.weightAt;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.FactorizationMachine;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Prior;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.plan.Drift;
import dev.triptych.core.plan.IncrementalPlan;
import dev.triptych.core.training.Decision;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One batch as a fit over its own features, with a {@link Prior} for all earlier rows and the
 * penalty. Its cost does not depend on the other features, and it changes no state that it is
 * given. Stored sums are in the user's units, and the fit is in standardized ones.
 */
public final class BatchProblem {
  private final long[] keys;
  // The row of each key, then that of the intercepts.
  private final double[] rows;
  private final int rowLength;
  private final double @Nullable [] coupling;
  private final Totals totals;
  private final int width;
  private final double batchWeight;
  private final double meanWeight;
  private final Standardization change;
  private final Objective objective;
  private final boolean estimatesPrior;
  private final double factorPrecision;
  // By parameter: the weights that score the batch, and the L2 penalty on the sum of all losses.
  private final double[] before;
  private final double[] ridge;
  private int numNewFeatures;
  private @Nullable Drift drift;

  /**
   * A batch's features and their statistics.
   *
   * @param keys ascending, unless no feature is centered; they include {@link Totals#required}
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Batch(long[] keys, FeatureStatistics columns, FeatureStatistics labels) {}

  /**
   * What a batch has changed.
   *
   * @param loss of the batch before it was learned: the mean squared error, or the mean of any
   *     other loss
   */
  public record Update(Totals totals, FeatureRows rows, int numNewFeatures, double loss) {}

  /**
   * Prepares a batch for a model of any width.
   *
   * @param halfLife in batches
   */
  public BatchProblem(
      Model kind,
      Penalty penalty,
      Totals earlier,
      FeatureRows known,
      Batch batch,
      double halfLife,
      long seed) {
    keys = batch.keys;
    width = kind.parametersPerFeature();
    batchWeight = batch.labels.weightSum();
    meanWeight = batchWeight / (double) batch.labels.numRows();
    LabelMoments labels = earlier.labels().plus(batch.labels, Math.pow(2, -1 / halfLife));
    double age = earlier.age() + 1 / halfLife;
    totals =
        new Totals(
            earlier.numFeatures(),
            earlier.centered(),
            earlier.means(),
            labels,
            age,
            earlier.precision());
    Model model = withDecay(kind.withNumFeatures(keys.length), penalty, totals, batch.columns);
    int size = model.numParameters();
    rowLength = weightAt(width);
    require(
        (keys.length + 1L) * rowLength <= ExampleBlock.MAX_ENTRIES,
        "expected at most %,d different features; split the batch",
        ExampleBlock.MAX_ENTRIES / rowLength - 1);
    rows = new double[(keys.length + 1) * rowLength];
    for (int k = 0; k <= keys.length; k++) {
      known.copyFaded(keyOf(k), age, rows, k * rowLength);
    }
    coupling =
        IncrementalPlan.isCoupled(model, totals.numFeatures())
            ? new double[HEAD + size * size]
            : null;
    if (coupling != null) {
      known.copyFaded(COUPLING, age, coupling, 0);
    }
    addMoments(batch.columns);
    // Powers of two keep indicators as they are, and convert the state without rounding.
    double[] factors = new double[keys.length];
    Arrays.setAll(factors, k -> Math.scalb(1.0, -Math.getExponent(Math.sqrt(2 * meanSquare(k)))));
    change = totals.change(model, keys, factors, isSquared(model) ? labels.unit() : 1);

    Regularizer regularizer = penalty.regularizer().apply(labels);
    estimatesPrior = regularizer.isNone();
    factorPrecision = IncrementalPlan.factorPrecision(model, batch.columns);
    double[] penalized = new double[keys.length];
    Arrays.setAll(penalized, k -> factors[k] * (penalty.isStandardized() ? deviation(k) : 1));
    ridge = new double[size];
    Arrays.setAll(ridge, p -> ridge(model, p, regularizer.l2(), factors, penalized));
    before = new double[size];
    Arrays.setAll(before, p -> rows[at(p)] / change.unit(p));
    if (earlier.labels().weight() == 0 && size > model.numFeatureParameters()) {
      before[size - 1] = firstIntercept(model, labels.mean()) / change.labelUnit();
    }
    double l1 = regularizer.l1() * labels.weight() / batchWeight / change.labelUnit();
    objective =
        new Objective(change.standardizedModel(), new Regularizer(0, l1))
            .withPrior(prior(start(model, seed)), penalized);
  }

  private long keyOf(int k) {
    return k < keys.length ? keys[k] : SHARED;
  }

  /** Returns the position of a parameter's weight in the rows. */
  private int at(int p) {
    return p / width * rowLength + weightAt(p % width);
  }

  private static Model withDecay(
      Model model, Penalty penalty, Totals totals, FeatureStatistics columns) {
    if (!(model instanceof FactorizationMachine machine)) {
      return model;
    }
    double valuesPerRow = (double) columns.numStored() / (double) columns.numRows();
    return machine.withWeightDecay(
        penalty.weightDecay() != null
            ? penalty.weightDecay().apply(totals.labels())
            : IncrementalPlan.weightDecay(
                model, totals.numFeatures(), valuesPerRow, totals.labels().unit()));
  }

  private void addMoments(FeatureStatistics columns) {
    for (int k = 0; k < keys.length; k++) {
      int centered = Arrays.binarySearch(totals.centered(), (int) keys[k]);
      double mean = columns.mean(k) - (centered < 0 ? 0 : totals.means()[centered]);
      double squares = batchWeight * (columns.variance(k) + mean * mean);
      numNewFeatures += rows[k * rowLength + COUNT] == 0 && (centered >= 0 || squares > 0) ? 1 : 0;
      rows[k * rowLength + COUNT] +=
          centered >= 0 ? batchWeight : squares > 0 ? squares / columns.meanSquareOfNonZeros(k) : 0;
      rows[k * rowLength + SUM] += batchWeight * mean;
      rows[k * rowLength + SQUARES] += squares;
      requireFinite(rows[k * rowLength + SQUARES] + totals.labels().variance());
    }
  }

  private static void requireFinite(double value) {
    if (!Double.isFinite(value)) {
      throw new InvalidInputException(
          "expected values whose squares are finite; rescale the features and labels");
    }
  }

  private double meanSquare(int k) {
    return rows[k * rowLength + SQUARES] > 0 && rows[k * rowLength + COUNT] > 0
        ? rows[k * rowLength + SQUARES] / rows[k * rowLength + COUNT]
        : 1;
  }

  private double deviation(int k) {
    double weight = totals.labels().weight();
    return Math.sqrt(
        Math.max(
            0,
            rows[k * rowLength + SQUARES] / weight
                - Math.pow(rows[k * rowLength + SUM] / weight, 2)));
  }

  private double ridge(Model model, int p, double l2, double[] factors, double[] penalized) {
    int k = p / width;
    if (k == keys.length) {
      return isSquared(model) ? 0 : IncrementalPlan.INTERCEPT_PRECISION * meanWeight;
    }
    double unit = change.unit(p) / factors[k] / change.labelUnit() * penalized[k];
    double precision =
        isFactor(model, p) ? factorPrecision : estimatesPrior ? totals.precision() : 0;
    return l2 * totals.labels().weight() * unit * unit
        + precision * meanWeight * meanSquare(k) * factors[k] * factors[k];
  }

  private boolean isFactor(Model model, int p) {
    return model instanceof FactorizationMachine m
        && p < m.numFeatureParameters()
        && (p % width > 0 || !m.hasLinear());
  }

  private static boolean isSquared(Model model) {
    return model.labelKind() == LabelKind.REAL;
  }

  private static double firstIntercept(Model model, double labelMean) {
    return switch (model.labelKind()) {
      case REAL -> labelMean;
      case COUNT -> labelMean > 0 ? Math.log(labelMean) : 0;
      case BINARY, CLASS -> 0;
    };
  }

  /** Factors that are still 0 have no gradient, so they are drawn, from their key and the seed. */
  private double[] start(Model model, long seed) {
    double[] start = before.clone();
    double scale = model instanceof FactorizationMachine machine ? machine.initialScale() : 0;
    List<InitialWeights.Range> all = List.of(new InitialWeights.Range(Long.MAX_VALUE, scale));
    for (int k = 0; k < keys.length; k++) {
      for (int p = k * width; p < (k + 1) * width; p++) {
        if (start[p] == 0 && isFactor(model, p)) {
          start[p] = new InitialWeights.Drawn(seed, keys[k] * width, 1, 0, all).at(p % width);
        }
      }
    }
    return start;
  }

  /** Returns a weight's unit relative to the label's, in which the loss is measured. */
  private double unit(int p) {
    return change.unit(p) / change.labelUnit();
  }

  private Prior prior(double[] center) {
    int size = center.length;
    double[] slope = new double[size];
    double[] diagonal = new double[size];
    double[] others = coupling == null ? null : new double[size * size];
    for (int p = 0; p < size; p++) {
      int at = at(p);
      slope[p] =
          (rows[at + SLOPE] * unit(p) / change.labelUnit() + ridge[p] * center[p]) / batchWeight;
      diagonal[p] = (rows[at + CURVATURE] * unit(p) * unit(p) + ridge[p]) / batchWeight;
      for (int r = 0; coupling != null && others != null && r < size; r++) {
        others[p * size + r] = coupling[HEAD + p * size + r] * unit(p) * unit(r) / batchWeight;
      }
    }
    return new Prior(center, slope, diagonal, others);
  }

  /** Returns the objective over the rows after {@link #transform}, with row weights of mean 1. */
  public Objective objective() {
    return objective;
  }

  public FeatureTransform transform() {
    return FeatureTransform.standardizedBy(change, objective.model());
  }

  /** Completes the lines of the batch's plan, after {@link #finish}. */
  public List<Decision> decisions(List<Decision> ofFit, double halfLife) {
    return IncrementalPlan.decisions(
        ofFit,
        objective,
        totals.centered().length,
        estimatesPrior ? totals.precision() : 0,
        factorPrecision,
        halfLife,
        drift);
  }

  /** Returns what {@link #finish} needs to know about the batch, given the trained weights. */
  public BatchSums sums(double[] weights) {
    return new BatchSums(
        objective.model(), before, weights, coupling != null, objective.regularizer().l1() > 0);
  }

  /**
   * Adds the batch to the quadratic; call it once. The weights count as optimal, so the new slope
   * is the one that balances the penalty. The measured one would make the next batch correct the
   * same error in every correlated weight.
   */
  public Update finish(BatchSums of, double[] sums) {
    double[] weights = of.weights();
    double[] l1 = objective.l1Factors();
    Prior prior = Objects.requireNonNull(objective.prior());
    if (IncrementalPlan.followsDrift(objective.model(), totals.numFeatures(), estimatesPrior)) {
      drift = drift(weights, sums);
    }
    double spread = drift == null ? 0 : drift.variance() / meanWeight;
    double determined = 0;
    double squares = 0;
    for (int p = 0; p < weights.length; p++) {
      int at = at(p);
      double slope = -ridge[p] * weights[p] - batchWeight * l1[p] * Math.signum(weights[p]);
      if (weights[p] == 0 && l1[p] > 0) { // Its evidence adds up until it outweighs the penalty.
        double measured =
            prior.derivative(weights, p) + sums[of.gradientAt() + p] * meanWeight / batchWeight;
        slope = batchWeight * Math.max(-l1[p], Math.min(l1[p], measured));
      }
      rows[at] = weights[p] * change.unit(p);
      rows[at + SLOPE] = slope * change.labelUnit() / unit(p);
      rows[at + CURVATURE] += meanWeight * sums[p] / (unit(p) * unit(p));
      rows[at + CURVATURE] /= 1 + spread * rows[at + CURVATURE] * unit(p) * unit(p);
      if (estimatesPrior && p / width < keys.length && !isFactor(objective.model(), p)) {
        double curvature = rows[at + CURVATURE] * unit(p) * unit(p);
        determined += curvature / (curvature + ridge[p]);
        squares += weights[p] * weights[p] * ridge[p] / (totals.precision() * meanWeight);
      }
      for (int r = 0; coupling != null && r < p; r++) {
        coupling[HEAD + p * weights.length + r] +=
            meanWeight * sums[(1 + p) * weights.length + r] / (unit(p) * unit(r));
        coupling[HEAD + r * weights.length + p] = coupling[HEAD + p * weights.length + r];
      }
    }
    boolean isSquared = isSquared(objective.model());
    double loss = (isSquared ? 2 : 1) * sums[sums.length - 1] * meanWeight / batchWeight;
    double precision =
        IncrementalPlan.precision(
            determined, squares, isSquared && loss > 0 ? Math.min(1, loss) : 1);
    return new Update(
        new Totals(
            totals.numFeatures(),
            totals.centered(),
            totals.means(),
            totals.labels(),
            totals.age(),
            precision),
        changedRows(),
        numNewFeatures,
        loss * change.labelUnit() * change.labelUnit());
  }

  private Drift drift(double[] weights, double[] sums) {
    Drift seen = new Drift(BatchSums.dispersion(sums));
    for (int p = 0; p < weights.length; p++) {
      double earlier = rows[at(p) + CURVATURE] * unit(p) * unit(p);
      if (earlier > 0) {
        seen.add(weights[p] - before[p], (earlier + ridge[p]) / meanWeight, sums[p]);
      }
    }
    return seen;
  }

  private FeatureRows changedRows() {
    Arrays.stream(rows).forEach(BatchProblem::requireFinite);
    FeatureRows changed = new FeatureRows();
    for (int k = 0; k <= keys.length; k++) {
      changed.append(keyOf(k), rows, k * rowLength, rowLength);
    }
    if (coupling != null) {
      changed.append(COUPLING, coupling, 0, coupling.length);
    }
    return changed;
  }
}
