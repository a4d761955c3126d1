package dev.triptych.ml.regression;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.linear.GramPlan;
import dev.triptych.core.family.linear.HessianPlan;
import dev.triptych.core.incremental.BatchProblem.Penalty;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.PoissonLoss;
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
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.SharedRows;
import dev.triptych.ml.Solver;
import dev.triptych.ml.Trainable;
import dev.triptych.ml.ValidationColumn;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.FamilyAndLink$;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionModel;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionTrainingSummary;
import org.apache.spark.ml.util.DatasetUtils$;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import scala.Option;
import scala.collection.immutable.Seq;

/**
 * Generalized linear regression: MLlib's estimator with all its params. In mode sync it fits up to
 * 4096 features by iteratively reweighted least squares, with exact standard errors, unless {@code
 * syncAlgorithm} is set.
 *
 * <p>The trainers fit wider data, and in async and gossip mode the convex families with link {@code
 * log}, {@code gaussian} with {@code identity}, and {@code binomial} with {@code logit}. The
 * objective is MLlib's, half the mean deviance plus (regParam v/2) ‖w‖², where v is the mean
 * working weight. For {@code gaussian}, v is 1 over the labels' standard deviation, and w refers to
 * the standardized features. Where v depends on the solution, narrow data needs reweighted least
 * squares, and wide data, which MLlib refuses, takes the v of the constant model.
 *
 * <p>{@code fit} returns MLlib's own model. Its summary has no standard errors after a trainer;
 * {@link dev.triptych.ml.RunSummary} has the run behind it.
 */
