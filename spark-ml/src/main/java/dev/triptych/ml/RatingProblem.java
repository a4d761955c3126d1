package dev.triptych.ml;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RatingSplit;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.ItemMemory;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.family.ratings.RatingUnit;
import dev.triptych.core.family.ratings.RatingsPlan;
import dev.triptych.core.family.ratings.UserRatings;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Generalization;
import dev.triptych.core.plan.MemoryPlan;
import dev.triptych.core.plan.Replicas;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.RunSettings;
import dev.triptych.ml.training.Training;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.cluster.LinkProbe;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.data.RatingMatrix;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.data.SummarizedData;
import dev.triptych.spark.model.AlsModels;
import dev.triptych.sync.AlternatingLeastSquares;
import dev.triptych.sync.AlternatingTrainer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.recommendation.ALS;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * Ratings grouped by user and by item, with the models of {@code ALS} on them. Caches its views
 * until it is closed. Internal; public for the command line.
 */
public final class RatingProblem implements AutoCloseable {
  final ALS als;
  final RatingTable table;
  final Choice<Integer> workers;
  final RatingMatrix matrix;
  final @Nullable InitialRatings initial;
  final Choice<Boolean> keepsUsers;
  final MemoryPlan memory;
  private final Resources resources;
  private final @Nullable Replicas replicas;
  private final JavaRDD<ExampleBlock> byUser;
  private final @Nullable RatingTable validation;
  private final @Nullable JavaRDD<ExampleBlock> given;
  private final Map<Double, AlternatingTrainer.Rows> splits = new HashMap<>();
  private @Nullable JavaRDD<ExampleBlock> byItem;

  /** That of an unset penalty. */
  RatingUnit unit;

  /** The command line has them wherever the loss allows it. */
  Choice<Boolean> biases;

  /** Of the checkpoint that is resumed. */
  Map<String, String> manifest = Map.of();

  /** Decisions that precede every plan. */
  List<Decision> earlier = List.of();

  /**
   * Takes the rank, penalty, iterations and seed from MLlib's params. Runs no job.
   *
   * @param workers unless the request leads to replicas
   */
  public RatingProblem(ALS als, RatingTable table, Choice<Integer> workers, Request request) {
    this(als, table, null, workers, request, null, null);
  }

  RatingProblem(
      ALS als,
      RatingTable table,
      @Nullable RatingTable validation,
      Choice<Integer> workers,
      Request request,
      @Nullable InitialRatings initial,
      @Nullable RatingCache cache) {
    SparkContext spark = table.context();
    resources = TaskSlots.resources(spark, spark.defaultParallelism());
    keepsUsers =
        RatingsPlan.keepsUsers(
            table.numUsers(), table.numItems(), als.getRank(), initial != null, resources);
    memory =
        RatingsPlan.memory(
            table.numRatings(),
            table.numUsers(),
            table.numItems(),
            als.getRank(),
            keepsUsers.value(),
            resources);
    ItemFactors model = new ItemFactors(mllibLoss(als), table.numItems(), als.getRank(), 1);
    Replicas replicas =
        LinkProbe.plan(
            spark,
            resources,
            cluster ->
                new UserRatings(model)
                    .replicas(request, table.numUsers(), table.numRatings(), cluster));
    this.replicas = replicas;
    this.validation = validation;
    this.als = als;
    this.table = table;
    this.unit = unit(als, table, Map.of());
    this.biases = new Choice<>(allowsBiases(als), "");
    this.workers = replicas == null ? workers : replicas.workers();
    this.initial = initial;
    // Concurrent fits spread their replicas over the executors, and each needs its ratings there.
    boolean mayShare = replicas == null || replicas.areOnEveryExecutor();
    this.matrix =
        cache != null && mayShare
            ? cache.matrix(table, this.workers.value(), replicas, als.getSeed())
            : new RatingMatrix(table, this.workers.value(), replicas, als.getSeed());
    this.byUser = matrix.byUser();
    this.given = validation == null ? null : matrix.byUser(validation);
  }

  /** Returns the same ratings in the layout of another request, with caches of their own. */
  public RatingProblem assigned(Request request) {
    RatingProblem copy = new RatingProblem(als, table, validation, workers, request, initial, null);
    copy.unit = unit;
    copy.biases = biases;
    return copy;
  }

