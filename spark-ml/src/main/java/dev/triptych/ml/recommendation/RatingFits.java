package dev.triptych.ml.recommendation;

import static dev.triptych.core.InvalidInputException.require;
import static org.apache.spark.sql.functions.abs;
import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.not;
import static org.apache.spark.sql.functions.rint;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingUnit;
import dev.triptych.core.family.ratings.RatingsPlan;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Request;
import dev.triptych.ml.ModeTraining;
import dev.triptych.ml.RunSummary;
import dev.triptych.ml.Solver;
import dev.triptych.ml.ValidationColumn;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.stored.SavedPlan;
import dev.triptych.ml.training.TrainingProblem;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.read.InternalRows;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/** Reads the ratings of one {@link ALS} fit, and prepares the solver that the planner chooses. */
final class RatingFits implements AutoCloseable {
  private final ALS als;
  private final Dataset<?> dataset;
  private final @Nullable ALSModel initialModel;
  private final Function<Dataset<?>, ALSModel> mllib;
  private final ModeTraining training;
  private final List<Runnable> releases = new ArrayList<>();
  private @Nullable RatingCache cache;
  private @Nullable RatingTable trainingTable;
  private @Nullable Ratings single;

  /** Takes a function that fits rows with MLlib's own solver. Runs no job. */
  RatingFits(
      ALS als,
      Dataset<?> dataset,
      @Nullable ALSModel initialModel,
      Function<Dataset<?>, ALSModel> mllib) {
    this.als = als;
    this.dataset = dataset;
    this.initialModel = initialModel;
    this.mllib = mllib;
    this.training = new ModeTraining(als);
  }

  Solver<ALSModel> solver() {
    als.transformSchema(dataset.schema());
    require(
        !als.asksForBiases() || als.allowsBiases(),
        "%s: biases cannot be combined with implicitPrefs or nonnegative; clear one of them",
        als.uid());
    training.findCheckpoints(() -> Long.toHexString(training().checksum()));
    Request request =
        training.request(
            training.validationRequest(new ItemFactors(als.loss(), 1, als.getRank(), 1), null));
    SavedPlan saved = training.saved();
    Choice<RatingsPlan.Solver> choice =
        als.getMode().equals("sync")
            ? RatingProblem.syncSolver(training(), als.getRank(), initialModel != null)
            : RatingsPlan.ofGradients(List.of(request), als.loss(), null, saved.ratings());
    Solver<ALSModel> solver =
        switch (choice.value()) {
          case MLLIB -> byMllib(choice);
          case ALTERNATING -> alternating(grouped(request, saved), request);
          case BY_USER -> byUser(grouped(request, saved), request);
          case BY_RATING -> byRating(choice, request, saved);
        };
    return solver.map(this::checked);
  }

  private ALSModel checked(ALSModel model) {
    if (PredictionScale.isAtRisk(als, trainingTable)) {
      PredictionScale.check(
          als, model, training(), initialModel == null ? null : als.ratings(dataset));
    }
    return model;
  }

  private Solver<ALSModel> byMllib(Choice<RatingsPlan.Solver> choice) {
    require(
        initialModel == null,
        "%s: expected no initial model, because MLlib's solver runs (%s) and cannot start from one; fit without it, or add memory",
        als.uid(),
        choice.reason());
    require(
        !als.asksForBiases(),
        "%s: expected no biases, because MLlib's solver runs (%s) and has none; clear biases, or add memory",
        als.uid(),
        choice.reason());
    RatingTable table = training();
    RatingUnit unit = als.unit(table.min(), table.max(), table.standardDeviation(), SavedPlan.NONE);
    return Solver.direct(
        als,
        ListUtils.union(List.of(RatingsPlan.line(choice)), unit.lines()),
        () -> {
          close(); // MLlib needs the memory.
          return inUnit(
              unit.value(), ValidationColumn.training(als, dataset), als.getRatingCol(), mllib);
        });
  }

