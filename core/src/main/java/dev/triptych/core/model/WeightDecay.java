package dev.triptych.core.model;

import static dev.triptych.core.Arguments.check;

import java.io.Serializable;

/**
 * A penalty on the weights that a row of a factorization machine uses. Each row's loss includes ½
 * Σ_j x_j² (γ ‖v_j‖² + β w_j²), whatever the scale of the features.
 *
 * @param ofFactors γ, in the unit of the label
 * @param ofLinear β
 */
public record WeightDecay(double ofFactors, double ofLinear) implements Serializable {
  public static final WeightDecay NONE = new WeightDecay(0, 0);

  public WeightDecay {
    check(
        ofFactors >= 0 && ofLinear >= 0 && Double.isFinite(ofFactors + ofLinear),
        "a weight decay must be finite and not negative, got %s and %s",
        ofFactors,
        ofLinear);
  }

  public boolean isNone() {
    return ofFactors == 0 && ofLinear == 0;
  }
}
