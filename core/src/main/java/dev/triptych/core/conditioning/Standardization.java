package dev.triptych.core.conditioning;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.loss.HuberLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.model.Standardizable;
import java.io.Serializable;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A change of variables that centers and scales features and labels without changing the minimizer.
 * Features are mapped by a {@link ColumnTransform}, and the labels of a squared or Huber loss to (y
 * − ν)/σ. The penalty stays one on the original weights, so the new objective is exactly F/σ². Only
 * the weight decay of a factorization machine refers to the centered features. Immutable.
 */
public final class Standardization implements Serializable {
  /** Wider data is text or the like, where rare columns with small values are normal. */
  private static final int MAX_TABLE_COLUMNS = 1 << 14;

  private final Standardizable model;
  private final @Nullable ColumnTransform columns;
  private final double labelOffset;
  private final double labelUnit;
  private final double initialIntercept;

  private Standardization(
      Standardizable model,
      @Nullable ColumnTransform columns,
      double labelOffset,
      double labelUnit,
      double initialIntercept) {
    this.model = model;
    this.columns = columns;
    this.labelOffset = labelOffset;
    this.labelUnit = labelUnit;
    this.initialIntercept = initialIntercept;
  }

  /**
   * Returns null if the problem is well scaled, or its model is user-defined.
   *
   * @param checksRareColumns see {@link FeatureTransform.Recipe}
   */
  static @Nullable Standardization of(
      Objective objective, DataProfile profile, boolean checksRareColumns) {
    if (!(objective.model() instanceof Standardizable model)) {
      return null;
    }
    boolean hasIntercept = model.numParameters() > model.numPenalized();
    boolean mayCenter = model.mayShift(objective.regularizer());
    Loss loss = model.loss();
    double rareLimit = checksRareColumns || model.isAffine() ? rareLimit(model) : 0;
    ColumnTransform columns = ColumnTransform.of(profile, objective, mayCenter, rareLimit);

    double mean = profile.labels.mean(0);
    double deviation = Math.sqrt(profile.labels.variance(0));
    boolean isSquared = loss instanceof SquaredLoss;
    boolean mayShift = hasIntercept && (isSquared || loss instanceof HuberLoss);
    double offset = mayShift ? FeatureStatistics.rounded(deviation, mean) : 0;
    boolean mayScale = isSquared && deviation > 0 && Double.isFinite(deviation);
    double unit =
        loss instanceof HuberLoss huber
            ? huber.noise()
            : mayScale ? FeatureStatistics.rounded(deviation, deviation) : 1;
    double rate = hasIntercept && loss instanceof PoissonLoss && mean > 0 ? mean : 1;
    boolean isNeeded =
        columns != null
            || isFarFromOne(unit)
            || isFarFromOne(rate)
            || Math.abs(offset) > ColumnTransform.MAX_OFFSET * unit;
    double intercept = offset + FeatureStatistics.rounded(1, Math.log(rate));
    return isNeeded ? new Standardization(model, columns, offset, unit, intercept) : null;
  }

  /**
   * Returns the change to the features (x − μ) · factor and the labels y/σ.
   *
   * @param centered the ascending features whose μ is not 0, one for each of the means
   */
  public static Standardization of(
      Model model, double[] factors, int[] centered, double[] means, double labelUnit) {
    boolean keepsColumns = centered.length == 0 && FeatureTransform.unlessOnes(factors) == null;
    return new Standardization(
        (Standardizable) model,
        keepsColumns ? null : new ColumnTransform(new FeatureScaling(factors, centered, means), ""),
        0,
        labelUnit,
        0);
  }

  /**
   * In a table, every column may have its own unit. In images and text, only a tiny one shows that.
   */
  private static double rareLimit(Standardizable model) {
    if (model.numFeatures() <= MAX_TABLE_COLUMNS && !model.suitsImages()) {
      return Double.POSITIVE_INFINITY;
    }
    return model.isAffine() ? 0 : ColumnTransform.TINY;
  }

  private static boolean isFarFromOne(double size) {
    return Math.max(size, 1 / size) > ColumnTransform.MAX_RATIO;
  }

