package dev.triptych.ml.recommendation;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.Fence;
import dev.triptych.core.data.RatingRows;
import dev.triptych.core.data.RatingSplit;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.ratings.FeedbackPlan;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.ItemMemory;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.family.ratings.RatingPenalty;
import dev.triptych.core.family.ratings.RatingUnit;
import dev.triptych.core.family.ratings.RatingsPlan;
import dev.triptych.core.family.ratings.SavedRatings;
import dev.triptych.core.family.ratings.UserRatings;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.Replicas;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.plan.ValidationRequest;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.RunSettings;
import dev.triptych.ml.ModeTraining;
import dev.triptych.ml.stored.SavedPlan;
import dev.triptych.ml.training.Training;
import dev.triptych.ml.training.TrainingProblem;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.cluster.LinkProbe;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.data.RatingMatrix;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.AlternatingLeastSquares;
import dev.triptych.sync.AlternatingTrainer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;

/**
 * Ratings grouped by user and by item, on which {@code ALS} and the command line run alternating
 * least squares, or gradient methods on the item factors. Caches its views until it is closed.
 * Internal; public for the command line.
 */
public final class RatingProblem implements TrainingProblem.OwnSolver, AutoCloseable {
  final ALS als;
  final RatingTable table;
  final @Nullable InitialRatings initial;
  final Choice<Boolean> biases;
  final Choice<Boolean> keepsUsers;
  final Resources resources;

  /** That of an unset penalty. */
  final RatingUnit unit;

  /** Of the checkpoint that is resumed. */
  final SavedPlan saved;

  /** Decisions that precede every plan. */
  List<Decision> earlier = List.of();

  // Null unless it limits the table's ratings.
  private final @Nullable Fence fence;
  private final @Nullable RatingTable validation;
  private final RatingCache cache;
  private final List<Runnable> releases = new ArrayList<>();
  private final Map<Long, AlternatingTrainer.Rows> splits = new HashMap<>();

  private @Nullable RatingPenalty searched;

  // These follow the latest request.
  Layout layout;
  RatingMatrix matrix;
  private Request request;
  private @Nullable JavaRDD<ExampleBlock> given;

  /**
   * Takes the rank, penalty, iterations and seed from the params. The model has biases wherever its
   * loss and its checkpoint allow them. Runs no job.
   *
   * @param workers unless the request leads to replicas
   */
  public RatingProblem(
      ALS als, RatingTable table, Choice<Integer> workers, Request request, SavedPlan saved) {
    this(
        als, table, null, workers, request, saved, null, new Choice<>(true, ""), new RatingCache());
    releases.add(cache::close);
  }

  /** The cache must stay open as long as this does. */
  RatingProblem(
      ALS als,
      RatingTable ratings,
      @Nullable RatingTable validation,
      Choice<Integer> workers,
      Request request,
      SavedPlan saved,
      @Nullable InitialRatings initial,
      Choice<Boolean> usualBiases,
      RatingCache cache) {
    this.als = als;
    boolean isOurs = !als.getImplicitPrefs() && !als.isSet(als.regParam());
    fence = isOurs && saved.isRobust() ? ratings.crossedFence() : null;
    table = fence == null ? ratings : ratings.limited();
    this.validation = validation;
    this.saved = saved;
    this.initial = initial;
    this.cache = cache;
    biases = als.chooseBiases(saved, table.numItems(), usualBiases);
    unit = als.unit(table.min(), table.max(), table.standardDeviation(), saved);
    resources =
        TaskSlots.resources(table.context(), table.context().defaultParallelism(), table.speeds());
    keepsUsers =
        RatingsPlan.keepsUsers(
            table.numUsers(), table.numItems(), als.getRank(), initial != null, resources);
    layOut(request, RatingsPlan.workers(workers, table.numUsers()));
  }

  private void layOut(Request asked, Choice<Integer> workers) {
    UserRatings rows =
        new UserRatings(new ItemFactors(als.loss(), table.numItems(), als.getRank(), 1));
    Replicas replicas =
        LinkProbe.plan(
            table.context(),
            resources,
            cluster -> rows.replicas(asked, table.numUsers(), table.numRatings(), cluster));
    request = asked;
    layout = Layout.shuffled(workers, replicas, "each row holds all ratings of a user");
    if (layout.isShareable()) {
      matrix = cache.matrix(table, layout, als.getSeed());
    } else {
      matrix = new RatingMatrix(table, layout, als.getSeed());
      releases.add(matrix::close);
    }
    given = validation == null ? null : cached(matrix.byUser(validation), "validation ratings");
    splits.clear();
  }

  private JavaRDD<ExampleBlock> cached(JavaRDD<ExampleBlock> rows, String name) {
    releases.add(() -> rows.unpersist(false));
    return rows.setName(name).persist(StorageLevel.MEMORY_AND_DISK());
  }