  /** MLlib's initial factors have length 1, so scaling only its penalty would not suffice. */
  static ALSModel inUnit(
      double unit, Dataset<?> rows, String rating, Function<Dataset<?>, ALSModel> mllib) {
    if (unit == 1) {
      return mllib.apply(rows);
    }
    Dataset<Row> scaled = rows.withColumn(rating, col(rating).cast("double").divide(unit));
    ALSModel model = mllib.apply(scaled);
    Column factors =
        functions.transform(
            col("features"), factor -> factor.multiply(Math.sqrt(unit)).cast("float"));
    return new ALSModel(
        model.uid(),
        model.rank(),
        model.userFactors().withColumn("features", factors),
        model.itemFactors().withColumn("features", factors));
  }

  private Solver<ALSModel> alternating(RatingProblem ratings, Request request) {
    AlternatingRun planned =
        new AlternatingRun(
            ratings,
            request,
            training
                .settings()
                .with(Keys.EPOCHS, Math.max(1.0, als.getMaxIter()))
                .run(ratings.layout.workers().value()),
            training.settings().checkpoints(),
            training.settings().find(Keys.RESUME));
    return Solver.own(als, planned, () -> ratings.problem(request.validationRequest()))
        .map(run -> RunSummary.remembered(planned.mllibModel(dataset.sparkSession()), run));
  }

  private Solver<ALSModel> byUser(RatingProblem ratings, Request request) {
    ratings.requireRoom(request);
    return training.solver(
        ratings.problem(request.validationRequest()),
        (planned, run) ->
            RunSummary.remembered(
                ratings.model(planned.model(), run.collectedWeights(), dataset.sparkSession()),
                run));
  }

  private RatingProblem grouped(Request request, SavedPlan saved) {
    RatingTable table = training();
    InitialRatings initial = initial();
    RatingProblem ratings =
        new RatingProblem(
            als,
            table,
            validation(),
            workers(request),
            request,
            saved,
            initial,
            usualBiases(request, table.numRatings(), initial),
            cache());
    releases.add(ratings::close);
    return ratings;
  }

  private Choice<Integer> workers(Request request) {
    return Objects.requireNonNullElseGet(
        request.workers(), () -> new Choice<>(spark().defaultParallelism(), "one per task slot"));
  }

  private @Nullable InitialRatings initial() {
    return initialModel == null ? null : InitialRatings.read(als, initialModel);
  }

  private Choice<Boolean> usualBiases(
      Request request, long numRatings, @Nullable InitialRatings initial) {
    return initial != null
        ? new Choice<>(initial.hasBiases(), "as the initial model")
        : RatingsPlan.biases(request, numRatings);
  }

  private Solver<ALSModel> byRating(
      Choice<RatingsPlan.Solver> choice, Request request, SavedPlan saved) {
    Ratings ratings = single(request);
    TrainingData data = ratings.data();
    int[] users = ratings.users();
    int[] items = ratings.items();
    RatingUnit unit = als.unit(ratings.min(), ratings.max(), ratings.deviation(), saved);
    InitialRatings initial = initial();
    Choice<Boolean> biases =
        als.chooseBiases(saved, data.numFeatures(), usualBiases(request, data.numRows(), initial));
    FactorizationMachine model =
        ratings.model(
            als.getRank(),
            biases.value(),
            FactorizationMachine.INITIAL_SCALE_FOR_RATINGS * Math.sqrt(unit.value()));
    TrainingData rows = data.withTest(null);
    Objective objective = new Objective(model, als.getRegParam() / (double) data.numRows());
    return training.solver(
        new TrainingProblem(
            initial == null
                ? objective
                : objective.startingFrom(initial.start(model, als.getSeed(), ratings)),
            unused -> rows.asGiven("ratings"),
            null,
            data::test,
            training.validationRequest(model, unit.decay(als.getRegParam())),
            Stream.of(
                    List.of(RatingsPlan.line(choice)), RatingsPlan.biasLines(biases), unit.lines())
                .flatMap(List::stream)
                .toList(),
            initial != null,
            null),
        (planned, run) -> {
          Factors trained = Factors.of(model, run.collectedWeights(), users, items);
          Factors all = initial == null ? trained : initial.completed(trained, als.getRank());
          return RunSummary.remembered(all.model(als.uid(), dataset.sparkSession()), run);
        });
  }

