package dev.triptych.ml.regression;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.linear.GramPlan;
import dev.triptych.core.incremental.BatchProblem.Penalty;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.training.Decision;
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
import dev.triptych.ml.training.Residuals;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.ml.regression.LinearRegressionTrainingSummary;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.Seq;

/**
 * Linear regression: MLlib's estimator with all its params. In mode sync it solves the normal
 * equations where {@code solver} says so ({@code normal}, and {@code auto} up to 4096 features),
 * unless {@code syncAlgorithm} is set to another algorithm than {@code lbfgs}: one pass, the exact
 * answer, standard errors and p-values, and neither an initial model nor a run.
 *
 * <p>Everything else is trained iteratively. The objective is that of MLlib's {@code l-bfgs}:
 * (1/(2Σc)) Σ c_i (s_i − y_i)² + regParam ((1 − α)/(2σ) ‖w‖₂² + α ‖w‖₁) with example weights c, α =
 * elasticNetParam, σ the labels' standard deviation, and w the coefficients of the standardised
 * features (with {@code standardization}) or of the features as they are; the intercept is not
 * penalized. Coefficients of constant features are 0. {@link dev.triptych.ml.RunSummary} has the
 * run behind the model's summary. With loss {@code huber} MLlib itself trains, in mode sync only.
 * {@code maxBlockSizeInMB} has no meaning here.
 */
