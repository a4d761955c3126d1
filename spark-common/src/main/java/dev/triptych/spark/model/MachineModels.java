package dev.triptych.spark.model;

import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.loss.Loss.LabelKind;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.ml.linalg.DenseMatrix;
import org.apache.spark.ml.linalg.Matrix;
import org.apache.spark.ml.linalg.SparseMatrix;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.regression.FMRegressionModel;

/** Makes MLlib's models of a factorization machine. */
final class MachineModels {
  /** MLlib predicts faster with dense factors, which are small enough up to this many. */
  private static final long MAX_ALWAYS_DENSE = 1 << 23;

  private MachineModels() {}

  /** A classifier where labels are −1 and +1, else a regression. */
  static Model<?> of(String uid, FactorizationMachine model, double[] weights) {
    int numFeatures = model.numFeatures();
    int numFactors = model.numFactors();
    int perFeature = model.parametersPerFeature();
    double[] linear = new double[numFeatures];
    double[] factors = new double[numFeatures * numFactors];
    for (int j = 0; j < numFeatures; j++) {
      linear[j] = model.hasLinear() ? weights[j * perFeature] : 0;
      System.arraycopy(
          weights, (j + 1) * perFeature - numFactors, factors, j * numFactors, numFactors);
    }
    return create(
        uid,
        model.labelKind() == LabelKind.BINARY,
        model.offset() + (model.hasIntercept() ? weights[model.numPenalized()] : 0),
        Vectors.dense(linear),
        new DenseMatrix(numFeatures, numFactors, factors, true));
  }

  /** Returns the model over all features, given one over only these ascending ones. */
  static Model<?> widened(Model<?> model, int[] features, int numFeatures) {
    if (model instanceof FMClassificationModel m) {
      return widened(m.uid(), true, m.intercept(), m.linear(), m.factors(), features, numFeatures);
    }
    FMRegressionModel m = (FMRegressionModel) model;
    return widened(m.uid(), false, m.intercept(), m.linear(), m.factors(), features, numFeatures);
  }

  private static Model<?> widened(
      String uid,
      boolean hasClasses,
      double intercept,
      Vector linear,
      Matrix factors,
      int[] features,
      int numFeatures) {
    Vector allLinear = Vectors.sparse(numFeatures, features, linear.toArray());
    int numFactors = factors.numCols();
    if ((long) numFeatures * numFactors <= MAX_ALWAYS_DENSE || features.length >= numFeatures / 2) {
      double[] trained = factors.toDenseRowMajor().values();
      double[] all = new double[Math.multiplyExact(numFeatures, numFactors)];
      for (int k = 0; k < features.length; k++) {
        System.arraycopy(trained, k * numFactors, all, features[k] * numFactors, numFactors);
      }
      return create(
          uid,
          hasClasses,
          intercept,
          allLinear.toDense(),
          new DenseMatrix(numFeatures, numFactors, all, true));
    }
    SparseMatrix used = factors.toSparseRowMajor();
    int[] starts = new int[numFeatures + 1];
    for (int k = 0; k < features.length; k++) {
      starts[features[k] + 1] = used.colPtrs()[k + 1] - used.colPtrs()[k];
    }
    for (int j = 0; j < numFeatures; j++) {
      starts[j + 1] += starts[j];
    }
    Matrix allFactors =
        new SparseMatrix(
            numFeatures, used.numCols(), starts, used.rowIndices(), used.values(), true);
    return create(uid, hasClasses, intercept, allLinear, allFactors);
  }

  private static Model<?> create(
      String uid, boolean hasClasses, double intercept, Vector linear, Matrix factors) {
    if (hasClasses) {
      FMClassificationModel classifier = new FMClassificationModel(uid, intercept, linear, factors);
      return (FMClassificationModel) classifier.set(classifier.factorSize(), factors.numCols());
    }
    FMRegressionModel regression = new FMRegressionModel(uid, intercept, linear, factors);
    return (FMRegressionModel) regression.set(regression.factorSize(), factors.numCols());
  }
}
