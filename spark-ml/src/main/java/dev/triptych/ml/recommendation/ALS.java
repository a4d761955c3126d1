package dev.triptych.ml.recommendation;

import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.family.ratings.RatingUnit;
import dev.triptych.core.family.ratings.SavedRatings;
import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Planner;
import dev.triptych.ml.EstimatorWriter;
import dev.triptych.ml.Incremental;
import dev.triptych.ml.InitialState;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.SharedRows;
import dev.triptych.ml.Trainable;
import dev.triptych.ml.stored.SavedPlan;
import dev.triptych.spark.evaluate.RankingQuality;
import java.util.List;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.param.BooleanParam;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.ml.util.MLWriter;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.Seq;

/**
 * Matrix factorization of ratings: MLlib's estimator with all its params, and {@link #biases}. Sync
 * mode runs alternating least squares. Async and gossip take stochastic gradient steps on the same
 * model, for at most {@code maxIter} epochs if that is set.
 *
 * <p>With biases, it predicts r̂ = μ + b_u + b_i + ⟨p_u, q_i⟩, and {@code fit} returns MLlib's own
 * model of rank {@code rank} + 2. Without them, the objective is MLlib's.
 *
 * <p>If {@code regParam} is set, each of the n ratings adds ((r̂ − r)² + regParam (b_u² + ‖p_u‖² +
 * b_i² + ‖q_i‖²))/(2n) to the objective. Otherwise the penalty follows the unit of explicit
 * ratings.
 */
public class ALS extends org.apache.spark.ml.recommendation.ALS
    implements ModeParams<ALS>, Trainable<ALSModel>, Incremental<ALSModel> {
  private static final long serialVersionUID = 1L;

  private @Nullable ALSModel initialModel;

  public ALS() {
    this(Identifiable.randomUID("als"));
  }

  public ALS(String uid) {
    super(uid);
    ModeParams.setDefaults(this, "regParam");
  }

  @Override
  public ALSModel fit(Dataset<?> dataset) {
    return open(dataset).fit();
  }

  @Override
  public Seq<ALSModel> fit(Dataset<?> dataset, Seq<ParamMap> paramMaps) {
    return SharedRows.fit(this, dataset, paramMaps);
  }

  @Override
  public Fitting<ALSModel> open(Dataset<?> dataset) {
    RatingFits fits = new RatingFits(this, dataset, initialModel, super::fit);
    return new Fitting<>(
        dataset,
        fits,
        () -> fits.solver().map(model -> copyValues(model.setParent(this), ParamMap.empty())));
  }

  /** Returns the columns {@code user}, {@code item} and {@code rating}. */
  Dataset<Row> ratings(Dataset<?> rows) {
    return rows.select(getUserCol(), getItemCol(), getRatingCol()).toDF("user", "item", "rating");
  }

  /** Returns MLlib's objective. */
  RatingLoss loss() {
    return getNonnegative()
        ? RatingLoss.nonnegative(getImplicitPrefs(), getAlpha(), getRegParam(), 1)
        : RatingLoss.ofMllib(getImplicitPrefs(), getAlpha(), getRegParam());
  }

  /** Returns the unit that an unset penalty refers to, given the plan that is resumed. */
  RatingUnit unit(double min, double max, double deviation, SavedPlan saved) {
    SavedRatings ratings = saved.ratings();
    return getImplicitPrefs() || isSet(regParam())
        ? RatingUnit.ONE
        : RatingUnit.of(min, max, deviation, ratings == null ? null : ratings.unit());
  }

  boolean allowsBiases() {
    return !getImplicitPrefs() && !getNonnegative();
  }

  boolean asksForBiases() {
    return isSet(biases()) && getBiases();
  }

  /**
   * Decides whether the model has biases. The mode has no say.
   *
   * @param numIds the items, and any users whose factors are among the weights
   */
  Choice<Boolean> chooseBiases(SavedPlan saved, long numIds, Choice<Boolean> usual) {
    if (!allowsBiases()) {
      return new Choice<>(false, "");
    }
    SavedRatings ratings = saved.ratings();
    if (isSet(biases())) {
      return new Choice<>(getBiases(), Choice.SET);
    }
    return ratings == null
        ? usual
        : new Choice<>(ratings.hasBiases(numIds * getRank()), Planner.RESUMED);
  }

  /** Whether users and items have biases; not set: planned, alike for all modes. */
  public ALS setBiases(boolean value) {
    return (ALS) set(biases(), (Object) value);
  }

  public boolean getBiases() {
    return (boolean) getOrDefault(biases());
  }

  public BooleanParam biases() {
    return new BooleanParam(
        this,
        "biases",
        "whether the model of explicit ratings has the mean and a bias for each user and item, in two further factors; if not set, it has unless regParam is set or the ratings are few");
  }

  /**
   * Starts from the factors of a model, matched by ID. Users and items without a rating keep
   * theirs.
   */
  public ALS setInitialModel(ALSModel model) {
    initialModel = model;
    return this;
  }

  @Override
  public List<String> unusedParams() {
    return List.of(
        "numUserBlocks",
        "numItemBlocks",
        "checkpointInterval",
        "intermediateStorageLevel",
        "finalStorageLevel",
        getImplicitPrefs() ? "validationFraction" : "");
  }

  @Override
  public boolean iteratesInEpochs() {
    return true;
  }

  @Override
  public ALS copy(ParamMap extra) {
    ALS copy = defaultCopy(extra);
    copy.initialModel = initialModel;
    return copy;
  }

  @Override
  public Learnable learnable() {

    Learnable.refuse(isSet(biases()) && !getBiases(), "a model without biases");
    Learnable.refuse(getImplicitPrefs(), "implicitPrefs");
    Learnable.refuse(getNonnegative(), "nonnegative factors");
    return RatingBatch.learnable(this)
        .from(
            initialModel,
            first -> new InitialState(0, kind -> RatingBatch.inheritance(this, first)));
  }

  @Override
  public int width() {
    return getRank();
  }

  @Override
  public String sampledColumn() {
    return getUserCol();
  }

  @Override
  public @Nullable FitQuality quality(Model<?> model, Dataset<Row> training, Dataset<Row> heldOut) {
    ALSModel factors = ((ALSModel) model).setColdStartStrategy("drop");
    if (!getImplicitPrefs()) {
      return Trainable.super.quality(factors, training, heldOut);
    }
    Double ndcg = RankingQuality.of(factors, events(training), events(heldOut)).get(Metric.NDCG);
    return ndcg == null ? null : new FitQuality(Metric.NDCG.label, ndcg, List.of());
  }

  private Dataset<Row> events(Dataset<Row> rows) {
    return ratings(rows)
        .selectExpr("int(user) AS user", "int(item) AS item", "double(rating) AS rating")
        .filter("rating > 0");
  }

  @Override
  public MLWriter write() {
    return new EstimatorWriter(this);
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
