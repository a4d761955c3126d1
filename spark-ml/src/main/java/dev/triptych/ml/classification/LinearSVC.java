package dev.triptych.ml.classification;

import dev.triptych.core.incremental.BatchProblem.Penalty;
import dev.triptych.core.loss.HingeLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.RoundedHingeLoss;
import dev.triptych.core.model.LinearModel;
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
import org.apache.spark.ml.classification.LinearSVCModel;
import org.apache.spark.ml.classification.LinearSVCTrainingSummaryImpl;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Dataset;
import org.jspecify.annotations.Nullable;
import scala.Predef;
import scala.collection.immutable.Seq;

/**
 * A linear support vector machine: MLlib's estimator with all its params, trained by Triptych. The
 * objective is MLlib's: (1/Σc) Σ c_i max(0, 1 − y_i s_i) + (regParam/2) ‖w‖² with example weights c
 * and w the coefficients of the standardised features (with {@code standardization}) or of the
 * features as they are; the intercept is not penalized. Coefficients of constant features are 0.
 * {@code maxBlockSizeInMB} and {@code aggregationDepth} have no meaning here.
 *
 * <p>{@code fit} returns MLlib's own model; {@link dev.triptych.ml.RunSummary} has the run behind
 * its summary.
 */
public class LinearSVC extends org.apache.spark.ml.classification.LinearSVC
    implements ModeParams<LinearSVC>, Trainable<LinearSVCModel>, Incremental<LinearSVCModel> {
  private static final long serialVersionUID = 1L;

  private @Nullable LinearSVCModel initialModel;

  public LinearSVC() {
    this(Identifiable.randomUID("linearsvc"));
  }

  public LinearSVC(String uid) {
    super(uid);
    ModeParams.setDefaults(this);
  }

  @Override
  public Seq<LinearSVCModel> fit(Dataset<?> dataset, Seq<ParamMap> paramMaps) {
    return SharedRows.fit(this, dataset, paramMaps);
  }

  @Override
  public LinearSVCModel train(Dataset<?> dataset) {
    return open(dataset).fit();
  }

  @Override
  public Fitting<LinearSVCModel> open(Dataset<?> dataset) {
    return new Fitting<>(DatasetRows.ofLinear(this, dataset, 2), this::solver);
  }

  private Solver<LinearSVCModel> solver(DatasetRows rows) {
    Dataset<?> dataset = rows.dataset();

    DatasetStatistics statistics = rows.statistics();
    String constant = statistics.reasonToFallBack(false);
    if (constant != null) {
      return Solver.mllib(this, constant, () -> super.train(dataset));
    }
    int numClasses = statistics.numClasses(dataset.schema().apply(getLabelCol()));
    Predef.require(
        numClasses == 2,
        () ->
            "LinearSVC only supports binary classification. %d classes detected in %s"
                .formatted(numClasses, labelCol()));
    LinearSVCModel first = initialModel;
    LinearModel model = new LinearModel(loss(), rows.modelWidth(), getFitIntercept());
    double[] start =
        first == null ? null : Fit.startFrom(model, rows, first.coefficients(), first.intercept());
    return Fit.linear(this, rows, new Objective(model, getRegParam()), start, getStandardization())
        .map(
            fit ->
                ClassifierSummary.added(
                    (LinearSVCModel) fit.mllibModel(), fit, LinearSVCTrainingSummaryImpl::new));
  }

  /**
   * L-BFGS gets the hinge with its kink rounded over a width of √tol, between 1e-5 and 1e-3; it
   * comes nearer to the minimum of the hinge than on the hinge itself, in fewer passes.
   */
  private Loss loss() {
    return allowsLbfgs()
        ? new RoundedHingeLoss(Math.max(1e-5, Math.min(1e-3, Math.sqrt(getTol()))))
        : new HingeLoss();
  }

  /** Starts from a model of as many features instead of from zero. */
  public LinearSVC setInitialModel(LinearSVCModel model) {
    initialModel = model;
    return this;
  }

  @Override
  public LinearSVC copy(ParamMap extra) {
    LinearSVC copy = defaultCopy(extra);
    copy.initialModel = initialModel;
    return copy;
  }

  @Override
  public Learnable learnable() {

    return Learnable.ofVectors(
            this,
            batch -> DatasetRows.of(this, batch, 2),
            numClasses -> new LinearModel(loss(), 1, getFitIntercept()),
            new Penalty(labels -> new Regularizer(getRegParam(), 0), getStandardization(), null))
        .from(
            initialModel, first -> InitialState.ofLinear(first.coefficients(), first.intercept()));
  }

  @Override
  public MLWriter write() {
    return new EstimatorWriter(this);
  }

  /** Reads what {@code save} has written. */
  public static LinearSVC load(String path) {
    return (LinearSVC) read().load(path);
  }

  @Override
  public LinearSVC setAggregationDepth(int value) {
    return (LinearSVC) super.setAggregationDepth(value);
  }

  @Override
  public LinearSVC setFeaturesCol(String value) {
    return (LinearSVC) super.setFeaturesCol(value);
  }

  @Override
  public LinearSVC setFitIntercept(boolean value) {
    return (LinearSVC) super.setFitIntercept(value);
  }

  @Override
  public LinearSVC setLabelCol(String value) {
    return (LinearSVC) super.setLabelCol(value);
  }

  @Override
  public LinearSVC setMaxBlockSizeInMB(double value) {
    return (LinearSVC) super.setMaxBlockSizeInMB(value);
  }

  @Override
  public LinearSVC setMaxIter(int value) {
    return (LinearSVC) super.setMaxIter(value);
  }

  @Override
  public LinearSVC setPredictionCol(String value) {
    return (LinearSVC) super.setPredictionCol(value);
  }

  @Override
  public LinearSVC setRawPredictionCol(String value) {
    return (LinearSVC) super.setRawPredictionCol(value);
  }

  @Override
  public LinearSVC setRegParam(double value) {
    return (LinearSVC) super.setRegParam(value);
  }

  @Override
  public LinearSVC setStandardization(boolean value) {
    return (LinearSVC) super.setStandardization(value);
  }

  @Override
  public LinearSVC setThreshold(double value) {
    return (LinearSVC) super.setThreshold(value);
  }

  @Override
  public LinearSVC setTol(double value) {
    return (LinearSVC) super.setTol(value);
  }

  @Override
  public LinearSVC setWeightCol(String value) {
    return (LinearSVC) super.setWeightCol(value);
  }
}
