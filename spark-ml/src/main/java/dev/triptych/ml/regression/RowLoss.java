package dev.triptych.ml.regression;

import java.io.Serializable;

/** The loss of one row of weight 1, as a function of its linear predictor η, offset included. */
interface RowLoss extends Serializable {

  /** Overwrites the terms. */
  void evaluate(double label, double predictor, Terms terms);

  /** A loss and its derivatives with respect to η. */
  final class Terms {
    /** Not finite if η is outside the domain. */
    double loss;

    double slope;
    double curvature;

    /** The expected curvature, which is the working weight of Fisher scoring. */
    double information;

    double informationSlope;

    /** The squared size of η for the purpose of rounding errors. */
    double squaredScale;

    /** Sets the terms of a loss whose curvature does not depend on the label. */
    void set(double newLoss, double newSlope, double newCurvature) {
      loss = newLoss;
      slope = newSlope;
      curvature = newCurvature;
      information = newCurvature;
      informationSlope = 0;
      squaredScale = 0;
    }

    void setSquaredError(double error) {
      set(error * error / 2, error, 1);
    }

    /**
     * Derives the curvature and the slope of the information in an exponential family.
     *
     * @param linkRate the derivative of log |dμ/dη|
     * @param varianceRate the derivative of log V(μ)
     */
    void differentiate(double linkRate, double varianceRate) {
      curvature = information + slope * (linkRate - varianceRate);
      informationSlope = information * (2 * linkRate - varianceRate);
    }
  }
}