  /**
   * Keeps the penalty and the biases of the checkpoint with this manifest, and returns this
   * problem.
   */
  public RatingProblem resuming(Map<String, String> manifest) {
    this.manifest = manifest;
    unit = unit(als, table, manifest);
    Choice<Boolean> saved =
        RatingsPlan.savedBiases(manifest, (long) table.numItems() * als.getRank());
    biases = saved != null && allowsBiases(als) ? saved : biases;
    return this;
  }

  static boolean allowsBiases(ALS als) {
    return !als.getImplicitPrefs() && !als.getNonnegative();
  }

  static RatingUnit unit(ALS als, RatingTable table, Map<String, String> manifest) {
    return als.getImplicitPrefs() || als.isSet(als.regParam())
        ? RatingUnit.ONE
        : RatingUnit.of(
            table.min(), table.max(), table.standardDeviation(), manifest.get(Checkpoints.UNIT));
  }

  /** Shows these lines before every plan, and returns this problem. */
  public RatingProblem after(List<Decision> decisions) {
    earlier = decisions;
    return this;
  }

  /** Chooses the solver of sync mode for ratings of this size. */
  public static Choice<RatingsPlan.Solver> syncSolver(
      RatingTable table, int rank, boolean hasInitialModel, SparkContext spark) {
    return RatingsPlan.ofSync(
        table.numUsers(),
        table.numItems(),
        rank,
        hasInitialModel,
        TaskSlots.resources(spark, spark.defaultParallelism()));
  }

  public double regParam() {
    return als.getRegParam();
  }

  /** Returns the objective that the params of {@code ALS} define. */
  public RatingLoss mllibLoss() {
    return unit.scaled(mllibLoss(als));
  }

  static RatingLoss mllibLoss(ALS als) {
    return als.getNonnegative()
        ? RatingLoss.nonnegative(als.getImplicitPrefs(), als.getAlpha(), als.getRegParam(), 1)
        : RatingLoss.ofMllib(als.getImplicitPrefs(), als.getAlpha(), als.getRegParam());
  }

  /** Returns the loss of gradient methods, whose steps suit explicit ratings of any scale. */
  private RatingLoss gradientLoss() {
    if (als.getImplicitPrefs()) {
      return mllibLoss();
    }
    double size = Math.hypot(table.mean(), table.standardDeviation());
    return biases.value() ? biasedLoss() : mllibLoss().inUnit(size > 0 ? size : 1);
  }

  RatingLoss biasedLoss() {
    return RatingLoss.withBiases(table.mean(), table.standardDeviation(), 0)
        .withPenalty(unit.decay(als.getRegParam()), 0);
  }

  ItemFactors itemFactors(RatingLoss loss, int rank) {
    return new ItemFactors(
        loss, table.numItems(), rank, (double) table.numRatings() / table.numUsers());
  }

  SummarizedData rows() {
    return matrix.forWorkers(byUser, workers);
  }

  /** Throws an {@code InvalidInputException} if a gradient method lacks memory; may run a job. */
  public void requireRoom(Request request) {
    new ItemMemory(
            request.method().family(),
            itemFactors(gradientLoss(), als.getRank()),
            replicas != null,
            (replicas != null ? replicas.count() : workers).value(),
            resources)
        .check(() -> matrix.byWorker(byUser).map(RatingProblem::longestRow).fold(0, Math::max));
  }

  private static int longestRow(ExampleBlock block) {
    return IntStream.range(0, block.numRows()).map(block::rowLength).max().orElse(0);
  }

  /** Returns the item factors as a problem for gradient methods. */
  public TrainingProblem problem(Generalization generalization) {
    ItemFactors model = itemFactors(gradientLoss(), als.getRank());
    Objective objective = new Objective(model, 0);
    KnownFactors known = known(model.loss(), model.rank());
    return new TrainingProblem(
        known == null
            ? objective
            : objective.startingFrom(known.start(model, als.getSeed(), matrix.items())),
        request -> rows(),
        null,
        () -> given == null ? null : matrix.byWorker(RatingMatrix.withContext(byUser, given)),
        generalization,
        Stream.of(
                earlier,
                List.of(
                    RatingsPlan.line(
                        als.getNonnegative()
                            ? RatingsPlan.ofNonnegative()
                            : RatingsPlan.byUser(als.getImplicitPrefs()))),
                RatingsPlan.biasLines(biases),
                unit.lines(),
                RatingsPlan.userLines(keepsUsers))
            .flatMap(List::stream)
            .toList(),
        known != null,
        this);
  }