  boolean changesColumns() {
    return columns != null;
  }

  boolean mayDependOnRareColumns() {
    return columns != null && !model.isAffine();
  }

  String reason() {
    return columns != null ? columns.reason() : "the labels are far from unit size";
  }

  FeatureStatistics apply(FeatureStatistics features) {
    return columns == null
        ? features
        : features
            .centered(columns.scaling().shifted(), columns.scaling().shifts())
            .scaled(columns.scaling().factors());
  }

  /** Returns σ. */
  public double labelUnit() {
    return labelUnit;
  }

  /** Returns ν. */
  public double labelOffset() {
    return labelOffset;
  }

  /** Starts a linear model without a warm start at the best constant prediction. */
  public Objective withInitialIntercept(Objective objective) {
    if (initialIntercept == 0 || !objective.initialWeights(0).areZero()) {
      return objective;
    }
    double[] start = new double[model.numParameters()];
    start[model.numPenalized()] = initialIntercept;
    return objective.startingFrom(start);
  }

  /** Returns the examples in the new variables. */
  public ExampleBlock apply(ExampleBlock block) {
    double[] labels = new double[block.numRows()];
    Arrays.setAll(labels, r -> (block.label(r) - labelOffset) / labelUnit);
    return (columns == null ? block : columns.scaling().apply(block)).withLabels(labels);
  }

  /**
   * Returns the objective in the new variables. An affine model keeps its start. The others draw
   * theirs anew, because their initial scale is meant for standardized data.
   */
  public Objective apply(Objective objective) {
    Regularizer penalty = objective.regularizer();
    Objective result =
        new Objective(standardizedModel(), new Regularizer(penalty.l2(), penalty.l1() / labelUnit));
    double[] bySlot = new double[model.parametersPerFeature()];
    Arrays.setAll(bySlot, p -> model.slotUnit(p, labelUnit) / labelUnit);
    if (!penalty.isNone()
        && (columns != null || objective.isOfScaledFeatures() || bySlot[bySlot.length - 1] != 1)) {
      double[] byFeature = new double[model.numFeatures()];
      Arrays.setAll(byFeature, j -> factor(j) * objective.featureScale(j));
      result = result.ofScaledWeights(byFeature, bySlot);
    }
    if (!model.isAffine()) {
      return result;
    }
    double[] start = standardized(objective.initialWeights(0).toArray(model.numParameters()));
    return Arrays.stream(start).allMatch(w -> w == 0) ? result : result.startingFrom(start);
  }

  /** Returns the model in the new variables. */
  public Model standardizedModel() {
    return model.inLabelUnit(labelUnit);
  }

  private double factor(int feature) {
    return columns == null ? 1 : columns.scaling().factors()[feature];
  }

  /** Returns the size of a new weight of 1 in the original units. */
  public double unit(int parameter) {
    int width = model.parametersPerFeature();
    return parameter < model.numFeatureParameters()
        ? factor(parameter / width) * model.slotUnit(parameter % width, labelUnit)
        : labelUnit;
  }

  /** Returns the weights that make the same predictions from the original features. */
  public double[] original(double[] standardized) {
    double[] weights = new double[standardized.length];
    Arrays.setAll(weights, j -> standardized[j] * unit(j));
    shift(weights, 1);
    return weights;
  }

  /** The inverse of {@link #original}. */
  public double[] standardized(double[] original) {
    double[] weights = original.clone();
    shift(weights, -1);
    Arrays.setAll(weights, j -> weights[j] / unit(j));
    return weights;
  }

  /** Turns the weights of a score s(x) into those of s(x − μ) + ν, or back for a sign of −1. */
  private void shift(double[] weights, int sign) {
    if (labelOffset != 0) {
      weights[model.numPenalized()] += sign * labelOffset;
    }
    if (columns != null && columns.scaling().shifted().length > 0) {
      model.shift(
          weights,
          columns.scaling().shifted(),
          Arrays.stream(columns.scaling().shifts()).map(mean -> -sign * mean).toArray());
    }
  }
}
