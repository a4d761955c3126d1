package dev.triptych.core.plan;

import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.model.WeightDecay;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link Request} that concerns overfitting.
 *
 * @param isFlexible whether the model gets safeguards by default: a factorization machine, a matrix
 *     factorization or a network
 * @param hasValidationRows whether the user supplies them
 * @param validationFraction of the training rows, to hold out; 0 for none
 * @param weightDecay replaces the objective's own penalty, if given
 * @param isPenaltySet whether the planner may not choose a weight decay
 * @param isAlgorithmSet whether sync mode must keep its algorithm
 * @param maxPasses MLlib's {@code maxIter}, if it is set
 * @param target ends the run once the validation rows reach it
 */
public record Generalization(
    boolean isFlexible,
    boolean hasValidationRows,
    @Nullable Double validationFraction,
    @Nullable WeightDecay weightDecay,
    boolean isPenaltySet,
    boolean isAlgorithmSet,
    @Nullable Integer maxPasses,
    @Nullable QualityTarget target) {
  /** Minimizes the objective as it is given, on all rows. */
  public static final Generalization NONE =
      new Generalization(false, false, null, null, true, true, null, null);

  /** Leaves the planner neither the penalty nor held-out rows to choose. */
  public Generalization fixed(boolean keepsWeightDecay) {
    return new Generalization(
        isFlexible,
        hasValidationRows,
        Objects.requireNonNullElse(validationFraction, 0.0),
        keepsWeightDecay ? weightDecay : null,
        true,
        isAlgorithmSet,
        maxPasses,
        target);
  }

  /** Keeps only the validation that the user asked for. */
  Generalization withoutSafeguards() {
    return new Generalization(
        false, hasValidationRows, validationFraction, null, true, true, null, target);
  }
}
