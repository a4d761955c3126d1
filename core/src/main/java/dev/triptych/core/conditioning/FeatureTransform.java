package dev.triptych.core.conditioning;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import java.io.Serializable;
import java.util.Arrays;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The one change of variables between a user's problem and the one that a trainer sees. The
 * minimizer stays the same. Immutable.
 */
public final class FeatureTransform {
  /**
   * What a transform does; together with the data it determines the transform.
   *
   * @param scalesValues whether an objective's factors multiply the values; otherwise they divide
   *     each feature's penalty
   * @param standardizes whether a {@link Standardization} follows, if the data needs one
   * @param splitsRows whether {@link RowSplitting} follows
   * @param checksRareColumns whether small values in a mostly zero column are a reason to
   *     standardize for a model that is not affine. A checkpoint says if they were
   */
  public record Recipe(
      boolean scalesValues, boolean standardizes, boolean splitsRows, boolean checksRareColumns) {}

  /** Transforms blocks of rows, in tasks. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Rows(double @Nullable [] factors, @Nullable Standardization change)
      implements Serializable {
    public ExampleBlock apply(ExampleBlock block) {
      ExampleBlock scaled = factors == null ? block : block.scaleColumns(factors);
      return change == null ? scaled : change.apply(scaled);
    }

    /** Returns the statistics of the transformed features. */
    public FeatureStatistics apply(FeatureStatistics features) {
      FeatureStatistics scaled = factors == null ? features : features.scaled(factors);
      return change == null ? scaled : change.apply(scaled);
    }