  /** Chooses between alternating least squares and MLlib's solver for ratings of this size. */
  public static Choice<RatingsPlan.Solver> syncSolver(
      RatingTable table, int rank, boolean hasInitialModel) {
    SparkContext spark = table.context();
    return RatingsPlan.ofSync(
        table.numUsers(),
        table.numItems(),
        rank,
        hasInitialModel,
        TaskSlots.resources(spark, spark.defaultParallelism()));
  }

  /**
   * Lets validation events choose the penalty of implicit feedback unless it is set; Spark jobs.
   */
  public void planFeedback(FeedbackPlan feedback) {
    Choice<Double> lambda =
        als.isSet(als.regParam())
            ? new Choice<>(regParam(), Choice.SET)
            : FeedbackPlan.lambda(new PenaltyPath(this), saved.ratings());
    als.setRegParam(lambda.value());
    earlier = ListUtils.union(feedback.decisions(), List.of(FeedbackPlan.lambdaLine(lambda)));
  }

  public double regParam() {
    return als.getRegParam();
  }

  /** Returns the plan's lines about outliers and the unit. */
  List<Decision> scaleLines() {
    return ListUtils.union(RatingsPlan.fenceLines(fence), unit.lines());
  }

  /** Returns the objective without biases that the params define. */
  RatingLoss mllibLoss() {
    return unit.scaled(als.loss());
  }

  /** Returns the loss of alternating least squares. */
  RatingLoss loss() {
    RatingLoss given = givenLoss();
    RatingPenalty found = penalty(given);
    return found == null ? given : found.applyTo(given);
  }

  /** Returns that loss with the penalty of the params. */
  RatingLoss givenLoss() {
    return biases.value()
        ? RatingLoss.withBiases(table.mean(), table.standardDeviation(), 0)
            .withPenalty(unit.decay(regParam()), 0)
        : mllibLoss();
  }

  /** The first search runs a Spark job. New ratings alone say little about an initial model. */
  private @Nullable RatingPenalty penalty(RatingLoss given) {
    SavedRatings resumed = saved.ratings();
    if (!RatingsPlan.choosesPenalty(given, request, table.numRatings())) {
      return null;
    } else if (resumed != null || initial != null) {
      return resumed == null ? null : resumed.searched();
    } else if (searched == null) {
      int numUsers = RatingPenalty.numSampledUsers(table.numRatings(), table.numUsers());
      JavaRDD<ExampleBlock> first =
          matrix
              .byUser()
              .filter(block -> block.numRows() > 0 && block.label(0) < numUsers)
              .map(block -> RatingRows.filter(block, (user, item) -> user < numUsers));
      searched =
          RatingPenalty.search(
              given, als.getRank(), Collect.toList(first), table.numRatings(), als.getSeed());
    }
    return searched;
  }

  /** Returns the model of gradient methods, whose steps suit explicit ratings of any scale. */
  private ItemFactors gradientModel() {
    double size = Math.hypot(table.mean(), table.standardDeviation());
    return itemFactors(
        loss().learnsMean() ? loss().inUnit(size > 0 ? size : 1) : loss(), als.getRank());
  }

  ItemFactors itemFactors(RatingLoss loss, int rank) {
    return new ItemFactors(
        loss, table.numItems(), rank, (double) table.numRatings() / table.numUsers());
  }

  /** Returns the item factors as a problem for gradient methods. */
  public TrainingProblem problem(ValidationRequest validationRequest) {
    ItemFactors model = gradientModel();
    Objective objective = new Objective(model, 0);
    return new TrainingProblem(
        initial == null
            ? objective
            : objective.startingFrom(initial.start(model, als.getSeed(), matrix.items())),
        this::rows,
        null,
        () ->
            given == null
                ? null
                : matrix.byWorker(RatingMatrix.withContext(matrix.byUser(), given)),
        validationRequest,
        Stream.of(
                new ModeTraining(als).balancesLoad() ? table.readingLines() : List.<Decision>of(),
                earlier,
                List.of(RatingsPlan.line(RatingsPlan.byUser(als.loss()))),
                RatingsPlan.biasLines(biases),
                scaleLines(),
                RatingsPlan.userLines(keepsUsers),
                RatingsPlan.endLines(endsOnAllRatings()))
            .flatMap(List::stream)
            .toList(),
        initial != null,
        this);
  }

  /** The comparison of an estimator asks for another layout than its params. */
  private TrainingData rows(Request asked) {
    if (!asked.equals(request)) {
      layOut(asked, layout.workers());
    }
    return matrix.forWorkers(layout);
  }

  @Override
  public void requireRoom(Request run) {
    ItemMemory.of(run.method().family(), gradientModel(), layout, resources)
        .check(
            () ->
                matrix.byWorker(matrix.byUser()).map(RatingProblem::longestRow).fold(0, Math::max));
  }

  private static int longestRow(ExampleBlock block) {
    return IntStream.range(0, block.numRows()).map(block::rowLength).max().orElse(0);
  }

  @Override
  public Training plan(
      Request run,
      RunSettings settings,
      @Nullable Checkpoints saving,
      @Nullable String resumeFrom) {
    return new AlternatingRun(this, run, settings, saving, resumeFrom);
  }

