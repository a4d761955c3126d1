package dev.triptych.ml;

import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.training.PlannedRun;
import dev.triptych.ml.training.Residuals;
import dev.triptych.spark.data.HeapLimit;
import dev.triptych.spark.model.MllibModels;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.linalg.DenseMatrix;
import org.apache.spark.ml.linalg.Matrix;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.regression.LinearRegression;
import org.apache.spark.ml.util.HasTrainingSummary;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A model that was trained on {@link DatasetRows}. Internal; public for the subpackages.
 *
 * @param weights of the features as the data set has them, length numParameters
 * @param run whose own weights are those of the features that it was trained on
 * @param residuals only for a linear regression, whose summary MLlib computes during the fit
 * @param converter makes a model of all features, even if this one lacks those that never occur
 */
@SuppressWarnings("ArrayRecordComponent")
public record Fit(
    Model model,
    double[] weights,
    TrainingRun run,
    @Nullable Residuals residuals,
    MllibModels converter) {
  private static final Logger LOG = LoggerFactory.getLogger(Fit.class);

  /**
   * Trains a linear or softmax model, in which constant features take no part.
   *
   * @param objective its penalty refers to the standardized features, if they are
   * @param start weights of the features as the data set has them, or null for zeros
   */
  public static Solver<Fit> linear(
      ModeParams<?> params,
      DatasetRows rows,
      Objective objective,
      double @Nullable [] start,
      boolean standardizes) {
    DatasetStatistics statistics = rows.statistics();
    if (!objective.model().hasIntercepts()) {
      warnOfConstantFeatures(
          params.uid(), statistics.features(), statistics.features().numFeatures());
    }
    ShardedFit sharded = rows.sharded();
    return sharded == null
        ? solver(params, rows, objective, start, statistics.factors(standardizes), null, false)
        : sharded.solver(params, rows, objective, start, standardizes);
  }

  /** Warns if one of the first columns is a constant that was probably meant as the intercept. */
  public static void warnOfConstantFeatures(
      String uid, FeatureStatistics columns, int numFeatures) {
    if (IntStream.range(0, numFeatures)
        .anyMatch(j -> columns.min(j) == columns.max(j) && columns.min(j) != 0)) {
      LOG.warn(
          "{}: constant features get a coefficient of 0, as in MLlib; set fitIntercept instead",
          uid);
    }
  }

  /**
   * Trains a factorization machine or a network on the features as they are.
   *
   * @param start null to start as the model does
   * @param decay what {@code regParam} means, or null for the objective's penalty
   * @param isContinued whether the start is a trained model
   */
  public static Solver<Fit> nonlinear(
      ModeParams<?> params,
      DatasetRows rows,
      Objective objective,
      double @Nullable [] start,
      @Nullable WeightDecay decay,
      boolean isContinued) {
    double[] factors = new double[rows.statistics().features().numFeatures()];
    Arrays.fill(factors, 1);
    return solver(params, rows, objective, start, factors, decay, isContinued);
  }

  /** The objective refers to the columns times the {@link DatasetStatistics#factors}. */
  private static Solver<Fit> solver(
      ModeParams<?> params,
      DatasetRows rows,
      Objective objective,
      double @Nullable [] start,
      double[] factors,
      @Nullable WeightDecay decay,
      boolean isContinued) {
    Model model = objective.model();
    boolean isCompact = model.numFeatures() == factors.length;
    if (!isCompact) { // The result has every feature, and MLlib's model copies it.
      HeapLimit.check(
          "mode " + params.getMode(),
          model.numFeatures(),
          2.0 * Double.BYTES * model.numParameters());
    }
    TrainedColumns columns = new TrainedColumns(isCompact ? null : rows.columns(), factors);
    Objective trained = new Objective(columns.of(model), objective.regularizer());
    if (start != null) {
      trained = trained.startingFrom(columns.weightsFrom(start, model));
    }
    // A feature that never occurs needs no factor.
    FeatureStatistics features = rows.statistics().features();
    double[] effective = new double[factors.length];
    Arrays.setAll(effective, j -> features.min(j) == 0 && features.max(j) == 0 ? 1 : factors[j]);
    Objective problem = trained;
    ModeTraining training = new ModeTraining(params, null, rows.columns());
    return training.solver(
        new TrainingProblem(
            problem,
            request -> rows.assign(request, problem.model()),
            FeatureTransform.unlessOnes(effective),
            () -> rows.validation(problem.model()),
            training.generalization(model, decay),
            List.of(),
            isContinued,
            null),
        (planned, run) -> {
          // A machine's factors are all 1, and a copy of its weights can be large.
          boolean isSame = isCompact && model instanceof FactorizationMachine;
          double[] weights = run.collectedWeights();
          return of(
              params,
              rows,
              model,
              isSame ? weights : columns.weightsTo(weights, model),
              planned,
              run);
        });
  }

  /**
   * Coefficients of 0 and this intercept: from 0, labels far away would hide the features. Null
   * where the model has no intercept, or the optimizer has to start at 0.
   */
  public static double @Nullable [] startAt(double intercept, Model model, ModeParams<?> params) {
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

  /** As {@link #startFrom(Model, Matrix, Vector)}, from a model with one score. */
  public static double @Nullable [] startFrom(Model model, Vector coefficients, double intercept) {
    Matrix row = new DenseMatrix(1, coefficients.size(), coefficients.toArray());
    return startFrom(model, row, Vectors.dense(intercept));
  }

  /**
   * The weights of {@code model} that MLlib's coefficients and intercepts are; null, and a warning
   * in MLlib's words, when their shape is another.
   *
   * @param coefficients one row, or one for each class
   */
  public static double @Nullable [] startFrom(Model model, Matrix coefficients, Vector intercepts) {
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

  static Fit of(
      ModeParams<?> params,
      DatasetRows rows,
      Model model,
      double[] weights,
      PlannedRun planned,
      TrainingRun run) {
    int numFeatures = rows.statistics().numFeatures();
    return new Fit(
        model,
        weights,
        run,
        params instanceof LinearRegression ? planned.residuals() : null,
        new MllibModels(
            params.uid(),
            model.numFeatures() == numFeatures ? null : rows.columns(),
            numFeatures,
            false));
  }

  /** Returns MLlib's own model of these weights, of the class that goes with the kind of model. */
  public PredictionModel<?, ?> mllibModel() {
    return converter.convert(model, weights).orElseThrow();
  }

  /** Returns F at every point of the trace, for MLlib's summary. */
  public double[] objectiveHistory() {
    return run.trace().stream().mapToDouble(TracePoint::objective).toArray();
  }

  /** Gives a model a training summary that is made on first access, and returns the model. */
  public <S, M extends HasTrainingSummary<S>> M withSummary(M fitted, Supplier<S> summary) {
    fitted.setSummary(new LaterSummary<>(summary, run));
    return fitted;
  }

  /**
   * The columns that training sees instead of the features of the data set: column k is feature
   * {@code features[k]} times {@code factors[k]}.
   *
   * @param features null where column j is feature j; others never occur, and have weight 0
   * @param factors 0 for columns that take no part
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record TrainedColumns(int @Nullable [] features, double[] factors) {

    /** The same model of the columns. */
    Model of(Model model) {
      return features == null ? model : model.withNumFeatures(factors.length);
    }

    /** The weights of the columns that give the same scores as those of the features. */
    double[] weightsFrom(double[] ofFeatures, Model model) {
      return moved(ofFeatures, model, false);
    }

    /** The weights of the features that give the same scores as those of the columns. */
    double[] weightsTo(double[] ofColumns, Model model) {
      return moved(ofColumns, model, true);
    }

    /**
     * @param model of all features
     */
    private double[] moved(double[] weights, Model model, boolean toFeatures) {
      int width = model.parametersPerFeature();
      int behindColumns = factors.length * width;
      int behindFeatures = model.numFeatureParameters();
      int numOthers = model.numParameters() - behindFeatures;
      double[] moved = new double[(toFeatures ? behindFeatures : behindColumns) + numOthers];
      for (int k = 0; k < factors.length; k++) {
        int feature = features == null ? k : features[k];
        for (int p = 0; p < width; p++) {
          int ofColumn = k * width + p;
          int ofFeature = feature * width + p;
          if (toFeatures) {
            moved[ofFeature] = weights[ofColumn] * factors[k];
          } else if (factors[k] != 0) {
            moved[ofColumn] = weights[ofFeature] / factors[k];
          }
        }
      }
      int from = toFeatures ? behindColumns : behindFeatures;
      System.arraycopy(weights, from, moved, moved.length - numOthers, numOthers);
      return moved;
    }
  }
}
