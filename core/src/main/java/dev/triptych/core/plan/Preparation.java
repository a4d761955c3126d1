package dev.triptych.core.plan;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.LabelSums;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Optimizer;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What happens to the rows before training: at most one transform, into at most one new cache. */
public record Preparation(Choice<FeatureTransform> transform, Storage storage) {
  /** How the rows are cached. */
  public enum Storage {
    ROW_ORDER,
    COLUMN_ORDER,
    /** Unscaled, because sparse values compress better so, and scaling once per epoch is cheap. */
    SCALED_ON_READ
  }

  /** L-BFGS has its own preconditioner, which is enough up to this offset or size. */
  private static final double EXTREME = 100;

  /** An intercept reaches odds up to these in its first steps. */
  private static final double EVEN_ODDS = 10;

  /** Prepares the data with a transform that is already decided. */
  public static Preparation with(
      Choice<FeatureTransform> transform, Request request, DataSummary data) {
    Objective objective = transform.value().objective();
    if (request.method().isLbfgs()
        && !request.method().isModelParallel()
        && !LbfgsPlan.mayWarmStart(request, objective, data)
        && repaysColumnOrder(request, objective, data)) {
      return new Preparation(transform, Storage.COLUMN_ORDER);
    }
    boolean scalesOnRead =
        transform.value().onlyScalesValues()
            && request.method().family().drawsMiniBatches()
            && data.density() < 0.5
            && !CostModel.isSmallShare(data.numStored(), data.numWorkers());
    return new Preparation(transform, scalesOnRead ? Storage.SCALED_ON_READ : Storage.ROW_ORDER);
  }

  /** Returns the preparation for a trainer that reads only rows, as the simulator does. */
  public Preparation inRowOrder() {
    return storage == Storage.COLUMN_ORDER ? new Preparation(transform, Storage.ROW_ORDER) : this;
  }

  /** See {@link FeatureTransform#withTrainedStart}. */
  public Preparation withTrainedStart() {
    return new Preparation(
        new Choice<>(transform.value().withTrainedStart(), transform.reason()), storage);
  }

  /**
   * Starts a model of a rare class at its base rate. From even odds, the first gradients would be
   * so large that AdaGrad's later steps could not get there.
   */
  public Preparation fromBaseRate(Supplier<LabelSums> labels, long seed) {
    Objective objective = transform.value().objective();
    Model model = objective.model();
    if (model.labelKind() != LabelKind.BINARY || objective.hasGivenStart()) {
      return this;
    }
    LabelSums sums = labels.get();
    double[] constant =
        Math.abs(sums.constantScore(0) - ModelFamily.of(model).offset()) > Math.log(EVEN_ODDS)
            ? ModelFamily.of(model).constantWeights(sums)
            : null;
    int at = model.numPenalized();
    if (constant == null || at == constant.length) {
      return this;
    }
    InitialWeights start =
        InitialWeights.WithIntercept.of(
            (InitialWeights.Drawn) objective.initialWeights(seed),
            at,
            FeatureStatistics.rounded(1, constant[at]));
    return new Preparation(
        new Choice<>(transform.value().startingFrom(start), transform.reason()), storage);
  }

  /**
   * Returns true if full passes are faster in column order, which reads the weights in sequence,
   * and L-BFGS makes enough of them.
   */
  static boolean repaysColumnOrder(Request request, Objective objective, DataSummary data) {
    Model model = objective.model();
    return ModelFamily.of(model).has(ModelFamily.Trait.LINEAR)
        && !CostModel.isTiny(model.numFeatures())
        && model.numFeatures() <= data.numStored()
        && 2 * data.numStored() < data.numRows() * model.numFeatures()
        && MainRun.gradientShare(request.limits(), objective, data) == 0;
  }

