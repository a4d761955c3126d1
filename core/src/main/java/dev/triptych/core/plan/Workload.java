package dev.triptych.core.plan;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.Objective;
import java.util.Objects;
import java.util.function.DoubleSupplier;
import java.util.stream.IntStream;

/** An objective with its data, both in the variables that training uses. Not thread-safe. */
public final class Workload {
  private final Objective objective;
  private final DataSummary data;
  private final long seed;
  private final DoubleSupplier countInverseFrequency;
  private double tunedStepSize = Double.NaN;

  /**
   * Creates a workload, whose plans share one step-size search with this seed.
   *
   * @param countInverseFrequency finds 1 over the share of rows with the rarest feature. Only some
   *     explicit optimizers need it, and only if the summary has no feature statistics
   */
  public Workload(
      Objective objective, DataSummary data, long seed, DoubleSupplier countInverseFrequency) {
    this.countInverseFrequency = countInverseFrequency;
    this.objective = objective;
    this.data = data;
    this.seed = seed;
  }

  public Objective objective() {
    return objective;
  }

  public DataSummary data() {
    return data;
  }

  int numWeights() {
    return objective.model().numParameters();
  }

  ModelFamily family() {
    return ModelFamily.of(objective.model());
  }

  boolean isConvex() {
    return family().has(ModelFamily.Trait.CONVEX);
  }

  double maxInverseFrequency() {
    FeatureStatistics features = data.features();
    if (features == null) {
      return countInverseFrequency.getAsDouble();
    }
    long rarest =
        IntStream.range(0, features.numFeatures())
            .mapToLong(features::count)
            .filter(count -> count > 0)
            .min()
            .orElse(1);
    return (double) data.numRows() / (double) rarest;
  }

  public ExampleBlock sample() {
    return Objects.requireNonNull(data.sample(), "the summary has no sample");
  }

  /**
   * Returns true if a step size from trials needs a margin. Large mini-batches move correlated
   * weights in unison, and one exponentially large gradient then stalls AdaGrad for good.
   */
  boolean mayOvershoot() {
    return objective.model().labelKind() == LabelKind.COUNT
        && CostModel.isLongPass(data.numStored());
  }

  /** Returns the reason for {@link #tunedStepSize}. */
  String trials() {
    return Choice.text(
        "best in trials on %,d rows%s",
        sample().numRows(), mayOvershoot() ? ", halved because rates grow exponentially" : "");
  }

  /** Returns the step size of averaged AdaGrad that is best in short trials on the sample. */
  public double tunedStepSize() {
    if (Double.isNaN(tunedStepSize)) {
      double first = AutoStepSize.of("adagrad", 1, data.meanSquaredNorm(), data.valuesPerRow());
      tunedStepSize =
          StepSizeProbe.find(objective, sample(), first, seed, family().fittedLoss())
              / (mayOvershoot() ? 2 : 1);
    }
    return tunedStepSize;
  }
}
