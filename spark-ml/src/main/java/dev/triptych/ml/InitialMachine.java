package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.spark.model.MllibModels;
import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.linalg.Matrix;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.regression.FactorizationMachinesParams;

/** The factorization machine that a fit starts from. Internal; public for the subpackages. */
public record InitialMachine(double intercept, Vector linear, Matrix factors) {

  /** Returns the machine that the params define. Its uniform draw has their deviation. */
  public static FactorizationMachine of(
      FactorizationMachinesParams params, Loss loss, int numFeatures) {
    return new FactorizationMachine(
        loss,
        numFeatures,
        params.getFactorSize(),
        params.getFitLinear(),
        params.getFitIntercept(),
        0,
        Math.sqrt(3) * params.getInitStd(),
        WeightDecay.NONE);
  }

  /** Trains an objective over the columns of the rows, starting from this model. */
  public Solver<Fit> solver(ModeParams<?> params, DatasetRows rows, Objective objective) {
    FactorizationMachine machine = (FactorizationMachine) objective.model();
    DatasetStatistics statistics = rows.statistics();
    require(
        factors.numRows() == statistics.numFeatures() && factors.numCols() == machine.numFactors(),
        "%s: expected an initial model of %d features and %d factors, got %d and %d; use its features and factorSize, or fit without it",
        params.uid(),
        statistics.numFeatures(),
        machine.numFactors(),
        factors.numRows(),
        factors.numCols());
    require(
        (machine.hasLinear() || linear.numNonzeros() == 0)
            && (machine.hasIntercept() || intercept == 0),
        "%s: expected an initial model without the terms that fitLinear and fitIntercept turn off; set both as for that model, or fit without it",
        params.uid());
    require(
        !statistics.hasOnlyConstantFeatures(),
        "%s: expected a feature that varies, to continue the initial model; add rows, or fit without it",
        params.uid());
    int[] columns = rows.columns();
    double[] start =
        weights(machine, columns == null ? IntStream.range(0, linear.size()).toArray() : columns);
    drawNewFactors(start, machine, statistics, params.getSeed());
    return Fit.continuing(params, rows, objective, start);
  }

  /** Returns the model's weights of some features, in the layout of a machine of that many. */
  private double[] weights(FactorizationMachine machine, int[] features) {
    int width = machine.parametersPerFeature();
    double[] weights = new double[machine.numParameters()];
    for (int k = 0; k < features.length; k++) {
      if (machine.hasLinear()) {
        weights[k * width] = linear.apply(features[k]);
      }
      for (int f = 0; f < machine.numFactors(); f++) {
        weights[(k + 1) * width - machine.numFactors() + f] = factors.apply(features[k], f);
      }
    }
    Arrays.fill(weights, machine.numPenalized(), weights.length, intercept);
    return weights;
  }

  /**
   * Features that occur for the first time have factors of 0, where their interactions with each
   * other have no gradient. Large values and small labels shrink the draw, as a standardization
   * would.
   */
  private static void drawNewFactors(
      double[] start, FactorizationMachine machine, DatasetStatistics statistics, long seed) {
    InitialWeights drawn = machine.initialWeights(seed);
    FeatureStatistics features = statistics.features();
    double deviation = machine.labelKind() == LabelKind.REAL ? statistics.labelDeviation() : 1;
    double unit = deviation > 0 ? Math.sqrt(Math.min(1, deviation)) : 1;
    for (int k = 0; k < machine.numFeatures(); k++) {
      int to = (k + 1) * machine.parametersPerFeature();
      int from = to - machine.numFactors();
      double largest = Math.max(features.max(k), -features.min(k));
      if (largest > 0 && Arrays.stream(start, from, to).allMatch(factor -> factor == 0)) {
        for (int j = from; j < to; j++) {
          start[j] = drawn.at(j) * unit / Math.max(1, largest);
        }
      }
    }
  }

  /** Returns MLlib's model of a fit, with this model's weights for the features it left out. */
  public Model<?> updated(String uid, DatasetRows rows, Fit fit) {
    int[] columns = rows.columns();
    if (columns == null) {
      return fit.mllibModel(uid);
    }
    BitSet used = new BitSet();
    int[] rowStarts = factors.toSparseRowMajor().colPtrs();
    IntStream.range(0, linear.size())
        .filter(j -> rowStarts[j] < rowStarts[j + 1])
        .forEach(used::set);
    Arrays.stream(linear.toSparse().indices()).forEach(used::set);
    Arrays.stream(columns).forEach(used::set);
    int[] features = used.stream().toArray();
    FactorizationMachine all = (FactorizationMachine) fit.model().withNumFeatures(features.length);
    double[] weights = weights(all, features);
    int width = all.parametersPerFeature();
    for (int k = 0; k < columns.length; k++) {
      System.arraycopy(
          fit.weights(),
          k * width,
          weights,
          Arrays.binarySearch(features, columns[k]) * width,
          width);
    }
    if (all.hasIntercept()) {
      weights[all.numPenalized()] = fit.weights()[fit.model().numPenalized()];
    }
    return MllibModels.widened(
        MllibModels.of(uid, all, weights).orElseThrow(), features, linear.size());
  }
}
