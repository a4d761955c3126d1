package dev.triptych.core.plan;

import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.model.WeightDecay;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link Request} that concerns overfitting.
 *
 * @param canOverfit whether the model gets safeguards by default: a factorization machine, a matrix
 *     factorization or a network
 * @param hasValidationRows whether the user supplies them
 * @param validationFraction of the training rows, to hold out; 0 for none
 * @param weightDecay replaces the objective's own penalty, if given
 * @param isPenaltySet whether the planner may not choose a weight decay
 * @param isAlgorithmSet whether sync mode must keep its algorithm
 * @param maxPasses MLlib's {@code maxIter}, if it is set
 * @param target ends the run once the validation rows reach it
 */
public record ValidationRequest(
    boolean canOverfit,
    boolean hasValidationRows,
    @Nullable Double validationFraction,
    @Nullable WeightDecay weightDecay,
    boolean isPenaltySet,
    boolean isAlgorithmSet,
    @Nullable Integer maxPasses,
    @Nullable QualityTarget target,
    Rules rules) {

  /** The rules that a fit follows. A resumed fit keeps those of its checkpoint. */
  public enum Rules {
    CURRENT,
    /** No linear model is tried. */
    STORED,
    /** Nothing prevents overfitting. */
    STORED_WITHOUT_SAFEGUARDS
  }

  /** Creates the request of a fit under today's rules. */
  public ValidationRequest(
      boolean canOverfit,
      boolean hasValidationRows,
      @Nullable Double validationFraction,
      @Nullable WeightDecay weightDecay,
      boolean isPenaltySet,
      boolean isAlgorithmSet,
      @Nullable Integer maxPasses,
      @Nullable QualityTarget target) {
    this(
        canOverfit,
        hasValidationRows,
        validationFraction,
        weightDecay,
        isPenaltySet,
        isAlgorithmSet,
        maxPasses,
        target,
        Rules.CURRENT);
  }

  /** Minimizes the objective as it is given, on all rows. */
  public static final ValidationRequest NONE =
      new ValidationRequest(false, false, null, null, true, true, null, null);

  /** Leaves the planner neither the penalty nor held-out rows to choose. */
  public ValidationRequest fixed(boolean keepsWeightDecay) {
    return new ValidationRequest(
        canOverfit,
        hasValidationRows,
        Objects.requireNonNullElse(validationFraction, 0.0),
        keepsWeightDecay ? weightDecay : null,
        true,
        isAlgorithmSet,
        maxPasses,
        target,
        rules);
  }

  /** Returns the request of a fit that keeps the rules of its checkpoint. */
  public ValidationRequest with(Rules stored) {
    return new ValidationRequest(
        canOverfit,
        hasValidationRows,
        validationFraction,
        weightDecay,
        isPenaltySet,
        isAlgorithmSet,
        maxPasses,
        target,
        stored);
  }

  /** Keeps only the validation that the user asked for. */
  ValidationRequest withoutSafeguards() {
    return new ValidationRequest(
        false, hasValidationRows, validationFraction, null, true, true, null, target);
  }
}