    public boolean isIdentity() {
      return factors == null && change == null;
    }
  }

  private final @Nullable Recipe recipe;
  private final Rows rows;
  private final Objective original;
  // The objective over the rows times their factors, before the standardization.
  private final Objective scaled;
  private final boolean rescalesWeights;
  private final Objective objective;
  private final boolean hasTrainedStart;

  private FeatureTransform(
      @Nullable Recipe recipe, Rows rows, Objective original, double @Nullable [] weightFactors) {
    this.recipe = recipe;
    this.rows = rows;
    this.original = original;
    this.rescalesWeights = weightFactors != null;
    this.scaled = weightFactors == null ? original : original.ofScaledFeatures(weightFactors);
    this.objective =
        rows.change != null
            ? rows.change.apply(scaled)
            : rescalesWeights ? scaled.withoutUnusedScale() : scaled;
    this.hasTrainedStart = false;
  }

  private FeatureTransform(FeatureTransform other, Objective withStart, boolean isTrained) {
    this.recipe = other.recipe;
    this.rows = other.rows;
    this.original = other.original;
    this.rescalesWeights = other.rescalesWeights;
    this.scaled = other.scaled;
    this.objective = withStart;
    this.hasTrainedStart = isTrained;
  }

  /**
   * Returns the same transform for an objective that starts from a trained model. Its weights are
   * converted, where a standardization would otherwise draw new ones.
   */
  public FeatureTransform withTrainedStart() {
    if (rows.change == null) {
      return new FeatureTransform(this, objective, true);
    }
    double[] start = scaled.initialWeights(0).toArray(scaled.model().numParameters());
    return new FeatureTransform(
        this, objective.startingFrom(rows.change.standardized(start)), true);
  }

  /** Returns the same transform with untrained initial weights, given in the new variables. */
  public FeatureTransform startingFrom(InitialWeights start) {
    return new FeatureTransform(this, objective.startingFrom(start), false);
  }

  public boolean hasTrainedStart() {
    return hasTrainedStart;
  }

  /** Leaves the problem as it is. */
  public static FeatureTransform none(Objective objective) {
    return new FeatureTransform(
        new Recipe(false, false, false, false), new Rows(null, null), objective, null);
  }

  /** Applies a change that was decided elsewhere. */
  public static FeatureTransform standardizedBy(Standardization change, Model model) {
    return new FeatureTransform(
        new Recipe(false, true, false, false),
        new Rows(null, change),
        new Objective(model, 0),
        null);
  }

  /** Multiplies the values by factors that no recipe describes. */
  public static FeatureTransform scaledBy(double[] factors, Objective objective) {
    return new FeatureTransform(null, new Rows(factors, null), objective, factors);
  }

  /**
   * Follows a recipe.
   *
   * @param factors null, or by feature: the objective refers to the values times these. Features
   *     with the factor 0 take no part
   */
  public static FeatureTransform of(
      Recipe recipe, Objective objective, double @Nullable [] factors, DataProfile profile) {
    double[] ofValues = factors;
    double[] ofWeights = null;
    if (factors != null && !recipe.scalesValues) {
      ofValues = unlessOnes(Arrays.stream(factors).map(Math::signum).toArray());
      ofWeights = unlessOnes(Arrays.stream(factors).map(f -> f == 0 ? 1 : 1 / f).toArray());
    }
    Standardization change =
        recipe.standardizes
            ? Standardization.of(
                ofWeights == null ? objective : objective.ofScaledFeatures(ofWeights),
                ofValues == null ? profile : profile.scaled(ofValues),
                recipe.checksRareColumns)
            : null;
    return new FeatureTransform(
        new Recipe(
            factors != null && recipe.scalesValues,
            change != null,
            recipe.splitsRows,
            recipe.checksRareColumns && change != null && change.mayDependOnRareColumns()),
        new Rows(ofValues, change),
        change == null ? objective : change.withInitialIntercept(objective),
        ofWeights);
  }

  /** Returns null if the factors change nothing. */
  public static double @Nullable [] unlessOnes(double[] factors) {
    return Arrays.stream(factors).allMatch(factor -> factor == 1) ? null : factors;
  }

  /** Returns null for a transform from {@link #scaledBy}. */
  public @Nullable Recipe recipe() {
    return recipe;
  }

  public Rows rows() {
    return rows;
  }

  /** Returns true if the scale of the values has moved into the penalty. */
  public boolean rescalesWeights() {
    return rescalesWeights;
  }

  public boolean splitsRows() {
    return recipe != null && recipe.splitsRows;
  }

  public boolean onlyScalesValues() {
    return new Recipe(true, false, false, false).equals(recipe);
  }

  public boolean standardizesColumns() {
    return rows.change != null && rows.change.changesColumns();
  }

  /** Returns the user's objective, with the start that suits the data. */
  public Objective original() {
    return original;
  }

  /** Returns the objective over the transformed rows. */
  public Objective objective() {
    return objective;
  }

  /** Returns σ; the user's objective is σ² times the transformed one. */
  public double labelUnit() {
    return rows.change == null ? 1 : rows.change.labelUnit();
  }

  /** Converts trained weights to the user's variables. */
  public double[] originalWeights(double[] trained) {
    double[] weights = rows.change == null ? trained : rows.change.original(trained);
    return rescalesWeights ? scaled.original(weights) : weights;
  }

  /** Returns what was done for the sake of convergence, or an empty string. */
  public String conditioning() {
    String name = recipe == null ? "scaled" : recipe.standardizes ? "standardized" : "";
    return splitsRows() ? (name.isEmpty() ? "" : name + ", ") + "heavy rows split" : name;
  }

  /** Describes the whole transform. */
  public String describe() {
    String values = recipe != null && recipe.scalesValues ? "scaled as in MLlib" : "";
    String penalty =
        recipe != null && rescalesWeights ? "MLlib's standardization moved into the penalty" : "";
    String conditioning =
        conditioning().isEmpty() && values.isEmpty() ? "as given" : conditioning();
    return Stream.of(values, conditioning, penalty)
        .filter(part -> !part.isEmpty())
        .collect(Collectors.joining(", "));
  }

  /** Returns what the data showed when a standardization was considered. */
  public String reason() {
    String scales = rows.change == null ? "no scale needs correcting" : rows.change.reason();
    return scales + (splitsRows() ? "; a few rows hold most of the weight" : "");
  }
}
