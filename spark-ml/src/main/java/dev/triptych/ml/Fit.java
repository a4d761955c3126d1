package dev.triptych.ml;

import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.training.Residuals;
import dev.triptych.spark.data.HeapLimit;
import dev.triptych.spark.model.MllibModels;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.ml.param.shared.HasStandardization;
import org.apache.spark.ml.regression.FMRegressor;
import org.apache.spark.ml.regression.FactorizationMachinesParams;
import org.apache.spark.ml.regression.LinearRegression;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A trained model, and the run behind it.
 *
 * @param weights of the features as the data set has them, length numParameters
 * @param run whose own weights are those of the features that it was trained on
 * @param residuals only for a linear regression, whose summary MLlib computes during the fit
 */
@SuppressWarnings("ArrayRecordComponent")
public record Fit(Model model, double[] weights, TrainingRun run, @Nullable Residuals residuals) {
  private static final Logger LOG = LoggerFactory.getLogger(Fit.class);

  /**
   * MLlib erases its weights at a {@code regParam} of 1, and a weight decay most factors at 0.1.
   */
  private static final double DECAY_PER_REG_PARAM = 0.1;

  /**
   * Trains in the mode that the params name. Features are standardized first where the estimator
   * has MLlib's param for that.
   *
   * @param objective over the standardized features; its penalty is one on their weights
   * @param start weights of the features as the data set has them, or null to start as the model
   *     does
   */
  public static Solver<Fit> of(
      ModeParams<?> params, DatasetRows rows, Objective objective, double @Nullable [] start) {
    if (params instanceof HasStandardization linear) {
      return linear(params, rows, objective, start, linear.getStandardization());
    }
    double[] factors = new double[rows.statistics().features().numFeatures()];
    Arrays.fill(factors, 1);
    return of(params, rows, objective, start, factors);
  }

  /** Trains a linear or softmax model, in which constant features take no part. */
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
        ? of(params, rows, objective, start, statistics.factors(standardizes))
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
   * Trains in the mode that the params name.
   *
   * @param objective over the features times {@code factors}
   * @param start weights of the features as the data set has them, or null to start as the model
   *     does
   * @param factors by column, see {@link DatasetStatistics#factors}
   */
  public static Solver<Fit> of(
      ModeParams<?> params,
      DatasetRows rows,
      Objective objective,
      double @Nullable [] start,
      double[] factors) {
    return of(params, rows, objective, start, factors, false);
  }

  /** Trains a factorization machine or a network, starting from the weights of a trained one. */
  public static Solver<Fit> continuing(
      ModeParams<?> params, DatasetRows rows, Objective objective, double[] start) {
    double[] factors = new double[rows.statistics().features().numFeatures()];
    Arrays.fill(factors, 1);
    return of(params, rows, objective, start, factors, true);
  }

  private static Solver<Fit> of(
      ModeParams<?> params,
      DatasetRows rows,
      Objective objective,
      double @Nullable [] start,
      double[] factors,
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
            training.generalization(model, weightDecay(params, rows.statistics().labelDeviation())),
            List.of(),
            isContinued,
            null),
        (planned, run) ->
            new Fit(
                model,
                // A machine's factors are all 1, and a copy of its weights can be large.
                isCompact && params instanceof FactorizationMachinesParams
                    ? run.collectedWeights()
                    : columns.weightsTo(run.collectedWeights(), model),
                run,
                params instanceof LinearRegression ? planned.residuals() : null));
  }

  /**
   * MLlib's AdamW decays the weights by {@code regParam} whatever the gradient's size, so the label
   * sets its unit. Its {@code gd} solver has an L2 penalty.
   */
  static @Nullable WeightDecay weightDecay(ModeParams<?> params, double labelDeviation) {
    if (!(params instanceof FactorizationMachinesParams machine)
        || !machine.isSet(machine.regParam())
        || machine.getSolver().equals("gd")) {
      return null;
    }
    double unit = params instanceof FMRegressor ? labelDeviation : 1;
    return new WeightDecay(DECAY_PER_REG_PARAM * machine.getRegParam() * unit, 0);
  }

  /** MLlib's own model of these weights, of the class that goes with the kind of model. */
  public org.apache.spark.ml.Model<?> mllibModel(String uid) {
    return MllibModels.of(uid, model, weights).orElseThrow();
  }

  /** F at every point of the trace, for MLlib's summary. */
  public double[] objectiveHistory() {
    return run.trace().stream().mapToDouble(TracePoint::objective).toArray();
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
