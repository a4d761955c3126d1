package dev.triptych.ml.recommendation;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.FactorizationMachine;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.ml.EstimatorWriter;
import dev.triptych.ml.Fit;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.Solver;
import dev.triptych.ml.ValidationColumn;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.data.RatingsLoader;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.model.MllibModels;
import dev.triptych.spark.read.InternalRows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;

/**
 * Matrix factorization of ratings: MLlib's estimator with all its params. Mode sync is MLlib's own
 * alternating least squares. The others train r̂ = μ + b_u + b_i + ⟨p_u, q_i⟩, whose biases MLlib
 * does not have, with stochastic gradients, until the error on held-out ratings stops falling, for
 * at most {@code maxIter} epochs if that is set. If {@code regParam} is not set, the plan may
 * choose the penalty. Otherwise the objective is MLlib's, over n ratings: (1/(2n)) Σ (r̂ − r)² +
 * (regParam/(2n)) (Σ_u n_u (b_u² + ‖p_u‖²) + Σ_i n_i (b_i² + ‖q_i‖²)), n_u and n_i being the
 * ratings of a user and of an item.
 *
 * <p>{@code fit} returns MLlib's own model, of rank {@code rank} + 2 where there are biases. {@code
 * implicitPrefs} and {@code nonnegative} need mode sync.
 */
public class ALS extends org.apache.spark.ml.recommendation.ALS implements ModeParams<ALS> {
  private static final long serialVersionUID = 1L;

  public ALS() {
    this(Identifiable.randomUID("als"));
  }

  public ALS(String uid) {
    super(uid);
    ModeParams.setDefaults(this);
  }

  @Override
  public ALSModel fit(Dataset<?> dataset) {
    return Solver.fit(dataset, new Caches(), caches -> solver(dataset, caches));
  }

  /** Returns the plan that {@code fit} would execute. Reads the data, but does not train. */
  public String explain(Dataset<?> dataset) {
    return Solver.explain(dataset, new Caches(), caches -> solver(dataset, caches));
  }

  private static final class Caches implements AutoCloseable {
    final List<TrainingData> all = new ArrayList<>();

    @Override
    public void close() {
      all.forEach(TrainingData::unpersist);
    }
  }

  private Solver<ALSModel> solver(Dataset<?> dataset, Caches caches) {
    if (getImplicitPrefs() || getNonnegative()) {
      requireModeSync("implicitPrefs and nonnegative");
    }
    if (getMode().equals("sync")) {
      return Solver.mllib(
          this,
          "alternating least squares is the synchronous algorithm",
          () -> super.fit(ValidationColumn.training(this, dataset)));
    }
    transformSchema(dataset.schema());
    Dataset<Row> table = ratings(ValidationColumn.training(this, dataset));
    Dataset<?> validation = ValidationColumn.validation(this, dataset);
    if (validation != null) {
      ValidationColumn.requireRows(this, validation.limit(1).count());
    }
    if (!isDefined(numWorkers())
        && dataset
            .sparkSession()
            .sparkContext()
            .conf()
            .getBoolean("spark.dynamicAllocation.enabled", false)) {
      InternalRows.of(table).count(); // Attracts the executors that are counted next.
    }
    int numWorkers =
        isDefined(numWorkers())
            ? getNumWorkers()
            : dataset.sparkSession().sparkContext().defaultParallelism();
    Ratings ratings;
    try {
      ratings =
          RatingsLoader.load(
              table,
              validation == null ? null : ratings(validation),
              LoadOptions.of(numWorkers, getSeed(), LabelKind.REAL));
    } catch (InvalidInputException e) {
      InvalidRatings.report(this, dataset);
      throw e;
    }
    TrainingData data = ratings.data();
    caches.all.add(data);
    FactorizationMachine model =
        FactorizationMachine.ofRatings(
            ratings.users().length,
            ratings.items().length,
            getRank(),
            true,
            ratings.mean(),
            FactorizationMachine.INITIAL_SCALE_FOR_RATINGS);
    Objective objective = new Objective(model, getRegParam() / data.numRows());
    return Fit.ofRatings(
            this,
            data,
            objective,
            new WeightDecay(getRegParam(), getRegParam()),
            isDefined(resumeFrom()) ? earlierScale(data) : null)
        .map(
            fit ->
                MllibModels.als(
                    uid(),
                    model,
                    fit.weights(),
                    ratings.users(),
                    ratings.items(),
                    dataset.sparkSession()))
        .map(als -> copyValues(als.setParent(this), ParamMap.empty()));
  }

