package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.incremental.BatchProblem.Penalty;
import dev.triptych.core.incremental.Inheritance;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.spark.model.FactorStorage;
import dev.triptych.spark.model.MllibModels;
import dev.triptych.spark.model.SaveLimit;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.PredictorParams;
import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.ml.linalg.Matrix;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.regression.FMRegressionModel;
import org.apache.spark.ml.regression.FactorizationMachinesParams;
import org.apache.spark.sql.Dataset;
import org.jspecify.annotations.Nullable;

/**
 * Fits the factorization machine of {@code FMClassifier} or {@code FMRegressor}. Internal; public
 * for the subpackages.
 *
 * @param l2 the penalty of solver {@code gd}
 * @param initialModel null to start from a draw
 */
public record MachineFit<
    E extends PredictorParams & ModeParams<?>, M extends PredictionModel<?, ?>>(
    E estimator, Loss loss, double l2, @Nullable M initialModel) {
  /**
   * MLlib erases its weights at a {@code regParam} of 1, and a weight decay most factors at 0.1.
   */
  private static final double DECAY_PER_REG_PARAM = 0.1;

  /**
   * Prepares to fit a dataset, without reading it.
   *
   * @param mllib fits with MLlib's own solver
   * @param finish adds the summary to a trained model
   */
  public Trainable.Fitting<M> open(
      Dataset<?> dataset, Function<Dataset<?>, M> mllib, BiFunction<M, Fit, M> finish) {
    return new Trainable.Fitting<>(rows(dataset), rows -> solver(rows, mllib, finish));
  }

  @SuppressWarnings("unchecked") // The loss determines the class of the model.
  private Solver<M> solver(
      DatasetRows rows, Function<Dataset<?>, M> mllib, BiFunction<M, Fit, M> finish) {
    DatasetStatistics statistics = rows.statistics();
    Initial initial = initialModel == null ? null : Initial.of(initialModel);
    String constant = statistics.reasonToFallBack(false);
    if (initial == null && constant != null) {
      return Solver.mllib(estimator, constant, () -> mllib.apply(rows.dataset()));
    }
    FactorizationMachine machine = machine(rows.modelWidth());
    SaveLimit limit = SaveLimit.of(rows.dataset().sparkSession().sparkContext());
    double numBytes = FactorStorage.numBytes(machine, statistics.numFeatures(), limit);
    limit.requireRoom(estimator.uid(), numBytes);
    double[] start =
        initial == null ? usualStart(machine, statistics) : initial.start(estimator, rows, machine);
    WeightDecay decay = weightDecay(statistics.labelDeviation());
    return Fit.nonlinear(rows, new Objective(machine, l2), start, decay, initial != null)
        .map(
            fit -> {
              PredictionModel<?, ?> model =
                  initial == null ? fit.mllibModel() : initial.updated(fit);
              return finish.apply(
                  (M) (limit.suitsMllib(numBytes) ? model : LargeMachines.of(model)), fit);
            });
  }

  /** Its uniform draw has the deviation that the params name. */
  private FactorizationMachine machine(int numFeatures) {
    return new FactorizationMachine(
        loss,
        numFeatures,
        params().getFactorSize(),
        params().getFitLinear(),
        params().getFitIntercept(),
        0,
        Math.sqrt(3) * params().getInitStd(),
        WeightDecay.NONE);
  }

  private FactorizationMachinesParams params() {
    return (FactorizationMachinesParams) estimator;
  }

  private boolean isRegression() {
    return loss.labelKind() == LabelKind.REAL;
  }

  /** The intercept of a regression starts at the mean label. Null stands for the draw alone. */
  private double @Nullable [] usualStart(
      FactorizationMachine machine, DatasetStatistics statistics) {
    if (!isRegression()) {
      return null;
    }
    double[] start = machine.initialWeights(estimator.getSeed()).toArray(machine.numParameters());
    Arrays.fill(start, machine.numPenalized(), start.length, statistics.labelMean());
    return start;
  }

  /**
   * MLlib's AdamW decays the weights by {@code regParam} whatever the gradient's size, so the label
   * sets its unit. Its {@code gd} solver has an L2 penalty.
   */
  private @Nullable WeightDecay weightDecay(double labelDeviation) {
    if (!params().isSet(params().regParam()) || params().getSolver().equals("gd")) {
      return null;
    }
    return new WeightDecay(
        DECAY_PER_REG_PARAM * params().getRegParam() * (isRegression() ? labelDeviation : 1), 0);
  }

  private DatasetRows rows(Dataset<?> dataset) {
    return DatasetRows.of(estimator, dataset, isRegression() ? null : 2);
  }

  /** Describes the machine for a learner. */
  public Incremental.Learnable learnable() {

    Model model = machine(1);
    return Incremental.Learnable.ofVectors(
            estimator,
            this::rows,
            numClasses -> model,
            new Penalty(
                labels -> new Regularizer(params().getSolver().equals("gd") ? l2 : 0, 0),
                false,
                params().isSet(params().regParam())
                    ? labels ->
                        Objects.requireNonNullElse(weightDecay(labels.unit()), WeightDecay.NONE)
                    : null))
        .from(
            initialModel,
            first ->
                new InitialState(0, kind -> Initial.of(first).inheritance(estimator, machine(1))));
  }

  /** The weights of an initial model. */
  private record Initial(double intercept, Vector linear, Matrix factors) {
    static Initial of(PredictionModel<?, ?> model) {
      if (model instanceof FMRegressionModel regression) {
        return new Initial(regression.intercept(), regression.linear(), regression.factors());
      }
      FMClassificationModel classifier = (FMClassificationModel) model;
      return new Initial(classifier.intercept(), classifier.linear(), classifier.factors());
    }

    /** Returns the start of a machine over the columns of the rows. */
    double[] start(ModeParams<?> params, DatasetRows rows, FactorizationMachine machine) {
      DatasetStatistics statistics = rows.statistics();
      requireShape(params, statistics.numFeatures(), machine);
      require(
          !statistics.hasOnlyConstantFeatures(),
          "%s: expected a feature that varies, to continue the initial model; add rows, or fit without it",
          params.uid());
      int[] columns = rows.columns();
      double[] start =
          weights(machine, columns == null ? IntStream.range(0, linear.size()).toArray() : columns);
      if (params.getMaxIter() > 0) {
        drawNewFactors(start, machine, statistics, params.getSeed());
      }
      return start;
    }

    private void requireShape(ModeParams<?> params, int numFeatures, FactorizationMachine machine) {
      require(
          factors.numRows() == numFeatures && factors.numCols() == machine.numFactors(),
          "%s: expected an initial model of %d features and %d factors, got %d and %d; use its features and factorSize, or fit without it",
          params.uid(),
          numFeatures,
          machine.numFactors(),
          factors.numRows(),
          factors.numCols());
      require(
          (machine.hasLinear() || linear.numNonzeros() == 0)
              && (machine.hasIntercept() || intercept == 0),
          "%s: expected an initial model without the terms that fitLinear and fitIntercept turn off; set both as for that model, or fit without it",
          params.uid());
    }

    /** Returns the features that have a weight, for a learner. */
    Inheritance inheritance(ModeParams<?> params, FactorizationMachine kind) {
      requireShape(params, linear.size(), kind);
      int[] features =
          IntStream.range(0, linear.size())
              .filter(
                  j ->
                      linear.apply(j) != 0
                          || IntStream.range(0, factors.numCols())
                              .anyMatch(f -> factors.apply(j, f) != 0))
              .toArray();
      return new Inheritance(
          linear.size(),
          Arrays.stream(features).asLongStream().toArray(),
          weights((FactorizationMachine) kind.withNumFeatures(features.length), features));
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

    /** Returns MLlib's model of a fit, with these weights for the features that it left out. */
    PredictionModel<?, ?> updated(Fit fit) {
      int[] columns = fit.converter().features();
      if (columns == null) {
        return fit.mllibModel();
      }
      BitSet used = new BitSet();
      Arrays.stream(factors.toSparseColMajor().rowIndices()).forEach(used::set);
      Arrays.stream(linear.toSparse().indices()).forEach(used::set);
      Arrays.stream(columns).forEach(used::set);
      int[] features = used.stream().toArray();
      FactorizationMachine all =
          (FactorizationMachine) fit.model().withNumFeatures(features.length);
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

      return new MllibModels(fit.converter().uid(), features, linear.size(), false)
          .convert(all, weights)
          .orElseThrow();
    }
  }
}
