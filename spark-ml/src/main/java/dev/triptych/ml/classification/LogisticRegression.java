package dev.triptych.ml.classification;

import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.incremental.BatchProblem.Penalty;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.ml.DatasetRows;
import dev.triptych.ml.DatasetStatistics;
import dev.triptych.ml.EstimatorWriter;
import dev.triptych.ml.Fit;
import dev.triptych.ml.Incremental;
import dev.triptych.ml.InitialState;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.SharedRows;
import dev.triptych.ml.Solver;
import dev.triptych.ml.Trainable;
import java.util.Arrays;
import java.util.Locale;
import org.apache.spark.ml.classification.BinaryLogisticRegressionTrainingSummaryImpl;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.classification.LogisticRegressionTrainingSummary;
import org.apache.spark.ml.classification.LogisticRegressionTrainingSummaryImpl;
import org.apache.spark.ml.linalg.Matrix;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Dataset;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Predef;
import scala.collection.immutable.Seq;

/**
 * Logistic regression, binary or multinomial: MLlib's estimator with all its params, trained by
 * Triptych. The objective is MLlib's: (1/Σc) Σ c_i ℓ_i + regParam ((1 − α)/2 ‖w‖₂² + α ‖w‖₁) with
 * example weights c, α = elasticNetParam, w the coefficients of the standardised features (with
 * {@code standardization}) or of the features as they are, and an intercept that is not penalized.
 * Coefficients of constant features are 0. {@code maxBlockSizeInMB} has no meaning here. With
 * bounds on coefficients MLlib itself trains, in mode sync only.
 *
 * <p>{@code fit} returns MLlib's own model, which needs nothing of Triptych to be saved, loaded and
 * used; {@link dev.triptych.ml.RunSummary} has the run behind its summary.
 */