  private Dataset<Row> ratings(Dataset<?> dataset) {
    return dataset.select(
        functions.col(getUserCol()).as("user"),
        functions.col(getItemCol()).as("item"),
        functions.col(getRatingCol()).as("rating"));
  }

  /** Checkpoints without weight decay weighted an L2 penalty through features of value 1/√n_j. */
  private static double[] earlierScale(TrainingData data) {
    double[] factors = new double[data.numFeatures()];
    FeatureFrequency frequency = data.collectedFrequency();
    Arrays.setAll(factors, j -> 1 / Math.sqrt(Math.max(1, frequency.count(j))));
    return factors;
  }

  @Override
  public double getEpochs() {
    return isSet(epochs()) ? ModeParams.super.getEpochs() : getMaxIter();
  }

  @Override
  public ALS copy(ParamMap extra) {
    return defaultCopy(extra);
  }

  @Override
  public MLWriter write() {
    return new EstimatorWriter(this, new org.apache.spark.ml.recommendation.ALS(uid()));
  }

  /** Reads what {@code save} has written. */
  public static ALS load(String path) {
    return (ALS) read().load(path);
  }

  @Override
  public ALS setAlpha(double value) {
    return (ALS) super.setAlpha(value);
  }

  @Override
  public ALS setBlockSize(int value) {
    return (ALS) super.setBlockSize(value);
  }

  @Override
  public ALS setCheckpointInterval(int value) {
    return (ALS) super.setCheckpointInterval(value);
  }

  @Override
  public ALS setColdStartStrategy(String value) {
    return (ALS) super.setColdStartStrategy(value);
  }

  @Override
  public ALS setFinalStorageLevel(String value) {
    return (ALS) super.setFinalStorageLevel(value);
  }

  @Override
  public ALS setImplicitPrefs(boolean value) {
    return (ALS) super.setImplicitPrefs(value);
  }

  @Override
  public ALS setIntermediateStorageLevel(String value) {
    return (ALS) super.setIntermediateStorageLevel(value);
  }

  @Override
  public ALS setItemCol(String value) {
    return (ALS) super.setItemCol(value);
  }

  @Override
  public ALS setMaxIter(int value) {
    return (ALS) super.setMaxIter(value);
  }

  @Override
  public ALS setNonnegative(boolean value) {
    return (ALS) super.setNonnegative(value);
  }

  @Override
  public ALS setNumBlocks(int value) {
    return (ALS) super.setNumBlocks(value);
  }

  @Override
  public ALS setNumItemBlocks(int value) {
    return (ALS) super.setNumItemBlocks(value);
  }

  @Override
  public ALS setNumUserBlocks(int value) {
    return (ALS) super.setNumUserBlocks(value);
  }

  @Override
  public ALS setPredictionCol(String value) {
    return (ALS) super.setPredictionCol(value);
  }

  @Override
  public ALS setRank(int value) {
    return (ALS) super.setRank(value);
  }

  @Override
  public ALS setRatingCol(String value) {
    return (ALS) super.setRatingCol(value);
  }

  @Override
  public ALS setRegParam(double value) {
    return (ALS) super.setRegParam(value);
  }

  @Override
  public ALS setSeed(long value) {
    return (ALS) super.setSeed(value);
  }

  @Override
  public ALS setUserCol(String value) {
    return (ALS) super.setUserCol(value);
  }
}