  /** Returns the NDCG of implicit feedback on validation events, for ascending penalties. */
  public DoubleUnaryOperator penaltyPath() {
    return new PenaltyPath(this);
  }

  /** Plans alternating least squares; runs no job. */
  public Training alternating(
      Request request,
      RunSettings settings,
      @Nullable Checkpoints saving,
      @Nullable String resumeFrom) {
    return new AlternatingRun(this, request, settings, saving, resumeFrom);
  }

  /** Returns the ratings for alternating least squares, of which this many are held out. */
  AlternatingTrainer.Rows split(long numHeldOut) {
    JavaRDD<ExampleBlock> all = byItem == null && !keepsUsers.value() ? matrix.byItem() : byItem;
    byItem = all;
    if (numHeldOut == 0) {
      return new AlternatingTrainer.Rows(
          matrix.byWorker(byUser),
          all == null ? null : matrix.byWorker(all),
          given == null ? null : matrix.byWorker(given),
          table.numRatings());
    }
    return splits.computeIfAbsent(
        (double) numHeldOut / (double) table.numRatings(),
        fraction -> {
          RatingSplit split = RatingSplit.of(fraction, table.numUsers(), als.getSeed());
          return new AlternatingTrainer.Rows(
              matrix.byWorker(
                  matrix.cached(byUser.map(split::training), "training ratings by user")),
              all == null
                  ? null
                  : matrix.byWorker(
                      matrix.cached(all.map(split::trainingByItem), "training ratings by item")),
              matrix.byWorker(matrix.cached(byUser.map(split::heldOut), "validation ratings")),
              table.numRatings());
        });
  }

  @Nullable KnownFactors known(RatingLoss loss, int rank) {
    return initial == null ? null : initial.as(loss, rank);
  }

  /** Returns MLlib's model of trained item factors, after a Spark job that solves for the users. */
  public ALSModel model(Model trained, double[] weights, SparkSession spark) {
    ItemFactors items = (ItemFactors) trained;
    return model(items, null, AlternatingLeastSquares.floats(items.projected(weights)), spark);
  }

  ALSModel model(ItemFactors trained, float @Nullable [] users, float[] items, SparkSession spark) {
    AlsModels.Side ofItems = new AlsModels.Side(matrix.items(), items);
    if (keepsUsers.value()) {
      return AlsModels.of(
          als.uid(),
          trained.loss(),
          matrix.withUserIds(
              solver(trained).solveOnExecutors(byUser, items), trained.parametersPerFeature()),
          ofItems,
          spark);
    }
    AlsModels.Side ofUsers =
        new AlsModels.Side(
            matrix.users(),
            users != null ? users : solver(trained).solve(matrix.byWorker(byUser), items));
    KnownFactors known = known(trained.loss(), trained.rank());
    return AlsModels.of(
        als.uid(),
        trained.loss(),
        known == null ? ofUsers : known.users().updated(ofUsers),
        known == null ? ofItems : known.items().updated(ofItems),
        spark);
  }

  private static AlternatingLeastSquares solver(ItemFactors model) {
    return new AlternatingLeastSquares(model.loss(), model.rank());
  }

  /**
   * Returns the RMSE on other ratings, with predictions within the range of the training ratings,
   * and their mean for an unknown user or item. Runs Spark jobs.
   */
  public double rmse(Model model, double[] weights, RatingTable test) {
    ItemFactors trained = (ItemFactors) model;
    float[] items = AlternatingLeastSquares.floats(trained.projected(weights));
    double mean = table.mean();
    double min = table.min();
    double max = table.max();
    JavaRDD<ExampleBlock> known = matrix.byUser(test);
    double gain =
        solver(trained)
            .sum(
                byUser,
                known,
                null,
                items,
                (predicted, rating) ->
                    Math.pow(mean - rating, 2)
                        - Math.pow(Math.max(min, Math.min(max, predicted)) - rating, 2))[0];
    known.unpersist(false);
    double ofMean = Math.pow(test.standardDeviation(), 2) + Math.pow(test.mean() - mean, 2);
    return Math.sqrt(Math.max(0, ofMean - gain / (double) test.numRatings()));
  }

  @Override
  public void close() {
    matrix.close();
  }
}