public class LogisticRegression extends org.apache.spark.ml.classification.LogisticRegression
    implements ModeParams<LogisticRegression>,
        Trainable<LogisticRegressionModel>,
        Incremental<LogisticRegressionModel> {
  private static final long serialVersionUID = 1L;
  private static final Logger LOG = LoggerFactory.getLogger(LogisticRegression.class);

  private @Nullable LogisticRegressionModel initialModel;

  public LogisticRegression() {
    this(Identifiable.randomUID("logreg"));
  }

  public LogisticRegression(String uid) {
    super(uid);
    ModeParams.setDefaults(this);
  }

  @Override
  public Seq<LogisticRegressionModel> fit(Dataset<?> dataset, Seq<ParamMap> paramMaps) {
    return SharedRows.fit(this, dataset, paramMaps);
  }

  @Override
  public LogisticRegressionModel train(Dataset<?> dataset) {
    return open(dataset).fit();
  }

  @Override
  public Fitting<LogisticRegressionModel> open(Dataset<?> dataset) {
    return new Fitting<>(DatasetRows.ofLinear(this, dataset, null), this::solver);
  }

  private Solver<LogisticRegressionModel> solver(DatasetRows rows) {
    Dataset<?> dataset = rows.dataset();
    if (usingBoundConstrainedOptimization()) {
      requireModeSync("bounds on coefficients and intercepts");
      return Solver.mllib(this, "the coefficients have bounds", () -> super.train(dataset));
    }

    DatasetStatistics statistics = rows.statistics();
    String constant = statistics.reasonToFallBack(false);
    if (constant != null) {
      return Solver.mllib(this, constant, () -> super.train(dataset));
    }
    double[] classWeights = statistics.classWeights();
    int numClasses = statistics.numClasses(dataset.schema().apply(getLabelCol()));
    boolean multinomial = isMultinomial(numClasses);
    requireThresholds(numClasses);
    if (Arrays.stream(classWeights).filter(weight -> weight != 0).count() == 1) {
      if (getFitIntercept() || numClasses == 1) {
        return Solver.mllib(this, "there is only one class", () -> super.train(dataset));
      }
      LOG.warn(
          "All labels belong to a single class and fitIntercept=false. It's a dangerous ground,"
              + " so the algorithm may not converge.");
    }
    Model model = model(multinomial, numClasses, rows.modelWidth());
    Objective objective =
        new Objective(model, Regularizer.elasticNet(getRegParam(), getElasticNetParam()));
    return Fit.linear(this, rows, objective, start(model, rows), getStandardization())
        .map(
            fit -> {
              if (multinomial) {
                center(model, fit.weights());
              }
              return ClassifierSummary.added(
                  (LogisticRegressionModel) fit.mllibModel(), fit, summary(numClasses));
            });
  }

  private Model model(boolean multinomial, int numClasses, int width) {
    return multinomial
        ? new Softmax(numClasses, width, getFitIntercept())
        : new LinearModel(new LogisticLoss(), width, getFitIntercept());
  }

  /** In MLlib's words. */
  private boolean isMultinomial(int numClasses) {
    String family = getFamily().toLowerCase(Locale.ROOT);
    Predef.require(
        !family.equals("binomial") || numClasses <= 2,
        () -> "Binomial family only supports 1 or 2 outcome classes but found " + numClasses + ".");
    return family.equals("multinomial") || numClasses > 2;
  }

  /** In MLlib's words. */
  private void requireThresholds(int numClasses) {
    int numThresholds = isDefined(thresholds()) ? getThresholds().length : numClasses;
    Predef.require(
        numThresholds == numClasses,
        () ->
            "LogisticRegression.train() called with non-matching numClasses and thresholds.length."
                + " numClasses=%d, but thresholds has length %d"
                    .formatted(numClasses, numThresholds));
  }

  /** Without a model, MLlib's start: coefficients 0, intercepts that tell how often classes are. */
  private double @Nullable [] start(Model model, DatasetRows rows) {
    LogisticRegressionModel first = initialModel;
    if (first != null) {
      return Fit.startFrom(model, rows, first.coefficientMatrix(), first.interceptVector());
    }
    if (!getFitIntercept() || Fit.startsAtZero(this)) {
      return null;
    }
    double[] classWeights = rows.statistics().classWeights();
    double[] weights = new double[model.numParameters()];
    int intercepts = model.numFeatureParameters();
    if (model.parametersPerFeature() == 1) {
      weights[intercepts] = Math.log(classWeights[1] / classWeights[0]);
    } else {
      for (int k = 0; k < classWeights.length; k++) {
        weights[intercepts + k] = Math.log1p(classWeights[k]);
      }
      center(weights, intercepts, weights.length);
    }
    return weights;
  }

  /**
   * Adding a constant to all classes changes no probability; MLlib's choice is a mean of 0, for
   * coefficients only where no penalty chooses.
   */
  private void center(Model model, double[] weights) {
    int numClasses = model.parametersPerFeature();
    int first = getRegParam() == 0 ? 0 : model.numFeatureParameters();
    for (int k = first; k < weights.length; k += numClasses) {
      center(weights, k, k + numClasses);
    }
  }

  private static void center(double[] weights, int from, int to) {
    double mean = Arrays.stream(weights, from, to).average().orElse(0);
    for (int k = from; k < to; k++) {
      weights[k] -= mean;
    }
  }

  private ClassifierSummary<LogisticRegressionTrainingSummary> summary(int numClasses) {
    String features = getFeaturesCol();
    return (rows, score, prediction, label, weight, history) ->
        numClasses <= 2
            ? new BinaryLogisticRegressionTrainingSummaryImpl(
                rows, score, prediction, label, features, weight, history)
            : new LogisticRegressionTrainingSummaryImpl(
                rows, score, prediction, label, features, weight, history);
  }

  /** Starts from a model of the same shape instead of from zero. */
  @Override
  public LogisticRegression setInitialModel(LogisticRegressionModel model) {
    initialModel = model;
    return this;
  }

  @Override
  public LogisticRegression copy(ParamMap extra) {
    LogisticRegression copy = defaultCopy(extra);
    copy.initialModel = initialModel;
    return copy;
  }

  @Override
  public Learnable learnable() {

    Learnable.refuse(usingBoundConstrainedOptimization(), "bounds on coefficients");
    return Learnable.ofVectors(
            this,
            batch -> DatasetRows.of(this, batch, null),
            numClasses -> {
              requireThresholds(numClasses);
              return model(isMultinomial(numClasses), numClasses, 1);
            },
            new Penalty(
                labels -> Regularizer.elasticNet(getRegParam(), getElasticNetParam()),
                getStandardization(),
                null))
        .from(
            initialModel,
            first ->
                InitialState.ofLinear(
                    first.numClasses(), first.coefficientMatrix(), first.interceptVector()));
  }

  @Override
  public MLWriter write() {
    return new EstimatorWriter(this);
  }

  /** Reads what {@code save} has written. */
  public static LogisticRegression load(String path) {
    return (LogisticRegression) read().load(path);
  }

  @Override
  public LogisticRegression setAggregationDepth(int value) {
    return (LogisticRegression) super.setAggregationDepth(value);
  }

  @Override
  public LogisticRegression setElasticNetParam(double value) {
    return (LogisticRegression) super.setElasticNetParam(value);
  }

  @Override
  public LogisticRegression setFamily(String value) {
    return (LogisticRegression) super.setFamily(value);
  }

  @Override
  public LogisticRegression setFeaturesCol(String value) {
    return (LogisticRegression) super.setFeaturesCol(value);
  }

  @Override
  public LogisticRegression setFitIntercept(boolean value) {
    return (LogisticRegression) super.setFitIntercept(value);
  }

  @Override
  public LogisticRegression setLabelCol(String value) {
    return (LogisticRegression) super.setLabelCol(value);
  }

  @Override
  public LogisticRegression setLowerBoundsOnCoefficients(Matrix value) {
    return (LogisticRegression) super.setLowerBoundsOnCoefficients(value);
  }

  @Override
  public LogisticRegression setLowerBoundsOnIntercepts(Vector value) {
    return (LogisticRegression) super.setLowerBoundsOnIntercepts(value);
  }

  @Override
  public LogisticRegression setUpperBoundsOnCoefficients(Matrix value) {
    return (LogisticRegression) super.setUpperBoundsOnCoefficients(value);
  }

  @Override
  public LogisticRegression setUpperBoundsOnIntercepts(Vector value) {
    return (LogisticRegression) super.setUpperBoundsOnIntercepts(value);
  }

  @Override
  public LogisticRegression setMaxBlockSizeInMB(double value) {
    return (LogisticRegression) super.setMaxBlockSizeInMB(value);
  }

  @Override
  public LogisticRegression setMaxIter(int value) {
    return (LogisticRegression) super.setMaxIter(value);
  }

  @Override
  public LogisticRegression setPredictionCol(String value) {
    return (LogisticRegression) super.setPredictionCol(value);
  }

  @Override
  public LogisticRegression setProbabilityCol(String value) {
    return (LogisticRegression) super.setProbabilityCol(value);
  }

  @Override
  public LogisticRegression setRawPredictionCol(String value) {
    return (LogisticRegression) super.setRawPredictionCol(value);
  }

  @Override
  public LogisticRegression setRegParam(double value) {
    return (LogisticRegression) super.setRegParam(value);
  }

  @Override
  public LogisticRegression setStandardization(boolean value) {
    return (LogisticRegression) super.setStandardization(value);
  }

  @Override
  public LogisticRegression setThreshold(double value) {
    return (LogisticRegression) super.setThreshold(value);
  }

  @Override
  public LogisticRegression setThresholds(double[] value) {
    return (LogisticRegression) super.setThresholds(value);
  }

  @Override
  public LogisticRegression setTol(double value) {
    return (LogisticRegression) super.setTol(value);
  }

  @Override
  public LogisticRegression setWeightCol(String value) {
    return (LogisticRegression) super.setWeightCol(value);
  }
}