public class GeneralizedLinearRegression
    extends org.apache.spark.ml.regression.GeneralizedLinearRegression
    implements ModeParams<GeneralizedLinearRegression>,
        Trainable<GeneralizedLinearRegressionModel>,
        Incremental<GeneralizedLinearRegressionModel> {
  private static final long serialVersionUID = 1L;

  /** The exponential of a larger offset is close to overflowing. */
  private static final int MAX_OFFSET = 700;

  /** The default of the other linear estimators. */
  private static final int LBFGS_ITERATIONS = 100;

  public GeneralizedLinearRegression() {
    this(Identifiable.randomUID("glm"));
  }

  public GeneralizedLinearRegression(String uid) {
    super(uid);
    ModeParams.setDefaults(this);
  }

  @Override
  public Seq<GeneralizedLinearRegressionModel> fit(Dataset<?> dataset, Seq<ParamMap> paramMaps) {
    return SharedRows.fit(this, dataset, paramMaps);
  }

  @Override
  public GeneralizedLinearRegressionModel train(Dataset<?> dataset) {
    return ConnectModels.of(open(dataset).fit(), dataset);
  }

  @Override
  public Fitting<GeneralizedLinearRegressionModel> open(Dataset<?> dataset) {
    DatasetRows rows = rows(dataset);
    DatasetRows directRows = hasOffsetFeature() ? withOffsets(dataset) : rows;
    AutoCloseable both =
        () -> {
          rows.close();
          directRows.close();
        };
    return new Fitting<>(dataset, both, () -> solver(dataset, rows, directRows));
  }

  private DatasetRows withOffsets(Dataset<?> dataset) {
    return DatasetRows.withOffsets(
        this,
        ValidationColumn.training(this, dataset),
        DatasetUtils$.MODULE$.checkNonNanValues(getOffsetCol(), "Offsets"));
  }

  /** Rows that were read with their offsets in the labels and weights need another plan, now. */
  private Supplier<Dataset<Row>> forSummary(
      Dataset<?> dataset, DatasetRows read, boolean hasOffsetFeature) {
    if (!hasOffsetCol() || hasOffsetFeature) {
      return read.asRead();
    }
    Dataset<Row> planned = withOffsets(dataset).asRead().get();
    return () -> planned;
  }

  /** Ordinary least squares subtract the offset from the label instead. */
  private boolean hasOffsetFeature() {
    return hasOffsetCol() && !isLeastSquares();
  }

  private boolean isLeastSquares() {
    return distribution().isLeastSquares();
  }

  private Distribution distribution() {
    return new Distribution(FamilyAndLink$.MODULE$.apply(this));
  }

  /** Returns true if every trainer can find the model that MLlib finds. */
  private boolean suitsAllTrainers() {
    Distribution distribution = distribution();
    return distribution.suitsMiniBatches()
        && absorbsOffsets()
        && (getRegParam() == 0 || distribution.hasKnownPenalty(getFitIntercept()));
  }

  private boolean absorbsOffsets() {
    return !hasOffsetCol() || isLeastSquares() || distribution().hasLogLink();
  }

  private Solver<GeneralizedLinearRegressionModel> solver(
      Dataset<?> given, DatasetRows rows, DatasetRows directRows) {
    Dataset<?> dataset = ValidationColumn.training(this, given);
    // Looking at the first row takes a job, so it pays only if the answer decides what to load.
    int numFeatures =
        hasOffsetFeature() || !suitsAllTrainers()
            ? DatasetStatistics.numFeatures(dataset, getFeaturesCol())
            : rows.orEmpty().statistics().numFeatures();

    boolean isSync = getMode().equals("sync") && !isSet(syncAlgorithm()) && !isModelParallel();
    Decision direct = GramPlan.solver(true, true, () -> numFeatures);
    if (direct != null && !suitsAllTrainers()) {
      requireModeSync(
          "%s%s%s"
              .formatted(
                  distribution(),
                  hasOffsetCol() ? " and offsets" : "",
                  getRegParam() == 0 ? "" : " and a penalty"));
    }
    if (direct != null && (isSync || !suitsAllTrainers() || numFeatures == 0)) {
      return direct(direct, dataset, directRows);
    }

    DatasetStatistics statistics = rows.statistics();
    String constant = statistics.reasonToFallBack(true);
    if (constant != null) {
      return direct == null
          ? Solver.mllib(this, constant, () -> super.train(dataset))
          : direct(new Decision(direct.topic(), direct.value(), constant), dataset, directRows);
    }
    return trained(rows).map(fit -> withSummary(dataset, fit));
  }

  private Solver<Fit> trained(DatasetRows rows) {
    DatasetStatistics statistics = rows.statistics();
    Distribution distribution = distribution();
    requireTrainable(distribution, statistics.labels());
    Loss common = distribution.commonLoss();
    Loss loss =
        common != null ? common : distribution.devianceLoss(getLabelCol(), statistics.labels());
    LinearModel model = new LinearModel(loss, rows.modelWidth(), getFitIntercept());
    double mean = statistics.labelMean();
    // Least squares divide by n where these deviations divide by n − 1.
    double scale =
        isLeastSquares()
            ? Math.sqrt(1 - 1.0 / statistics.numRows()) / statistics.labelDeviation()
            : loss instanceof PoissonLoss
                ? mean
                : loss instanceof LogisticLoss ? mean * (1 - mean) : loss.curvatureBound();
    double start =
        loss instanceof DevianceLoss general
            ? general.center()
            : distribution.given().predict(mean);
    return Fit.linear(
        this,
        rows,
        new Objective(model, scale * getRegParam()),
        Fit.startAt(start, model, this),
        isLeastSquares());
  }

  /** Refuses what only reweighted least squares can fit. */
  private void requireTrainable(Distribution distribution, FeatureStatistics labels) {
    String wide = uid() + ": with more than 4096 features, " + distribution;
    InvalidInputException.require(
        absorbsOffsets(), "%s takes no offsets; make them a feature, or use link log", wide);
    if (distribution.suitsMiniBatches()) {
      return;
    }
    InvalidInputException.require(
        allowsLbfgs() && getLocalPasses() == 0,
        "%s needs mode sync with L-BFGS and no localPasses",
        wide);
    InvalidInputException.require(
        !isDefined(validationIndicatorCol()) && !isDefined(validationFraction()),
        "%s has no validation; tune it with a validator",
        wide);
    InvalidInputException.require(
        getFitIntercept() && !(distribution.canReachZero() && labels.min(0) == 0),
        "%s needs fitIntercept, and positive labels for a positive linkPower; or use link log",
        wide);
  }

  /** MLlib's default of 25 is meant for Newton steps. */
  @Override
  public int maxLbfgsIterations() {
    return isSet(maxIter()) ? getMaxIter() : LBFGS_ITERATIONS;
  }

  private Solver<GeneralizedLinearRegressionModel> direct(
      Decision solver, Dataset<?> dataset, DatasetRows rows) {
    HessianPlan hessian = HessianPlan.of(rows.orEmpty().statistics().features());
    return Solver.direct(
            this,
            rows.gramPlan()
                .addTo(isLeastSquares() ? List.of(solver) : List.of(solver, hessian.line())),
            () -> DirectFit.run(this, rows, hasOffsetFeature(), all -> estimate(all, hessian)))
        .map(estimate -> withSummary(dataset, estimate, rows));
  }

  private Estimate estimate(RegressionRows rows, HessianPlan hessian) {
    InvalidInputException.require(
        rows.numFeatures() > 0 || getFitIntercept(),
        "column %s: expected at least one feature, got none; set fitIntercept to fit only an intercept",
        getFeaturesCol());
    StopRule stop = new StopRule(getMaxIter(), getTol());
    if (isLeastSquares()) {
      return new LeastSquares(getFitIntercept(), 0, getRegParam(), true, stop).fit(rows);
    }
    Deviance deviance =
        Deviance.of(FamilyAndLink$.MODULE$.apply(this), getLabelCol(), rows.labels());
    return ReweightedLeastSquares.fit(
        rows, deviance, getFitIntercept(), getRegParam(), stop, hessian);
  }

  /**
   * The same problem without offsets o. With the log link, the deviance of y at s + o is exp((2 −
   * p) o) times that of y exp(−o) at s: an offset is a weight and another label.
   */
  private DatasetRows rows(Dataset<?> dataset) {
    if (!hasOffsetCol() || !absorbsOffsets()) {
      return DatasetRows.ofLinear(this, dataset, null);
    }
    Column label = functions.col(getLabelCol());
    Column offset = DatasetUtils$.MODULE$.checkNonNanValues(getOffsetCol(), "Offsets");
    if (isLeastSquares()) {
      return DatasetRows.ofLinear(
          this, dataset.withColumn(getLabelCol(), label.minus(offset)), null);
    }
    String exposure = "triptych exposure";
    Column weight = hasWeightCol() ? functions.col(getWeightCol()) : functions.lit(1);
    Column inverse = functions.exp(functions.negate(offset));
    return DatasetRows.ofLinear(
        copy(ParamMap.empty()).setWeightCol(exposure),
        dataset
            .withColumn(exposure, timesUnlessNegative(weight, exposure(offset)))
            .withColumn(getLabelCol(), timesUnlessNegative(label, inverse)),
        null);
  }

  private Column exposure(Column offset) {
    String expected =
        "column %s: expected the logarithm of an exposure, from -%d to %d, got "
            .formatted(getOffsetCol(), MAX_OFFSET, MAX_OFFSET);
    return functions
        .when(
            functions.abs(offset).leq(MAX_OFFSET),
            functions.exp(offset.multiply(2 - distribution().variancePower())))
        .otherwise(
            functions.raise_error(
                functions.concat(functions.lit(expected), offset.cast("string"))));
  }

  /** Negative labels and weights are refused later, and the message shows them as given. */
  private static Column timesUnlessNegative(Column value, Column factor) {
    return functions.when(value.lt(0), value).otherwise(value.multiply(factor));
  }

  private GeneralizedLinearRegressionModel withSummary(
      Dataset<?> dataset, Estimate estimate, DatasetRows rows) {
    GeneralizedLinearRegressionModel model =
        copyValues(
            new GeneralizedLinearRegressionModel(
                    uid(), Vectors.dense(estimate.coefficients()), estimate.intercept())
                .setParent(this),
            ParamMap.empty());
    GeneralizedLinearRegressionTrainingSummary summary =
        new GeneralizedSummary.OfFittedRows(
            dataset,
            forSummary(dataset, rows, hasOffsetFeature()),
            model,
            estimate.inverseDiagonal(),
            isLeastSquares() ? 1 : estimate.numIterations(),
            getSolver());
    return (GeneralizedLinearRegressionModel) model.setSummary(Option.apply(summary));
  }

  private GeneralizedLinearRegressionModel withSummary(Dataset<?> dataset, Fit fit) {
    GeneralizedLinearRegressionModel model =
        fit.converter().generalized(fit.model(), fit.weights());
    GeneralizedLinearRegressionModel copy =
        copyValues(model.setParent(this).copy(ParamMap.empty()), ParamMap.empty());
    copy.setParent(copy(ParamMap.empty()));
    Supplier<Dataset<Row>> asRead = forSummary(dataset, fit.rows(), false);
    double[] noStandardErrors = {0};
    int numUpdates = (int) fit.run().totals().updates();
    String algorithm = fit.run().description().algorithm();
    return fit.withSummary(
        model,
        () ->
            new GeneralizedSummary.OfFittedRows(
                dataset, asRead, copy, noStandardErrors, numUpdates, algorithm));
  }

  @Override
  public GeneralizedLinearRegression copy(ParamMap extra) {
    return defaultCopy(extra);
  }

  @Override
  public Learnable learnable() {
    Loss loss = distribution().commonLoss();
    Learnable.refuse(
        loss == null || !suitsAllTrainers(),
        "what needs reweighted least squares, such as other families than gaussian, poisson and binomial");
    boolean isGaussian = loss instanceof SquaredLoss;
    return new Learnable(
        (batch, folder) -> rows(batch).orEmpty(),
        numClasses -> new LinearModel(Objects.requireNonNull(loss), 1, getFitIntercept()),
        new Penalty(
            labels ->
                new Regularizer(
                    getRegParam() * (isGaussian ? 1 / labels.unit() : labels.mean()), 0),
            isGaussian,
            null),
        (trained, weights, keys, folder) ->
            Learnable.converter(this, keys, folder).generalized(trained, weights),
        null);
  }

  @Override
  public Map<String, Object> trainerParams() {
    return allowsLbfgs() ? Map.of("syncAlgorithm", "lbfgs") : Map.of();
  }

  @Override
  public MLWriter write() {
    return new EstimatorWriter(this);
  }

  /** Reads what {@code save} has written. */
  public static GeneralizedLinearRegression load(String path) {
    return (GeneralizedLinearRegression) read().load(path);
  }

  @Override
  public GeneralizedLinearRegression setAggregationDepth(int value) {
    return (GeneralizedLinearRegression) super.setAggregationDepth(value);
  }

  @Override
  public GeneralizedLinearRegression setFamily(String value) {
    return (GeneralizedLinearRegression) super.setFamily(value);
  }

  @Override
  public GeneralizedLinearRegression setFeaturesCol(String value) {
    return (GeneralizedLinearRegression) super.setFeaturesCol(value);
  }

  @Override
  public GeneralizedLinearRegression setFitIntercept(boolean value) {
    return (GeneralizedLinearRegression) super.setFitIntercept(value);
  }

  @Override
  public GeneralizedLinearRegression setLabelCol(String value) {
    return (GeneralizedLinearRegression) super.setLabelCol(value);
  }

  @Override
  public GeneralizedLinearRegression setLink(String value) {
    return (GeneralizedLinearRegression) super.setLink(value);
  }

  @Override
  public GeneralizedLinearRegression setLinkPower(double value) {
    return (GeneralizedLinearRegression) super.setLinkPower(value);
  }

  @Override
  public GeneralizedLinearRegression setLinkPredictionCol(String value) {
    return (GeneralizedLinearRegression) super.setLinkPredictionCol(value);
  }

  @Override
  public GeneralizedLinearRegression setMaxIter(int value) {
    return (GeneralizedLinearRegression) super.setMaxIter(value);
  }

  @Override
  public GeneralizedLinearRegression setOffsetCol(String value) {
    return (GeneralizedLinearRegression) super.setOffsetCol(value);
  }

  @Override
  public GeneralizedLinearRegression setPredictionCol(String value) {
    return (GeneralizedLinearRegression) super.setPredictionCol(value);
  }

  @Override
  public GeneralizedLinearRegression setRegParam(double value) {
    return (GeneralizedLinearRegression) super.setRegParam(value);
  }

  @Override
  public GeneralizedLinearRegression setSolver(String value) {
    return (GeneralizedLinearRegression) super.setSolver(value);
  }

  @Override
  public GeneralizedLinearRegression setTol(double value) {
    return (GeneralizedLinearRegression) super.setTol(value);
  }

  @Override
  public GeneralizedLinearRegression setVariancePower(double value) {
    return (GeneralizedLinearRegression) super.setVariancePower(value);
  }

  @Override
  public GeneralizedLinearRegression setWeightCol(String value) {
    return (GeneralizedLinearRegression) super.setWeightCol(value);
  }
}