  static Choice<FeatureTransform> transform(
      Request request, Objective objective, double @Nullable [] factors, DataSummary data) {
    if (request.method().isSharded()) {
      return new Choice<>(FeatureTransform.none(objective), "each worker scales its own weights");
    }
    Model model = objective.model();
    DataProfile profile = Objects.requireNonNull(data.profile());
    // Unchanged sparse values compress, and the preconditioner makes up for their scale.
    boolean scalesValues =
        factors != null
            && !(request.method().isLbfgs()
                && data.density() < 0.5
                && (model.hasIntercepts()
                    ? !CostModel.isTiny(model.numFeatures())
                    : CostModel.isWide(model.numFeatures())));
    String obstacle = obstacleToStandardizing(request, objective);
    boolean splitsRows =
        obstacle == null
            && request.needsSample()
            && !data.layout().inPlace().value()
            && profile.hasHeavyTailedWeights();
    if (obstacle == null
        && request.method().isLbfgs()
        && request.maxLocalPasses() == 0
        && !request.rows().areShared()
        && ModelFamily.of(model).has(ModelFamily.Trait.CONVEX)
        && !hasExtremeColumn(model, data.features(), scalesValues ? factors : null)) {
      obstacle = "L-BFGS needs no more";
    }
    FeatureTransform.Recipe recipe =
        new FeatureTransform.Recipe(scalesValues, obstacle == null, splitsRows, true);
    FeatureTransform transform = FeatureTransform.of(recipe, objective, factors, profile);
    if (scalesValues && transform.standardizesColumns()) {
      // Standardizing would undo the scaling, as on one-hot data, so start from the given values.
      transform =
          FeatureTransform.of(
              new FeatureTransform.Recipe(false, true, splitsRows, true),
              objective,
              factors,
              profile);
    }
    if (request.method().family() == Method.Family.SHARED_MEMORY) {
      return new Choice<>(
          FeatureTransform.none(transform.original()), "shared memory has no per-feature penalty");
    }
    return new Choice<>(transform, obstacle != null ? obstacle : transform.reason());
  }

  private static @Nullable String obstacleToStandardizing(Request request, Objective objective) {
    Model model = objective.model();
    Optimizer optimizer = request.steps().optimizer();
    if (objective.isOfScaledFeatures()) {
      return "the objective has its own scale";
    } else if (request.steps().stepSize() != null) {
      return "the step size refers to these values";
    } else if (optimizer != null && optimizer.ownsWeights()) {
      return "the optimizer's own penalties refer to these values";
    } else if (optimizer != null && !CostModel.isTiny(model.numParameters())) {
      return "standardizing would make this optimizer's messages dense";
    }
    return request.collectsWeights(model.numParameters())
        ? null
        : "too many weights to convert on the driver";
  }

  private static boolean hasExtremeColumn(
      Model model, @Nullable FeatureStatistics features, double @Nullable [] factors) {
    for (int j = 0; features != null && j < features.numFeatures(); j++) {
      double factor = factors == null ? 1 : factors[j];
      double mean = factor * Math.abs(features.mean(j));
      double deviation = factor * features.standardDeviation(j);
      double largest = factor * Math.max(features.max(j), -features.min(j));
      boolean isExtreme =
          model.hasIntercepts()
              ? mean > EXTREME * deviation
              : mean + deviation > EXTREME || largest < 1 / EXTREME;
      if (deviation > 0 && isExtreme) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns true if the driver should get the weights of a run that could save them from elsewhere.
   * A wide model stays away from it, unless its mini-batches would stall without a standardization.
   *
   * @param someRows only read for a wide model
   */
  public static boolean needsDriver(Request request, Model model, Supplier<ExampleBlock> someRows) {
    if (request.collectsWeights(model.numParameters())) {
      return true;
    } else if (!request.method().family().drawsMiniBatches()
        || request.steps().stepSize() != null
        || request.steps().optimizer() != null) {
      return false;
    }
    ExampleBlock sample = someRows.get();
    if (sample.numStored() == 0) {
      return false;
    }
    ExampleBlock rows = sample.isDense() ? sample : CompactBlock.of(sample).rows();
    DataProfile profile = new DataProfile(rows.numFeatures());
    profile.add(rows);
    return profile.hasLargeColumn();
  }
}
