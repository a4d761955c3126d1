package dev.triptych.core.plan;

import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AutoStepSize;
import dev.triptych.core.optimizer.StepSizeProbe;
import java.util.Objects;

/** An objective with its data, both in the variables that training uses. Not thread-safe. */
public final class Workload {
  private final Objective objective;
  private final DataSummary data;
  private final long seed;
  private double tunedStepSize = Double.NaN;

  /** The seed is that of the step-size search, which all plans for this workload share. */
  public Workload(Objective objective, DataSummary data, long seed) {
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

  boolean isConvex() {
    return Standardization.isAffine(objective.model());
  }

  ExampleBlock sample() {
    return Objects.requireNonNull(data.sample(), "the summary has no sample");
  }

  /** Returns the step size of averaged AdaGrad that is best in short trials on the sample. */
  public double tunedStepSize() {
    if (Double.isNaN(tunedStepSize)) {
      double first = AutoStepSize.of("adagrad", 1, data.meanSquaredNorm(), data.valuesPerRow());
      tunedStepSize = StepSizeProbe.findWithoutSaturation(objective, sample(), first, seed);
    }
    return tunedStepSize;
  }
}
