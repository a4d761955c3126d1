package dev.triptych.ml.regression;

import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.ml.EstimatorWriter;
import dev.triptych.ml.Incremental;
import dev.triptych.ml.MachineFit;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.RunSummary;
import dev.triptych.ml.SharedRows;
import dev.triptych.ml.Trainable;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.regression.FMRegressionModel;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Dataset;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.Seq;

/**
 * Regression by a factorization machine: MLlib's estimator with all its params, trained by
 * Triptych. The objective is half of MLlib's: the mean of (s_i − y_i)²/2. A tenth of {@code
 * regParam} is a weight decay on the factors that each row uses, or with {@code solver} gd there is
 * the penalty (regParam/4) Σ w². Factors start uniformly with standard deviation {@code initStd},
 * the intercept at the mean of the labels. With enough rows, every mode trains on mini-batches
 * until the loss on held-out rows stops falling, for at most {@code maxIter} epochs.
 *
 * <p>{@code fit} returns MLlib's own model, which has no training summary; {@link
 * dev.triptych.ml.RunSummary} has its run.
 */
public class FMRegressor extends org.apache.spark.ml.regression.FMRegressor
    implements ModeParams<FMRegressor>,
        Trainable<FMRegressionModel>,
        Incremental<FMRegressionModel> {
  private static final long serialVersionUID = 1L;

  private @Nullable FMRegressionModel initialModel;

  public FMRegressor() {
    this(Identifiable.randomUID("fmr"));
  }

  public FMRegressor(String uid) {
    super(uid);
    ModeParams.setDefaults(this, "regParam");
  }

  @Override
  public Seq<FMRegressionModel> fit(Dataset<?> dataset, Seq<ParamMap> paramMaps) {
    return SharedRows.fit(this, dataset, paramMaps);
  }

  @Override
  public FMRegressionModel train(Dataset<?> dataset) {
    return open(dataset).fit();
  }

  @Override
  public Fitting<FMRegressionModel> open(Dataset<?> dataset) {
    return machine()
        .open(dataset, super::train, (model, fit) -> RunSummary.remembered(model, fit.run()));
  }

  private MachineFit<FMRegressor, FMRegressionModel> machine() {
    return new MachineFit<>(this, new SquaredLoss(), getRegParam() / 2, initialModel);
  }

  /**
   * Starts from a model of as many features and factors. Features that no row has keep their
   * weights.
   */
  public FMRegressor setInitialModel(FMRegressionModel model) {
    initialModel = model;
    return this;
  }

  @Override
  public FMRegressor copy(ParamMap extra) {
    FMRegressor copy = defaultCopy(extra);
    copy.initialModel = initialModel;
    return copy;
  }

  @Override
  public Learnable learnable() {
    return machine().learnable();
  }

  @Override
  public int width() {
    return getFactorSize();
  }

  @Override
  public MLWriter write() {
    return new EstimatorWriter(this);
  }

  /** Reads what {@code save} has written. */
  public static FMRegressor load(String path) {
    return (FMRegressor) read().load(path);
  }

  @Override
  public FMRegressor setFactorSize(int value) {
    return (FMRegressor) super.setFactorSize(value);
  }

  @Override
  public FMRegressor setFeaturesCol(String value) {
    return (FMRegressor) super.setFeaturesCol(value);
  }

  @Override
  public FMRegressor setFitIntercept(boolean value) {
    return (FMRegressor) super.setFitIntercept(value);
  }

  @Override
  public FMRegressor setFitLinear(boolean value) {
    return (FMRegressor) super.setFitLinear(value);
  }

  @Override
  public FMRegressor setInitStd(double value) {
    return (FMRegressor) super.setInitStd(value);
  }

  @Override
  public FMRegressor setLabelCol(String value) {
    return (FMRegressor) super.setLabelCol(value);
  }

  @Override
  public FMRegressor setMaxIter(int value) {
    return (FMRegressor) super.setMaxIter(value);
  }

  @Override
  public FMRegressor setMiniBatchFraction(double value) {
    return (FMRegressor) super.setMiniBatchFraction(value);
  }

  @Override
  public FMRegressor setPredictionCol(String value) {
    return (FMRegressor) super.setPredictionCol(value);
  }

  @Override
  public FMRegressor setRegParam(double value) {
    return (FMRegressor) super.setRegParam(value);
  }

  @Override
  public FMRegressor setSeed(long value) {
    return (FMRegressor) super.setSeed(value);
  }

  @Override
  public FMRegressor setSolver(String value) {
    return (FMRegressor) super.setSolver(value);
  }

  @Override
  public FMRegressor setStepSize(double value) {
    return (FMRegressor) super.setStepSize(value);
  }

  @Override
  public FMRegressor setTol(double value) {
    return (FMRegressor) super.setTol(value);
  }
}