  private Ratings single(Request request) {
    if (single != null) {
      return single;
    }
    Dataset<Row> table = als.ratings(ValidationColumn.training(als, dataset));
    Dataset<?> validation = ValidationColumn.validation(als, dataset);
    if (validation != null) {
      ValidationColumn.requireRows(als, validation.limit(1).count());
    }
    if (request.workers() == null
        && spark().conf().getBoolean("spark.dynamicAllocation.enabled", false)) {
      InternalRows.of(table).count(); // Attracts the executors that are counted next.
    }
    try {
      single =
          Ratings.load(
              table,
              validation == null ? null : als.ratings(validation),
              LoadOptions.of(workers(request).value(), als.getSeed(), LabelKind.REAL));
    } catch (InvalidInputException e) {
      reportInvalid(als, dataset);
      throw e;
    }
    releases.add(single.data()::unpersist);
    return single;
  }

  private RatingTable training() {
    if (trainingTable == null) {
      trainingTable = read(ValidationColumn.training(als, dataset));
    }
    require(trainingTable.numRatings() > 0, "%s: expected some ratings, got no row", als.uid());
    return trainingTable;
  }

  /** Implicit feedback has no error on single ratings, so its marked rows are only left out. */
  private @Nullable RatingTable validation() {
    Dataset<?> rows = ValidationColumn.validation(als, dataset);
    if (rows == null || als.getImplicitPrefs()) {
      return null;
    }
    RatingTable table = read(rows);
    ValidationColumn.requireRows(als, table.numRatings());
    return table;
  }

  private RatingTable read(Dataset<?> rows) {
    RatingTable table = cache().table(als.ratings(rows), training.balancesLoad());
    if (!table.isValid()) {
      reportInvalid(als, dataset);
      throw new InvalidInputException(
          als.uid() + ": expected whole IDs and a finite rating in every row");
    }
    return table;
  }

  private RatingCache cache() {
    if (cache == null) {
      cache = RatingCache.of(dataset);
      releases.add(cache::close);
    }
    return cache;
  }

  /**
   * Throws if a user, item or rating is invalid, and names the user's column. Reads the dataset up
   * to three times.
   */
  static void reportInvalid(ALS als, Dataset<?> dataset) {
    String rating = als.getRatingCol();
    requireValues(dataset, rating, abs(number(rating)).leq(Float.MAX_VALUE), "a finite number");
    for (String id : List.of(als.getUserCol(), als.getItemCol())) {
      Column value = number(id);
      requireValues(
          dataset,
          id,
          value.between(Integer.MIN_VALUE, Integer.MAX_VALUE).and(value.equalTo(rint(value))),
          "a whole number from " + Integer.MIN_VALUE + " to " + Integer.MAX_VALUE);
    }
  }

  private static Column number(String column) {
    return col(column).cast("double");
  }

  private static void requireValues(
      Dataset<?> dataset, String column, Column isValid, String expected) {
    Dataset<Row> invalid = dataset.where(not(isValid.eqNullSafe(true))).select(column);
    for (Row row : invalid.takeAsList(1)) {
      throw InvalidInputException.at(
          "column " + column, "expected " + expected, String.valueOf(row.get(0)));
    }
  }

  private SparkContext spark() {
    return dataset.sparkSession().sparkContext();
  }

  @Override
  public void close() {
    releases.forEach(Runnable::run);
    releases.clear();
  }
}
