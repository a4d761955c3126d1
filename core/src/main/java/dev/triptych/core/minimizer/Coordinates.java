package dev.triptych.core.minimizer;

import dev.triptych.core.minimizer.Lbfgs.Evaluation;
import java.io.Serializable;

/**
 * The weights of an objective as a function of others, u, in which it is rounder, so that L-BFGS
 * needs fewer passes. The objective stays the same one, penalty included. Without a method of its
 * own u is w. Immutable and thread-safe.
 */
public interface Coordinates extends Serializable {
  /** w of u; a copy. */
  default double[] weights(double[] u) {
    return u.clone();
  }

  /** u of w: where to start; a copy. */
  default double[] coordinates(double[] w) {
    return w.clone();
  }

  /** The objective of w as one of u. */
  default Evaluation of(Evaluation objective) {
    return objective;
  }

  /** c′ of c, so that Σ_j c_j |w_j| = Σ_j c′_j |u_j|, where each weight has its own coordinate. */
  default double[] l1(double[] ofWeights) {
    return ofWeights;
  }

  /** Of the gradient along u: the first step worth a try; 0 if that is not known. */
  default double firstStep() {
    return 0;
  }

  /** The weights themselves. */
  record Weights() implements Coordinates {}
}