  /** Returns the ratings for alternating least squares, of which this many are held out. */
  AlternatingTrainer.Rows split(long numHeldOut) {
    return splits.computeIfAbsent(numHeldOut, this::newSplit);
  }

  private AlternatingTrainer.Rows newSplit(long numHeldOut) {
    JavaRDD<ExampleBlock> byUser = matrix.byUser();
    JavaRDD<ExampleBlock> byItem = keepsUsers.value() ? null : matrix.byItem();
    JavaRDD<ExampleBlock> heldOut = given;
    if (numHeldOut > 0) {
      RatingSplit split =
          RatingSplit.of(
              (double) numHeldOut / (double) table.numRatings(), table.numUsers(), als.getSeed());
      heldOut = cached(byUser.map(split::heldOut), "validation ratings");
      byUser = cached(byUser.map(split::training), "training ratings by user");
      byItem =
          byItem == null
              ? null
              : cached(byItem.map(split::trainingByItem), "training ratings by item");
    }
    return new AlternatingTrainer.Rows(
        matrix.byWorker(byUser),
        byItem == null ? null : matrix.byWorker(byItem),
        heldOut == null ? null : matrix.byWorker(heldOut),
        table.numRatings());
  }

  /** Returns MLlib's model of weights that were trained on single ratings. */
  public static ALSModel model(
      Ratings ratings, Model trained, double[] weights, SparkSession spark) {
    return Factors.of((FactorizationMachine) trained, weights, ratings.users(), ratings.items())
        .model(Identifiable.randomUID("triptych"), spark);
  }

  /** Returns MLlib's model of trained item factors, after a Spark job that solves for the users. */
  public ALSModel model(Model trained, double[] weights, SparkSession spark) {
    ItemFactors items = (ItemFactors) trained;
    return model(items, null, finalItems(items, weights), spark);
  }

  /** Returns a model that was trained on a sample of these ratings, with room for all items. */
  public Model widened(Model trained) {
    ItemFactors some = (ItemFactors) trained;
    return new ItemFactors(
        some.loss(), table.numItems(), some.rank(), some.ratingsPerRow(), some.startsAtOne());
  }

  /**
   * Returns that model's weights in the order of these items. Those that the sample lacks get
   * zeros.
   */
  public double[] widened(double[] weights, RatingProblem sample) {
    int[] ids = sample.matrix.items();
    int width = weights.length / ids.length;
    Map<Integer, Integer> positions = new HashMap<>();
    Arrays.stream(matrix.items()).forEach(id -> positions.put(id, positions.size()));
    double[] all = new double[Math.multiplyExact(positions.size(), width)];
    for (int k = 0; k < ids.length; k++) {
      System.arraycopy(
          weights, k * width, all, Objects.requireNonNull(positions.get(ids[k])) * width, width);
    }
    return all;
  }

  private float[] finalItems(ItemFactors trained, double[] weights) {
    float[] items = AlternatingLeastSquares.floats(trained.projected(weights));
    if (!endsOnAllRatings().value()) {
      return items;
    }
    AlternatingLeastSquares solver = solver(trained);
    AlternatingTrainer.Rows all = split(0);
    return solver.solve(Objects.requireNonNull(all.byItem()), solver.solve(all.byUser(), items));
  }

  private Choice<Boolean> endsOnAllRatings() {
    return keepsUsers.value() || request.method().isLbfgs()
        ? new Choice<>(false, "")
        : RatingsPlan.endsOnAllRatings(loss(), request, table.numRatings());
  }

  ALSModel model(ItemFactors trained, float @Nullable [] users, float[] items, SparkSession spark) {
    int width = trained.parametersPerFeature();
    Factors.Side ofItems = new Factors.Side(matrix.items(), items, width);
    if (keepsUsers.value()) {
      var solved = solver(trained).solveOnExecutors(matrix.byUser(), items);
      return Factors.model(
          als.uid(), trained.loss(), matrix.withUserIds(solved, width), ofItems, spark);
    }
    float[] solved =
        users != null ? users : solver(trained).solve(matrix.byWorker(matrix.byUser()), items);
    Factors factors =
        new Factors(trained.loss(), new Factors.Side(matrix.users(), solved, width), ofItems);
    return (initial == null ? factors : initial.completed(factors, trained.rank()))
        .model(als.uid(), spark);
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
    float[] items = finalItems(trained, weights);
    double mean = table.mean();
    double min = table.min();
    double max = table.max();
    JavaRDD<ExampleBlock> known = matrix.byUser(test);
    double gain =
        solver(trained)
            .sum(
                matrix.byUser(),
                known,
                null,
                items,
                (predicted, rating) ->
                    Math.pow(mean - rating, 2)
                        - Math.pow(Math.max(min, Math.min(max, predicted)) - rating, 2))[0];
    double ofMean = Math.pow(test.standardDeviation(), 2) + Math.pow(test.mean() - mean, 2);
    return Math.sqrt(Math.max(0, ofMean - gain / (double) test.numRatings()));
  }

  @Override
  public void close() {
    releases.forEach(Runnable::run);
    releases.clear();
  }
}
