package dev.triptych.ml.classification;

import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.Fallback;
import dev.triptych.ml.ClassifierSummary;
import dev.triptych.ml.DatasetRows;
import dev.triptych.ml.DatasetStatistics;
import dev.triptych.ml.EstimatorWriter;
import dev.triptych.ml.Fit;
import dev.triptych.ml.Fitting;
import dev.triptych.ml.Incremental;
import dev.triptych.ml.InitialMachine;
import dev.triptych.ml.Learnable;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.SharedRows;
import dev.triptych.ml.Solver;
import dev.triptych.ml.Trainable;
import dev.triptych.ml.ValidationColumn;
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
    ModeParams.setDefaults(this, "maxIter", "regParam");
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
    DatasetRows rows = DatasetRows.of(this, dataset, 2);
    return new Fitting<>(dataset, rows, () -> solver(dataset, rows));
  }

  private Solver<FMClassificationModel> solver(Dataset<?> given, DatasetRows rows) {
    Dataset<?> dataset = ValidationColumn.training(this, given);

    DatasetStatistics statistics = rows.statistics();
    FMClassificationModel first = initialModel;
    String constant = Fallback.ofData(statistics.hasOnlyConstantFeatures(), false);
    if (first == null && constant != null) {
      return Solver.mllib(this, constant, () -> super.train(dataset));
    }
    FactorizationMachine machine =
        InitialMachine.of(this, new LogisticLoss(), rows.modelWidth(false));
    Objective objective = new Objective(machine, getRegParam());
    if (first != null) {
      InitialMachine initial =
          new InitialMachine(first.intercept(), first.linear(), first.factors());
      return initial
          .solver(this, rows, objective)
          .map(
              fit ->
                  withSummary(
                      (FMClassificationModel) initial.updated(uid(), rows, fit),
                      dataset,
                      rows,
                      fit));
    }
    return Fit.of(this, rows, objective, null)
        .map(
            fit ->
                withSummary(
                    rows.widened((FMClassificationModel) fit.mllibModel(uid())),
                    dataset,
                    rows,
                    fit));
  }

  private FMClassificationModel withSummary(
      FMClassificationModel model, Dataset<?> dataset, DatasetRows rows, Fit fit) {
    var summaryModel =
        copyValues(model.copy(ParamMap.empty()), ParamMap.empty()).findSummaryModel();
    return (FMClassificationModel)
        model.setSummary(
            ClassifierSummary.later(
                summaryModel._1(),
                dataset,
                rows,
                fit,
                (predictions, labels, weights) ->
                    new FMClassificationTrainingSummaryImpl(
                        predictions,
                        summaryModel._2(),
                        summaryModel._3(),
                        labels,
                        weights,
                        fit.objectiveHistory())));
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
    Learnable.refuse(initialModel != null, "an initial model");
    return Learnable.machine(this, new LogisticLoss(), getRegParam());
  }

  @Override
  public MLWriter write() {
    return new EstimatorWriter(this, new org.apache.spark.ml.classification.FMClassifier(uid()));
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
