package dev.triptych.ml.regression;

import dev.triptych.core.data.FeatureStatistics;

/**
 * Half the unit deviance of a family and link. MLlib's own cannot guide a line search, because it
 * clips means, and Tweedie labels below 0.1.
 */
interface Deviance extends RowLoss {
  /** MLlib's models predict no mean closer than this to the end of its range. */
  double SMALLEST_MEAN = 1e-16;

  /** Returns the linear predictor of a mean. */
  double link(double mean);

  /** Returns the best constant prediction, or a valid one if the link cannot produce that. */
  double constant(FeatureStatistics labels);

  /** Returns a mean near the label whose linear predictor is finite. */
  double near(double label, double constant);

  /** Returns true if the curvature equals the information. */
  boolean isCanonical();

  /** Returns true if adding to the predictor scales a mean or odds, so that it has no unit. */
  boolean isLogarithmic();

  boolean needsPositivePredictor();

  /** Returns a deviance that keeps means from 0, as labels of this size would, if there is one. */
  default Deviance withBarrier(double smallestLabel) {
    return this;
  }
}
