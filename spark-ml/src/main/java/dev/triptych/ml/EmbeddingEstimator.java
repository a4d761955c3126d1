package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;
import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.lit;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.ml.Incremental.Learnable;
import dev.triptych.spark.ids.Embeddings;
import dev.triptych.spark.ids.IdChunk;
import dev.triptych.spark.ids.IdColumns;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.param.DoubleParam;
import org.apache.spark.ml.param.IntParam;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.ParamValidators;
import org.apache.spark.ml.util.DefaultParamsWriter;
import org.apache.spark.ml.util.MLWritable;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.NumericType;
import org.apache.spark.sql.types.StructType;

/**
 * Fits a factorization machine on ID columns and optional numeric features. Every ID that occurs in
 * {@code minCount} rows gets a weight and {@code factorSize} factors; the others share one entry
 * per column. The default mode is async, in which a large model never reaches the driver.
 *
 * @param <E> the estimator, returned by every setter
 * @param <M> its model
 */
public abstract class EmbeddingEstimator<E, M extends EmbeddingModel<M>> extends Estimator<M>
    implements ModeParams<E>, EmbeddingColumns<E>, Trainable<M>, Incremental<M>, MLWritable {
  private static final long serialVersionUID = 1L;

  private final String uid;

  protected EmbeddingEstimator(String uid) {
    this.uid = uid;
    ModeParams.setDefaults(this, "regParam");
    new EmbeddingSchema(this).setDefaults();
    setDefault(mode(), ConfiguredDefaults.current().mode("async"));
    setDefault(factorSize(), 8);
    setDefault(minCount(), 5);
    setDefault(maxIter(), 100);
    setDefault(regParam(), 0.0);
    setDefault(weightCol(), "");
  }

  /** Returns a model without weights. */
  protected abstract M newModel();

  @Override
  public String uid() {
    return uid;
  }

  /** The factors of each ID; 8 by default. With 0, the model is linear. */
  public E setFactorSize(int value) {
    return KeyParams.set(this, factorSize(), value);
  }

  public int getFactorSize() {
    return (int) getOrDefault(factorSize());
  }

  public IntParam factorSize() {
    return new IntParam(
        this, "factorSize", "factors of each ID; 0 for a linear model", ParamValidators.gtEq(0));
  }

  /** The rows in which an ID must occur to get an entry of its own; 5 by default. */
  public E setMinCount(int value) {
    return KeyParams.set(this, minCount(), value);
  }

  public int getMinCount() {
    return (int) getOrDefault(minCount());
  }

  public IntParam minCount() {
    return new IntParam(
        this,
        "minCount",
        "rows in which an ID must occur to get an entry of its own (>= 1)",
        ParamValidators.gtEq(1));
  }

  /** The most epochs; early stopping may end the fit sooner. */
  public E setMaxIter(int value) {
    return KeyParams.set(this, maxIter(), value);
  }

  @Override
  public int getMaxIter() {
    return (int) getOrDefault(maxIter());
  }

  /** The tolerance of L-BFGS, which a learner without factors uses; it is no param. */
  @Override
  public double getTol() {
    return 1e-6;
  }

  public IntParam maxIter() {
    return new IntParam(
        this, "maxIter", "maximum number of epochs (>= 1)", ParamValidators.gtEq(1));
  }

  /** The weight decay on the entries that each row uses; not set: planned. */
  public E setRegParam(double value) {
    return KeyParams.set(this, regParam(), value);
  }

  public double getRegParam() {
    return (double) getOrDefault(regParam());
  }

  public DoubleParam regParam() {
    return new DoubleParam(
        this,
        "regParam",
        "weight decay (0 to 1) on the entries that each row uses; if not set, planned",
        ParamValidators.inRange(0, 1));
  }

  /** A column of row weights; none by default. */
  public E setWeightCol(String value) {
    return KeyParams.set(this, weightCol(), value);
  }

  public String getWeightCol() {
    return getOrDefault(weightCol());
  }

  public Param<String> weightCol() {
    return KeyParams.ofString(this, "weightCol", "column of row weights; empty for none");
  }

  boolean isClassifier() {
    return this instanceof EmbeddingColumns.OfClasses;
  }

  Loss loss() {
    return isClassifier() ? new LogisticLoss() : new SquaredLoss();
  }

  /** Translates {@code regParam}. The product of two factors has the unit of a numeric label. */
  WeightDecay weightDecay(double labelUnit) {
    return new WeightDecay((isClassifier() ? 1 : labelUnit) * getRegParam(), getRegParam());
  }

  /** Returns the columns that the {@link #reader} takes. */
  Dataset<Row> selected(Dataset<?> from) {
    List<Column> all = new ArrayList<>(new EmbeddingSchema(this).inputs(from).selection());
    all.add(col(getLabelCol()).cast("double"));
    all.add(getWeightCol().isEmpty() ? lit(1.0) : col(getWeightCol()).cast("double"));
    return from.select(all.toArray(Column[]::new));
  }

  IdChunk.Reader reader(Dataset<?> from) {
    return new IdChunk.Reader(
        new EmbeddingSchema(this).inputs(from), getLabelCol(), isClassifier());
  }

  @Override
  public Learnable learnable() {
    return IdBatch.learnable(this);
  }

  @Override
  public StructType transformSchema(StructType schema) {
    Dataset<Row> rows = EmbeddingSchema.withoutRows(schema);
    EmbeddingSchema columns = new EmbeddingSchema(this);
    columns.inputs(rows);
    require(
        !EmbeddingSchema.has(columns.inputNames(), getLabelCol()),
        "idCols: expected only inputs, got the label %s",
        getLabelCol());
    for (String name :
        getWeightCol().isEmpty()
            ? List.of(getLabelCol())
            : List.of(getLabelCol(), getWeightCol())) {
      DataType type = IdColumns.typeOf(rows, name);
      require(
          type instanceof NumericType || type.equals(DataTypes.BooleanType),
          "column %s: expected numbers, got %s; cast it",
          name,
          type.simpleString());
    }
    return columns.withOutputs(rows, lit(0.0)).schema();
  }

  @Override
  public M fit(Dataset<?> dataset) {
    transformSchema(dataset.schema());
    return open(dataset).fit();
  }

  @Override
  public Fitting<M> open(Dataset<?> dataset) {
    EmbeddingFit fit = new EmbeddingFit(this, dataset);
    return new Fitting<>(dataset, fit, () -> fit.solver().map(this::model));
  }

  M model(Embeddings weights) {
    M model = copyValues(newModel(), ParamMap.empty()).setParent(this);
    ((EmbeddingModel<M>) model).setWeights(weights);
    return model;
  }

  @Override
  public Estimator<?> mllib() {
    throw new InvalidInputException("MLlib has no estimator on IDs; omit the mode mllib");
  }

  @Override
  public MLWriter write() {
    return new EstimatorWriter(this, null, new DefaultParamsWriter(this));
  }

  @Override
  public int width() {
    return Math.max(1, getFactorSize());
  }
}
