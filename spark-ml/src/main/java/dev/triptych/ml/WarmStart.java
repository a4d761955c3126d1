package dev.triptych.ml;

import dev.triptych.core.model.Model;
import dev.triptych.core.optimizer.Optimizers;
import java.util.Arrays;
import org.apache.spark.ml.linalg.DenseMatrix;
import org.apache.spark.ml.linalg.Matrix;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Weights to start from, out of a linear model of MLlib's. */
public final class WarmStart {
  private static final Logger LOG = LoggerFactory.getLogger(WarmStart.class);

  private WarmStart() {}

  /**
   * Coefficients of 0 and this intercept: from 0, labels far away would hide the features. Null
   * where the model has no intercept, or the optimizer has to start at 0.
   */
  public static double @Nullable [] at(double intercept, Model model, ModeParams<?> params) {
    if (!model.hasIntercepts() || startsAtZero(params)) {
      return null;
    }
    double[] weights = new double[model.numParameters()];
    weights[model.numFeatures()] = intercept;
    return weights;
  }

  /** Returns true if the optimizer computes the weights from its own state, which starts at 0. */
  public static boolean startsAtZero(ModeParams<?> params) {
    boolean isLbfgs = params.allowsLbfgs();
    return !isLbfgs
        && params.isSet(params.optimizer())
        && Optimizers.byName(params.getOptimizer()).orElseThrow().ownsWeights();
  }

  /** As {@link #of(Model, Matrix, Vector)}, from a model with one score. */
  public static double @Nullable [] of(Model model, Vector coefficients, double intercept) {
    Matrix row = new DenseMatrix(1, coefficients.size(), coefficients.toArray());
    return of(model, row, Vectors.dense(intercept));
  }

  /**
   * The weights of {@code model} that MLlib's coefficients and intercepts are; null, and a warning
   * in MLlib's words, when their shape is another.
   *
   * @param coefficients one row, or one for each class
   */
  public static double @Nullable [] of(Model model, Matrix coefficients, Vector intercepts) {
    if (coefficients.numRows() != model.parametersPerFeature()
        || coefficients.numCols() != model.numFeatures()) {
      LOG.warn(
          "Initial coefficients will be ignored! Its dimensions ({}, {}) did not match the expected"
              + " size ({}, {})",
          coefficients.numRows(),
          coefficients.numCols(),
          model.parametersPerFeature(),
          model.numFeatures());
      return null;
    }
    // By column, MLlib's matrix is laid out as our weights.
    double[] weights = Arrays.copyOf(coefficients.toArray(), model.numParameters());
    if (model.hasIntercepts()) {
      System.arraycopy(
          intercepts.toArray(), 0, weights, model.numFeatureParameters(), intercepts.size());
    }
    return weights;
  }
}
