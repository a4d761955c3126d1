package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.incremental.Inheritance;
import dev.triptych.core.model.Model;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.spark.ml.linalg.Matrix;
import org.apache.spark.ml.linalg.SparseMatrix;
import org.apache.spark.ml.linalg.SparseVector;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;

/**
 * An estimator's initial model, as its learner needs it. Internal; public for the subpackages.
 *
 * @param numClasses 0 for a regression
 * @param weights converts it to the learner's kind of model, or says why it does not suit
 */
public record InitialState(int numClasses, Function<Model, Inheritance> weights) {

  /** Describes a linear model with one score. */
  public static InitialState ofLinear(Vector coefficients, double intercept) {
    SparseVector stored = coefficients.toSparse();
    Matrix row =
        new SparseMatrix(
            1,
            stored.size(),
            new int[] {0, stored.indices().length},
            stored.indices(),
            stored.values(),
            true);
    return ofLinear(0, row, Vectors.dense(intercept));
  }

  /** Describes a linear model with a row of coefficients for each score. */
  public static InitialState ofLinear(int numClasses, Matrix coefficients, Vector intercepts) {
    return new InitialState(
        numClasses, kind -> linear(kind, coefficients.toSparseColMajor(), intercepts));
  }

  private static Inheritance linear(Model kind, SparseMatrix coefficients, Vector intercepts) {
    int width = kind.parametersPerFeature();
    require(
        coefficients.numRows() == width,
        "expected an initial model with %d rows of coefficients, got %d; set family as for that model, and keep its classes",
        width,
        coefficients.numRows());
    require(
        kind.hasIntercepts() || intercepts.numNonzeros() == 0,
        "expected an initial model without an intercept; set fitIntercept as for that model");
    int[] starts = coefficients.colPtrs();
    long[] keys =
        IntStream.range(0, coefficients.numCols())
            .filter(j -> starts[j] < starts[j + 1])
            .asLongStream()
            .toArray();
    double[] weights = new double[kind.withNumFeatures(keys.length).numParameters()];
    for (int k = 0; k < keys.length; k++) {
      for (int at = starts[(int) keys[k]]; at < starts[(int) keys[k] + 1]; at++) {
        weights[k * width + coefficients.rowIndices()[at]] = coefficients.values()[at];
      }
    }
    System.arraycopy(
        intercepts.toArray(),
        0,
        weights,
        keys.length * width,
        weights.length - keys.length * width);
    return new Inheritance(coefficients.numCols(), keys, weights);
  }
}
