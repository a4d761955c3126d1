package dev.triptych.core.model;

import static dev.triptych.core.Arguments.check;

import java.io.Serializable;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A quadratic penalty that stands for rows which a fit does not see: gᵀd + ½ dᵀA d, with d = w − c.
 * A is a diagonal plus an optional dense matrix. Immutable; the arrays are not copied.
 *
 * @param center c
 * @param slope g
 * @param diagonal of A
 * @param coupling the rest of A as a symmetric matrix with a zero diagonal, or null
 */
@SuppressWarnings("ArrayRecordComponent")
public record Prior(
    double[] center, double[] slope, double[] diagonal, double @Nullable [] coupling)
    implements Serializable {
  double value(double[] weights) {
    double sum = 0;
    for (int p = 0; p < center.length; p++) {
      sum += (weights[p] - center[p]) * (slope[p] + derivative(weights, p)) / 2;
    }
    return sum;
  }

  /** Returns the derivative by parameter p. */
  public double derivative(double[] weights, int p) {
    double sum = uncoupledDerivative(weights[p], p);
    for (int r = 0; coupling != null && r < center.length; r++) {
      sum += coupling[p * center.length + r] * (weights[r] - center[r]);
    }
    return sum;
  }

  double uncoupledDerivative(double weight, int p) {
    return slope[p] + diagonal[p] * (weight - center[p]);
  }

  Prior restrictedTo(int[] parameters) {
    check(coupling == null, "a coupled prior needs all weights");
    return new Prior(
        pick(center, parameters), pick(slope, parameters), pick(diagonal, parameters), null);
  }

  private static double[] pick(double[] values, int[] positions) {
    return Arrays.stream(positions).mapToDouble(p -> values[p]).toArray();
  }
}