public class LinearRegression extends org.apache.spark.ml.regression.LinearRegression
    implements ModeParams<LinearRegression>,
        Trainable<LinearRegressionModel>,
        Incremental<LinearRegressionModel> {
  private static final long serialVersionUID = 1L;

  private @Nullable LinearRegressionModel initialModel;

  public LinearRegression() {
    this(Identifiable.randomUID("linReg"));
  }

  public LinearRegression(String uid) {
    super(uid);
    ModeParams.setDefaults(this);
  }

  @Override
  public Seq<LinearRegressionModel> fit(Dataset<?> dataset, Seq<ParamMap> paramMaps) {
    return SharedRows.fit(this, dataset, paramMaps);
  }

  @Override
  public LinearRegressionModel train(Dataset<?> dataset) {
    return ConnectModels.of(open(dataset).fit(), dataset);
  }

  @Override
  public Fitting<LinearRegressionModel> open(Dataset<?> dataset) {
    return new Fitting<>(DatasetRows.ofLinear(this, dataset, null), this::solver);
  }

  private Solver<LinearRegressionModel> solver(DatasetRows rows) {
    Dataset<?> dataset = rows.dataset();
    boolean isHuber = getLoss().equals("huber");
    if (isHuber) {
      requireModeSync("loss huber");
      return Solver.mllib(this, "the loss is huber", () -> byMllib(rows));
    }
    boolean isDirect = allowsLbfgs() && !isModelParallel() && !getSolver().equals("l-bfgs");
    int numFeatures = isDirect ? DatasetStatistics.numFeatures(dataset, getFeaturesCol()) : 0;
    Decision direct = GramPlan.solver(isDirect, false, () -> numFeatures);
    if (direct != null && numFeatures > 0) {
      return Solver.direct(this, rows.gramPlan().addTo(List.of(direct)), () -> solveDirectly(rows));
    } else if (direct != null || (isDirect && getSolver().equals("normal"))) {
      return Solver.mllib(
          this, "the normal equations need 1 to 4096 features", () -> super.train(dataset));
    }

    DatasetStatistics statistics = rows.statistics();
    String constant = statistics.reasonToFallBack(true);
    if (constant != null) {
      return Solver.mllib(this, constant, () -> byMllib(rows));
    }
    LinearModel model = new LinearModel(new SquaredLoss(), rows.modelWidth(), getFitIntercept());
    Objective objective = new Objective(model, regularizer(statistics.labelDeviation()));
    return Fit.linear(this, rows, objective, start(model, rows), getStandardization())
        .map(fit -> withSummary(dataset, statistics.labels(), fit));
  }

  private LinearRegressionModel byMllib(DatasetRows rows) {
    LinearRegressionModel model = super.train(rows.dataset());
    if (isDefined(weightCol()) && !getWeightCol().isEmpty()) {
      FeatureStatistics labels = rows.statistics().labels();
      model.setSummary(
          RegressionSummaries.ifCompatible(
              () -> RegressionSummaries.withR2(model.summary(), labels, getFitIntercept())));
    }
    return model;
  }

  private LinearRegressionModel solveDirectly(DatasetRows rows) {
    LeastSquares problem =
        new LeastSquares(
            getFitIntercept(),
            getElasticNetParam() * getRegParam(),
            (1 - getElasticNetParam()) * getRegParam(),
            getStandardization(),
            new StopRule(getMaxIter(), getTol()));
    Estimate solution = DirectFit.run(this, rows, false, problem::fit);
    LinearRegressionModel model =
        new LinearRegressionModel(
            uid(), Vectors.dense(solution.coefficients()).compressed(), solution.intercept());
    Supplier<LinearRegressionTrainingSummary> summary =
        () ->
            RegressionSummaries.of(
                forSummary(model),
                rows.dataset(),
                rows.asRead(),
                rows.statistics().labels(),
                Residuals.of(rows.blocks(), model.numFeatures(), solution.weights(), 1),
                solution.objectives(),
                solution.inverseDiagonal());
    return (LinearRegressionModel) model.setSummary(RegressionSummaries.ifCompatible(summary));
  }

  private LinearRegressionModel forSummary(LinearRegressionModel model) {
    return copyValues(model.copy(ParamMap.empty()), ParamMap.empty())
        .findSummaryModelAndPredictionCol()
        ._1();
  }

  private Regularizer regularizer(double labelDeviation) {
    return new Regularizer(
        (1 - getElasticNetParam()) * getRegParam() / labelDeviation,
        getElasticNetParam() * getRegParam());
  }

  /** Without a model the mean of the labels. */
  private double @Nullable [] start(LinearModel model, DatasetRows rows) {
    LinearRegressionModel first = initialModel;
    return first == null
        ? Fit.startAt(rows.statistics().labelMean(), model, this)
        : Fit.startFrom(model, rows, first.coefficients(), first.intercept());
  }

  private LinearRegressionModel withSummary(Dataset<?> dataset, FeatureStatistics labels, Fit fit) {
    LinearRegressionModel model = (LinearRegressionModel) fit.mllibModel();
    LinearRegressionModel summaryModel = forSummary(model);
    Residuals residuals = Objects.requireNonNull(fit.residuals());
    double[] history = fit.objectiveHistory();
    Supplier<Dataset<Row>> asRead = fit.rows().asRead();
    return fit.withSummary(
        model,
        () ->
            RegressionSummaries.of(
                summaryModel, dataset, asRead, labels, residuals, history, new double[] {0}));
  }

  /** Starts from a model of as many features instead of from zero. */
  public LinearRegression setInitialModel(LinearRegressionModel model) {
    initialModel = model;
    return this;
  }

  @Override
  public LinearRegression copy(ParamMap extra) {
    LinearRegression copy = defaultCopy(extra);
    copy.initialModel = initialModel;
    return copy;
  }

  @Override
  public Learnable learnable() {

    Learnable.refuse(getLoss().equals("huber"), "loss huber");
    return Learnable.ofVectors(
            this,
            batch -> DatasetRows.of(this, batch, null),
            numClasses -> new LinearModel(new SquaredLoss(), 1, getFitIntercept()),
            new Penalty(labels -> regularizer(labels.unit()), getStandardization(), null))
        .from(
            initialModel, first -> InitialState.ofLinear(first.coefficients(), first.intercept()));
  }

  @Override
  public Map<String, Object> trainerParams() {
    return getSolver().equals("auto") ? Map.of("solver", "l-bfgs") : Map.of();
  }

  @Override
  public MLWriter write() {
    return new EstimatorWriter(this);
  }

  /** Reads what {@code save} has written. */
  public static LinearRegression load(String path) {
    return (LinearRegression) read().load(path);
  }

  @Override
  public LinearRegression setAggregationDepth(int value) {
    return (LinearRegression) super.setAggregationDepth(value);
  }

  @Override
  public LinearRegression setElasticNetParam(double value) {
    return (LinearRegression) super.setElasticNetParam(value);
  }

  @Override
  public LinearRegression setEpsilon(double value) {
    return (LinearRegression) super.setEpsilon(value);
  }

  @Override
  public LinearRegression setFeaturesCol(String value) {
    return (LinearRegression) super.setFeaturesCol(value);
  }

  @Override
  public LinearRegression setFitIntercept(boolean value) {
    return (LinearRegression) super.setFitIntercept(value);
  }

  @Override
  public LinearRegression setLabelCol(String value) {
    return (LinearRegression) super.setLabelCol(value);
  }

  @Override
  public LinearRegression setLoss(String value) {
    return (LinearRegression) super.setLoss(value);
  }

  @Override
  public LinearRegression setMaxBlockSizeInMB(double value) {
    return (LinearRegression) super.setMaxBlockSizeInMB(value);
  }

  @Override
  public LinearRegression setMaxIter(int value) {
    return (LinearRegression) super.setMaxIter(value);
  }

  @Override
  public LinearRegression setPredictionCol(String value) {
    return (LinearRegression) super.setPredictionCol(value);
  }

  @Override
  public LinearRegression setRegParam(double value) {
    return (LinearRegression) super.setRegParam(value);
  }

  @Override
  public LinearRegression setSolver(String value) {
    return (LinearRegression) super.setSolver(value);
  }

  @Override
  public LinearRegression setStandardization(boolean value) {
    return (LinearRegression) super.setStandardization(value);
  }

  @Override
  public LinearRegression setTol(double value) {
    return (LinearRegression) super.setTol(value);
  }

  @Override
  public LinearRegression setWeightCol(String value) {
    return (LinearRegression) super.setWeightCol(value);
  }
}
