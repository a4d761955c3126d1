package dev.triptych.ml.sweep;

import dev.triptych.ml.sweep.Problem.Example;
import java.util.List;
import org.apache.commons.math3.linear.Array2DRowRealMatrix;
import org.apache.commons.math3.linear.ArrayRealVector;
import org.apache.commons.math3.linear.LUDecomposition;
import org.apache.commons.math3.linear.RealVector;
import org.apache.commons.math3.stat.descriptive.SummaryStatistics;
import org.apache.spark.ml.linalg.DenseVector;
import org.apache.spark.ml.linalg.SparseVector;
import org.apache.spark.ml.linalg.Vector;

/**
 * MLlib's convex objectives and their minima, by Newton steps that share no code with the product.
 */
final class Optimum {
  private final ConvexSubject subject;
  private final List<Example> examples;
  private final double regParam;
  private final int size;
  private final double[] means;
  private final double[] deviations;
  private final List<SparseVector> rows;

  Optimum(ConvexSubject subject, List<Example> examples, double regParam) {
    this.subject = subject;
    this.examples = examples;
    this.regParam = regParam;
    size = examples.get(0).features().size();
    means = new double[size];
    deviations = new double[size];
    for (int j = 0; j < size; j++) {
      SummaryStatistics column = new SummaryStatistics();
      for (Example example : examples) {
        column.addValue(example.features().apply(j));
      }
      means[j] = examples.get(0).features() instanceof DenseVector ? column.getMean() : 0;
      deviations[j] = column.getStandardDeviation();
    }
    rows = examples.stream().map(example -> standardized(example.features())).toList();
  }

  private SparseVector standardized(Vector features) {
    double[] values = new double[size + 1];
    for (int j = 0; j < size; j++) {
      values[j] = deviations[j] > 0 ? (features.apply(j) - means[j]) / deviations[j] : 0;
    }
    values[size] = 1;
    return new DenseVector(values).toSparse();
  }

  /** Returns the objective of a fitted model. */
  double objective(Vector coefficients, double intercept) {
    RealVector weights = new ArrayRealVector(size + 1);
    weights.setEntry(size, intercept + coefficients.dot(new DenseVector(means)));
    for (int j = 0; j < size; j++) {
      weights.setEntry(j, coefficients.apply(j) * deviations[j]);
    }
    return objective(weights, 0);
  }

  private double objective(RealVector weights, double smoothing) {
    Vector point = new DenseVector(weights.toArray());
    double sum = 0;
    for (int i = 0; i < rows.size(); i++) {
      sum += subject.terms(rows.get(i).dot(point), examples.get(i).label(), smoothing)[0];
    }
    return sum / rows.size() + regParam / 2 * Math.pow(weights.getSubVector(0, size).getNorm(), 2);
  }

  double minimum() {
    RealVector weights = new ArrayRealVector(size + 1);
    for (double smoothing = 1; smoothing > 1e-6; smoothing /= 5) {
      for (int step = 0; step < 30; step++) {
        double before = objective(weights, smoothing);
        RealVector change = newtonStep(weights, smoothing);
        for (int k = 0;
            k < 60 && !(objective(weights.subtract(change), smoothing) <= before);
            k++) {
          change.mapDivideToSelf(2);
        }
        weights = weights.subtract(change);
        if (before - objective(weights, smoothing) < 1e-7 * before + 1e-9) {
          break;
        }
      }
    }
    return objective(weights, 0);
  }

  private RealVector newtonStep(RealVector weights, double smoothing) {
    Vector point = new DenseVector(weights.toArray());
    double[] gradient = new double[size + 1];
    double[][] hessian = new double[size + 1][size + 1];
    for (int i = 0; i < rows.size(); i++) {
      int[] at = rows.get(i).indices();
      double[] x = rows.get(i).values();
      double[] terms = subject.terms(rows.get(i).dot(point), examples.get(i).label(), smoothing);
      for (int a = 0; a < at.length; a++) {
        gradient[at[a]] += terms[1] * x[a] / rows.size();
        double curvature = terms[2] * x[a] / rows.size();
        double[] lower = hessian[at[a]];
        // Subnormal products are slow, and add nothing.
        for (int b = 0; Math.abs(curvature) > 1e-200 && b <= a; b++) {
          lower[at[b]] += curvature * x[b];
        }
      }
    }
    for (int j = 0; j <= size; j++) {
      double penalty = j < size ? regParam : 0;
      gradient[j] += penalty * weights.getEntry(j);
      hessian[j][j] += penalty + 1e-12 * (hessian[j][j] + 1e-3);
      for (int k = 0; k < j; k++) {
        hessian[k][j] = hessian[j][k];
      }
    }
    return new LUDecomposition(new Array2DRowRealMatrix(hessian, false), 0)
        .getSolver()
        .solve(new ArrayRealVector(gradient));
  }
}
