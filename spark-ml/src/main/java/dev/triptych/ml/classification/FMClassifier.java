package dev.triptych.ml.classification;

import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.ml.EstimatorWriter;
import dev.triptych.ml.Incremental;
import dev.triptych.ml.MachineFit;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.SharedRows;
import dev.triptych.ml.Trainable;
import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.ml.classification.FMClassificationTrainingSummaryImpl;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Dataset;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.Seq;

/**
 * Two classes by a factorization machine: MLlib's estimator with all its params, trained by
 * Triptych. The objective is the mean logistic loss. A tenth of {@code regParam} is a weight decay
 * on the factors that each row uses, or with {@code solver} gd there is the penalty (regParam/2) Σ
 * w². Factors start uniformly with standard deviation {@code initStd}. With enough rows, every mode
 * trains on mini-batches until the loss on held-out rows stops falling, for at most {@code maxIter}
 * epochs.
 *
 * <p>{@code fit} returns MLlib's own model; {@link dev.triptych.ml.RunSummary} has the run behind
 * its summary.
 */
public class FMClassifier extends org.apache.spark.ml.classification.FMClassifier
    implements ModeParams<FMClassifier>,
        Trainable<FMClassificationModel>,
        Incremental<FMClassificationModel> {
  private static final long serialVersionUID = 1L;

  private @Nullable FMClassificationModel initialModel;

  public FMClassifier() {
    this(Identifiable.randomUID("fmc"));
  }

  public FMClassifier(String uid) {
    super(uid);
    ModeParams.setDefaults(this, "regParam");
  }

  @Override
  public Seq<FMClassificationModel> fit(Dataset<?> dataset, Seq<ParamMap> paramMaps) {
    return SharedRows.fit(this, dataset, paramMaps);
  }

  @Override
  public FMClassificationModel train(Dataset<?> dataset) {
    return open(dataset).fit();
  }

  @Override
  public Fitting<FMClassificationModel> open(Dataset<?> dataset) {
    return machine()
        .open(
            dataset,
            super::train,
            (model, fit) ->
                ClassifierSummary.added(model, fit, FMClassificationTrainingSummaryImpl::new));
  }

  private MachineFit<FMClassifier, FMClassificationModel> machine() {
    return new MachineFit<>(this, new LogisticLoss(), getRegParam(), initialModel);
  }

  /**
   * Starts from a model of as many features and factors. Features that no row has keep their
   * weights.
   */
  public FMClassifier setInitialModel(FMClassificationModel model) {
    initialModel = model;
    return this;
  }

  @Override
  public FMClassifier copy(ParamMap extra) {
    FMClassifier copy = defaultCopy(extra);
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
  public static FMClassifier load(String path) {
    return (FMClassifier) read().load(path);
  }

  @Override
  public FMClassifier setFactorSize(int value) {
    return (FMClassifier) super.setFactorSize(value);
  }

  @Override
  public FMClassifier setFeaturesCol(String value) {
    return (FMClassifier) super.setFeaturesCol(value);
  }

  @Override
  public FMClassifier setFitIntercept(boolean value) {
    return (FMClassifier) super.setFitIntercept(value);
  }

  @Override
  public FMClassifier setFitLinear(boolean value) {
    return (FMClassifier) super.setFitLinear(value);
  }

  @Override
  public FMClassifier setInitStd(double value) {
    return (FMClassifier) super.setInitStd(value);
  }

  @Override
  public FMClassifier setLabelCol(String value) {
    return (FMClassifier) super.setLabelCol(value);
  }

  @Override
  public FMClassifier setMaxIter(int value) {
    return (FMClassifier) super.setMaxIter(value);
  }

  @Override
  public FMClassifier setMiniBatchFraction(double value) {
    return (FMClassifier) super.setMiniBatchFraction(value);
  }

  @Override
  public FMClassifier setPredictionCol(String value) {
    return (FMClassifier) super.setPredictionCol(value);
  }

  @Override
  public FMClassifier setProbabilityCol(String value) {
    return (FMClassifier) super.setProbabilityCol(value);
  }

  @Override
  public FMClassifier setRawPredictionCol(String value) {
    return (FMClassifier) super.setRawPredictionCol(value);
  }

  @Override
  public FMClassifier setRegParam(double value) {
    return (FMClassifier) super.setRegParam(value);
  }

  @Override
  public FMClassifier setSeed(long value) {
    return (FMClassifier) super.setSeed(value);
  }

  @Override
  public FMClassifier setSolver(String value) {
    return (FMClassifier) super.setSolver(value);
  }

  @Override
  public FMClassifier setStepSize(double value) {
    return (FMClassifier) super.setStepSize(value);
  }

  @Override
  public FMClassifier setThresholds(double[] value) {
    return (FMClassifier) super.setThresholds(value);
  }

  @Override
  public FMClassifier setTol(double value) {
    return (FMClassifier) super.setTol(value);
  }
}
