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
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.incremental.Totals.LabelMoments;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Prior;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.training.Decision;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One batch and the replayed rows as a fit over their own features, with a {@link Prior} for the
 * other earlier rows and the penalty. Its cost does not depend on the other features, and it
 * changes no state that it is given. Stored sums are in the user's units, and the fit is in
 * standardized ones.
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
  // The total and the mean weight of the batch's rows and the replayed ones.
  private final double fitWeight;
  private final double fitMeanWeight;
  private final Replay replay;
  private final ExampleBlock replayedRows;
  private final Remainder remainder;
  private final Standardization change;
  private final Objective objective;
  private final boolean estimatesPrior;
  private final double factorPrecision;
  // By parameter: the weights that score the batch, and the L2 penalty on the sum of all losses.
  private final double[] before;
  private final double[] ridge;
  private final long numRows;
  private final long numWeights;
  // By position, the inherited weights of features whose scale no batch has shown yet.
  private final Map<Integer, double[]> absent = new HashMap<>();
  private int numNewFeatures;
  private @Nullable Drift drift;

  /**
   * A batch's features and their statistics.
   *
   * @param keys ascending; they include {@link Replay#required}
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Batch(long[] keys, FeatureStatistics columns, FeatureStatistics labels) {}

  /**
   * What a batch has changed.
   *
   * @param loss of the batch before it was learned: the mean squared error, or the mean of any
   *     other loss
   * @param warning null unless the model may be much worse than a fit of all batches
   */
  public record Update(
      Totals totals,
      FeatureRows rows,
      KeptRows kept,
      int numNewFeatures,
      double loss,
      @Nullable String warning) {
    public Update withRows(FeatureRows other) {
      return new Update(totals, other, kept, numNewFeatures, loss, warning);
    }
  }

  /** Prepares a batch for a model of any width. */
  public BatchProblem(
      Model kind, Penalty penalty, FeatureRows known, Batch batch, Replay replay, long seed) {
    this.replay = replay;
    Totals earlier = replay.earlier;
    keys = batch.keys;
    width = kind.parametersPerFeature();
    batchWeight = batch.labels.weightSum();
    meanWeight = batchWeight / (double) batch.labels.numRows();
    LabelMoments labels = earlier.labels().plus(batch.labels, Math.pow(2, -1 / replay.halfLife));
    double age = replay.age;
    totals =
        new Totals(
            earlier.numFeatures(),
            earlier.centered(),
            earlier.means(),
            labels,
            age,
            earlier.precision(),
            earlier.shifts(),
            false);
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
    addShifts(model, earlier.shifts(), 1);
    double[] moments = moments(model);
    addMoments(batch.columns);
    numRows = batch.labels.numRows();
    numWeights = (long) Math.max(keys.length, known.size()) * width;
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
    if (earlier.labels().weight() == 0
        && size > model.numFeatureParameters()
        && rows[at(size - 1) + CURVATURE] == 0) {
      before[size - 1] = firstIntercept(model, labels.mean(), numRows) / change.labelUnit();
    }
    inherit(model, batch, known.size());
    replayedRows = replay.block(keys, change, before);
    Arrays.setAll(moments, k -> moments[k] * unit(k / 2) * (k % 2 == 0 ? 1 : unit(k / 2)));
    remainder =
        new Remainder(
            change.standardizedModel(),
            earlierLoss(),
            moments,
            replay.earlierWeight(),
            change.apply(replayedRows));
    fitWeight = batchWeight + remainder.replayedWeight;
    fitMeanWeight = fitWeight / (double) (numRows + replayedRows.numRows());
    double[] expected = new double[2 * width];
    if (size == model.numFeatureParameters() + 1) {
      expected[0] =
          ReplayPlan.expectedShift(labels.mean() - earlier.labels().mean()) / change.labelUnit();
      expected[1] = isSquared(model) ? 0 : Math.abs(expected[0]);
    }
    double l1 = regularizer.l1() * labels.weight() / fitWeight / change.labelUnit();
    objective =
        new Objective(change.standardizedModel(), new Regularizer(0, l1))
            .withPrior(prior(remainder.shifted(expected), start(model, seed)), penalized);
  }

  /**
   * Gives the weights of an {@link Inheritance} their curvature, and a slope that makes them
   * optimal.
   */
  private void inherit(Model model, Batch batch, int numKnown) {
    double valuesPerRow = (double) batch.columns.numStored() / (double) numRows;
    double ofLoss = Inheritance.curvature(model, batch.labels.mean(0)) * meanWeight;
    // A factor's feature is the sum of the row's other factors.
    double[] ofSlot = new double[width];
    for (int p = 0; p < model.numFeatureParameters(); p++) {
      ofSlot[p % width] +=
          rows[at(p)]
              * rows[at(p)]
              * rows[p / width * rowLength + SQUARES]
              / totals.labels().weight();
    }
    for (int p = 0; p < before.length; p++) {
      double numInherited = -rows[at(p) + CURVATURE];
      int k = p / width;
      if (numInherited <= 0) {
        continue;
      }
      double count = k == keys.length ? numRows : rows[k * rowLength + COUNT] / meanWeight;
      if (k < keys.length && rows[k * rowLength + SQUARES] == 0) {
        absent.computeIfAbsent(
            k, key -> Arrays.copyOfRange(rows, key * rowLength + HEAD, (key + 1) * rowLength));
      }
      // The batch that first has a feature overstates its frequency.
      double frequency =
          Math.min(
              1,
              Math.max(
                  (count - 1) / (double) numRows, k == keys.length ? 1 : valuesPerRow / numKnown));
      double square =
          k == keys.length ? 1 : meanSquare(k) * (isFactor(model, p) ? ofSlot[p % width] : 1);
      rows[at(p) + CURVATURE] = numInherited * frequency * ofLoss * square;
      rows[at(p) + SLOPE] = -ridge[p] * before[p] * change.labelUnit() / unit(p);
    }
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

  private static double firstIntercept(Model model, double labelMean, long numRows) {
    double halfRow = 0.5 / (double) numRows;
    return switch (model.labelKind()) {
      case REAL -> labelMean;
      case COUNT -> labelMean > 0 ? Math.log(labelMean) : 0;
      case BINARY -> Math.log((labelMean + halfRow) / (1 - labelMean + halfRow));
      case CLASS -> 0;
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

  /** Adds the features' share of the {@link Totals#shifts} to their rows, or removes it for −1. */
  private void addShifts(Model model, double @Nullable [] shifts, int sign) {
    for (int p = 0; shifts != null && p < model.numFeatureParameters(); p++) {
      if (!isFactor(model, p)) {
        int row = p / width * rowLength;
        rows[at(p) + SLOPE] += sign * rows[row + SUM] * shifts[p % width * 2];
        rows[at(p) + CURVATURE] += sign * rows[row + SQUARES] * shifts[p % width * 2 + 1];
      }
    }
  }

  /** Returns for each linear weight the sum of its feature's values and of their squares. */
  private double[] moments(Model model) {
    double[] moments = new double[2 * model.numParameters()];
    for (int p = 0; p < model.numFeatureParameters(); p++) {
      if (!isFactor(model, p)) {
        moments[2 * p] = rows[p / width * rowLength + SUM];
        moments[2 * p + 1] = rows[p / width * rowLength + SQUARES];
      }
    }
    return moments;
  }

  /** Returns the stored quadratic in the variables of the fit. */
  private Prior earlierLoss() {
    int size = before.length;
    double[] slope = new double[size];
    double[] diagonal = new double[size];
    double[] others = coupling == null ? null : new double[size * size];
    for (int p = 0; p < size; p++) {
      slope[p] = rows[at(p) + SLOPE] * unit(p) / change.labelUnit();
      diagonal[p] = rows[at(p) + CURVATURE] * unit(p) * unit(p);
      for (int r = 0; coupling != null && others != null && r < size; r++) {
        others[p * size + r] = coupling[HEAD + p * size + r] * unit(p) * unit(r);
      }
    }
    return new Prior(before, slope, diagonal, others);
  }

  /** Adds the L2 penalty, and divides by the weight of the fit's rows. */
  private Prior prior(Prior rest, double[] center) {
    double[] slope = new double[center.length];
    Arrays.setAll(slope, p -> (rest.slope()[p] + ridge[p] * center[p]) / fitWeight);
    double[] diagonal = new double[center.length];
    Arrays.setAll(diagonal, p -> (rest.diagonal()[p] + ridge[p]) / fitWeight);
    double[] others = rest.coupling();
    return new Prior(
        center,
        slope,
        diagonal,
        others == null ? null : Arrays.stream(others).map(c -> c / fitWeight).toArray());
  }

  /** Returns the rows to train with the batch, over its columns and before {@link #transform}. */
  public ExampleBlock replayedRows() {
    return replayedRows;
  }

  /** Returns the objective over the rows after {@link #transform}, with row weights of mean 1. */
  public Objective objective() {
    return objective;
  }

  public FeatureTransform transform() {
    return FeatureTransform.standardizedBy(change, objective.model());
  }

  /** Completes the lines of the batch's plan, after {@link #finish}. */
  public List<Decision> decisions(List<Decision> ofFit) {
    return IncrementalPlan.decisions(
        ofFit,
        replay.decisions(mayDrift()),
        objective,
        totals.centered().length,
        estimatesPrior ? totals.precision() : 0,
        factorPrecision,
        replay.halfLife,
        drift);
  }

  /** Returns what {@link #finish} needs to know about the batch, given the trained weights. */
  public BatchSums sums(double[] weights) {
    boolean hasGradient =
        mayMeasureSlopes()
            || (mayDrift() && remainder.replayedWeight > 0)
            || objective.regularizer().l1() > 0;
    return new BatchSums(objective.model(), before, weights, coupling != null, hasGradient);
  }

  /**
   * Returns true if what the solver has left undone can be passed on to the next batch. Unless that
   * replays rows with the same features, it would correct one error in every correlated weight.
   */
  private boolean mayMeasureSlopes() {
    return replay.plan.replays(replay.earlier.isDrifting())
        && (replay.next.hasAll() || !(objective.model() instanceof FactorizationMachine));
  }

  /**
   * Adds the batch and the replayed rows to the quadratic; call it once. Unless the new slope is
   * measured, the weights count as optimal, and it is the one that balances the penalty.
   */
  public Update finish(BatchSums of, double[] sums) {
    Model model = objective.model();
    double[] weights = of.weights();
    double[] l1 = objective.l1Factors();
    double[] ofReplayed = remainder.ofReplayed(weights);
    double[] own = of.without(sums, fitMeanWeight, ofReplayed, meanWeight);
    double[] shifts = remainder.shifts(ofReplayed);
    Prior rest = remainder.shifted(shifts);
    double[] others = rest.coupling();
    if (mayDrift() && replay.plan.isAlike()) {
      drift = drift(weights, own);
    }
    double spread = drift == null ? 0 : drift.variance() / meanWeight;
    boolean measures = mayMeasureSlopes() && spread == 0;
    double determined = 0;
    double squares = 0;
    for (int p = 0; p < weights.length; p++) {
      double slope = -ridge[p] * weights[p] - fitWeight * l1[p] * Math.signum(weights[p]);
      // A weight of 0 adds up its evidence until that outweighs the L1 penalty.
      if (measures || (weights[p] == 0 && l1[p] > 0)) {
        slope = rest.derivative(weights, p) + fitMeanWeight * sums[of.gradientAt() + p];
        slope = measures ? slope : Math.max(-fitWeight * l1[p], Math.min(fitWeight * l1[p], slope));
      }
      double curvature = rest.diagonal()[p] + fitMeanWeight * sums[p];
      curvature /= isFactor(model, p) ? 1 : 1 + spread * curvature;
      rows[at(p)] = weights[p] * change.unit(p);
      rows[at(p) + SLOPE] = slope * change.labelUnit() / unit(p);
      rows[at(p) + CURVATURE] = curvature / (unit(p) * unit(p));
      if (estimatesPrior && p / width < keys.length && !isFactor(model, p)) {
        determined += curvature / (curvature + ridge[p]);
        squares += weights[p] * weights[p] * ridge[p] / (totals.precision() * meanWeight);
      }
      for (int r = 0; coupling != null && others != null && r < p; r++) {
        coupling[HEAD + p * weights.length + r] =
            (others[p * weights.length + r] + fitMeanWeight * sums[(1 + p) * weights.length + r])
                / (unit(p) * unit(r));
        coupling[HEAD + r * weights.length + p] = coupling[HEAD + p * weights.length + r];
      }
    }
    double[] allShifts = Objects.requireNonNullElse(totals.shifts(), new double[2 * width]).clone();
    Arrays.setAll(
        allShifts,
        s -> allShifts[s] + remainder.coverage * shifts[s] * (s % 2 == 0 ? change.labelUnit() : 1));
    addShifts(model, allShifts, -1);
    boolean isSquared = isSquared(model);
    double loss = Math.max(0, (isSquared ? 2 : 1) * own[own.length - 1] / (double) numRows);
    return new Update(
        new Totals(
            totals.numFeatures(),
            totals.centered(),
            totals.means(),
            totals.labels(),
            totals.age(),
            IncrementalPlan.precision(determined, squares, isSquared ? loss : 1, numRows),
            allShifts,
            spread > 0),
        changedRows(),
        replay.next,
        numNewFeatures,
        loss * change.labelUnit() * change.labelUnit(),
        replay.warning(numWeights));
  }

  private boolean mayDrift() {
    return IncrementalPlan.followsDrift(objective.model(), totals.numFeatures(), estimatesPrior);
  }

  /** Takes the sums of the batch alone. */
  private Drift drift(double[] weights, double[] own) {
    Drift seen = new Drift(BatchSums.dispersion(own));
    for (int p = 0; p < weights.length; p++) {
      double earlier = remainder.earlierCurvature(p);
      // Below the ridge, a change says more about the prior than about drift.
      if (earlier > ridge[p] && !isFactor(objective.model(), p)) {
        earlier = (earlier + ridge[p]) / meanWeight;
        // The change that the batch's slope would have caused without the replayed rows' coupling.
        double step =
            remainder.replayedWeight > 0
                ? own[weights.length + p] / earlier
                : weights[p] - before[p];
        seen.add(step, earlier, own[p]);
      }
    }
    return seen;
  }

  private FeatureRows changedRows() {
    absent.forEach((k, row) -> System.arraycopy(row, 0, rows, k * rowLength + HEAD, row.length));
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

  /**
   * What an estimator's params say about the penalty.
   *
   * @param regularizer on the mean loss of all batches, given their labels
   * @param isStandardized whether it refers to the weights of standardized features
   * @param weightDecay of a factorization, given the labels; null leaves it to the planner
   */
  public record Penalty(
      Function<LabelMoments, Regularizer> regularizer,
      boolean isStandardized,
      @Nullable Function<LabelMoments, WeightDecay> weightDecay) {}
}
