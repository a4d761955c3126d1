package dev.triptych.ml;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.family.ratings.RatingUnit;
import dev.triptych.core.family.ratings.RatingsPlan;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Generalization;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.data.RatingsLoader;
import dev.triptych.spark.data.SummarizedData;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.model.MllibModels;
import dev.triptych.spark.read.InternalRows;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.ml.param.Param;
import org.apache.spark.ml.recommendation.ALS;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/** The solvers of one {@link ALS} fit, and their caches. Internal; public for the subpackage. */
public final class RatingFits implements AutoCloseable {
  private final ALS als;
  private final ModeParams<?> params;
  private final ModeTraining training;
  private final Dataset<?> dataset;
  private final List<Runnable> releases = new ArrayList<>();
  private @Nullable ALSModel initialModel;
  private @Nullable RatingTable trainingTable;
  private @Nullable RatingProblem grouped;
  private @Nullable Ratings single;
  private @Nullable RatingCache cache;

  /** Takes an estimator that extends MLlib's {@code ALS} by the param {@code biases}. */
  public RatingFits(ModeParams<?> params, Dataset<?> dataset) {
    this.params = params;
    this.training = new ModeTraining(params);
    this.als = (ALS) params;
    this.dataset = dataset;
  }

  /** Sets the model to start from, or null for none. */
  public RatingFits startingFrom(@Nullable ALSModel model) {
    initialModel = model;
    return this;
  }

  /**
   * Reads the ratings, and returns the solver that the planner chooses.
   *
   * @param mllib fits rows with MLlib's own solver
   */
  public Solver<ALSModel> solver(Function<Dataset<?>, ALSModel> mllib) {
    require(
        !asksForBiases() || RatingProblem.allowsBiases(als),
        "%s: biases cannot be combined with implicitPrefs or nonnegative; clear one of them",
        als.uid());
    Choice<RatingsPlan.Solver> choice =
        params.getMode().equals("sync")
            ? RatingsPlan.ofSync()
            : als.getNonnegative()
                ? RatingsPlan.ofNonnegative()
                : RatingsPlan.ofStochastic(
                    training.request(generalization()),
                    als.getImplicitPrefs(),
                    RatingsPlan.hasUserFactors(ResumedManifest.of(params, spark())));
    Solver<ALSModel> solver =
        switch (choice.value()) {
          case MLLIB -> byMllib(choice.reason(), mllib);
          case ALTERNATING -> alternating(mllib);
          case BY_USER -> byUser();
          case BY_RATING -> byRating(RatingsPlan.line(choice));
        };
    return solver.map(this::checked);
  }

  private ALSModel checked(ALSModel model) {
    if (PredictionScale.isAtRisk(als, trainingTable)) {
      PredictionScale.check(
          als,
          model,
          trainingTable == null ? training() : trainingTable,
          initialModel == null ? null : ratings(als, dataset));
    }
    return model;
  }

  private Solver<ALSModel> byMllib(String reason, Function<Dataset<?>, ALSModel> mllib) {
    require(
        initialModel == null,
        "%s: expected no initial model, because MLlib's solver runs (%s) and cannot start from one; fit without it, or add memory",
        als.uid(),
        reason);
    require(
        !asksForBiases(),
        "%s: expected no biases, because MLlib's solver runs (%s) and has none; clear biases, or add memory",
        als.uid(),
        reason);
    RatingUnit unit = RatingProblem.unit(als, training(), Map.of());
    return Solver.direct(
        params,
        ListUtils.union(
            List.of(RatingsPlan.line(new Choice<>(RatingsPlan.Solver.MLLIB, reason))),
            unit.lines()),
        () -> {
          releaseCache();
          return inUnit(
              unit.value(), ValidationColumn.training(params, dataset), als.getRatingCol(), mllib);
        });
  }

  /** MLlib's initial factors have length 1, so scaling only its penalty would not suffice. */
  static ALSModel inUnit(
      double unit, Dataset<?> rows, String rating, Function<Dataset<?>, ALSModel> mllib) {
    if (unit == 1) {
      return mllib.apply(rows);
    }
    Dataset<Row> scaled =
        rows.withColumn(rating, functions.col(rating).cast("double").divide(unit));
    ALSModel model = mllib.apply(scaled);
    Column factors =
        functions.transform(
            functions.col("features"), factor -> factor.multiply(Math.sqrt(unit)).cast("float"));
    return new ALSModel(
        model.uid(),
        model.rank(),
        model.userFactors().withColumn("features", factors),
        model.itemFactors().withColumn("features", factors));
  }

  private @Nullable InitialRatings initial() {
    return initialModel == null ? null : InitialRatings.read(als, initialModel);
  }

  private Solver<ALSModel> alternating(Function<Dataset<?>, ALSModel> mllib) {
    Choice<RatingsPlan.Solver> choice =
        RatingProblem.syncSolver(training(), als.getRank(), initialModel != null, spark());
    if (choice.value() == RatingsPlan.Solver.MLLIB) {
      return byMllib(choice.reason(), mllib);
    }
    RatingProblem ratings = grouped();
    AlternatingRun planned =
        new AlternatingRun(
            ratings,
            training.request(generalization()),
            training.settings(ratings.workers.value(), Math.max(1, als.getMaxIter()), spark()),
            training.checkpoints(),
            training.resumeFrom());
    return new Solver<>(
        () -> {
          Solver.log(params, planned.decisions());
          IgnoredParams.warnForAlternating(params);
          TrainingRun run = planned.fit(ProgressListener.SILENT, warning -> {});
          return RunSummary.remembered(planned.mllibModel(dataset.sparkSession()), run);
        },
        planned::decisions,
        () -> ratings.problem(generalization()));
  }

  private Generalization generalization() {
    return training.generalization(
        new ItemFactors(RatingProblem.mllibLoss(als), 1, als.getRank(), 1), null);
  }

  private Solver<ALSModel> byUser() {
    RatingProblem ratings = grouped();
    ratings.requireRoom(training.request(generalization()));
    return training.solver(
        ratings.problem(generalization()),
        (planned, run) ->
            RunSummary.remembered(
                ratings.model(planned.model(), run.collectedWeights(), dataset.sparkSession()),
                run));
  }

  private RatingProblem grouped() {
    if (grouped == null) {
      RatingTable table = training();
      InitialRatings initial = initial();
      Choice<Integer> asked = ReplicaParams.workers(params, spark());

      grouped =
          new RatingProblem(
                  als,
                  table,
                  validation(),
                  RatingsPlan.workers(asked, spark().defaultParallelism(), table.numUsers()),
                  training.request(generalization()),
                  initial,
                  cache())
              .resuming(ResumedManifest.of(params, spark()));
      releases.add(grouped::close);
    }
    grouped.biases =
        biases(grouped.table.numRatings(), grouped.table.numItems(), 0, grouped.initial);
    return grouped;
  }

  /**
   * Decides whether the model has biases. The mode has no say.
   *
   * @param numUsers whose factors are among the weights
   */
  private Choice<Boolean> biases(
      long numRatings, int numItems, int numUsers, @Nullable InitialRatings initial) {
    Choice<Boolean> saved =
        RatingsPlan.savedBiases(
            ResumedManifest.of(params, spark()), ((long) numUsers + numItems) * als.getRank());
    if (!RatingProblem.allowsBiases(als)) {
      return new Choice<>(false, "");
    } else if (als.isSet(als.getParam("biases"))) {
      require(
          asksForBiases() || initial == null || !initial.hasBiases(),
          "%s: expected an initial model without biases, got one with them; clear biases, or fit without it",
          als.uid());
      return new Choice<>(asksForBiases(), Choice.SET);
    } else if (saved != null) {
      return saved;
    }
    return initial != null
        ? new Choice<>(initial.hasBiases(), "as the initial model")
        : RatingsPlan.biases(
            training.request(generalization()), numRatings, (long) numItems * als.getRank());
  }

  private boolean asksForBiases() {
    Param<Object> biases = als.getParam("biases");
    return als.isSet(biases) && (boolean) als.getOrDefault(biases);
  }

  private Ratings single() {
    if (single != null) {
      return single;
    }

    Dataset<Row> table = ratings(als, ValidationColumn.training(params, dataset));
    Dataset<?> validation = ValidationColumn.validation(params, dataset);
    if (validation != null) {
      ValidationColumn.requireRows(params, validation.limit(1).count());
    }
    Choice<Integer> workers = ReplicaParams.workers(params, spark());
    if (workers == null && spark().conf().getBoolean("spark.dynamicAllocation.enabled", false)) {
      InternalRows.of(table).count(); // Attracts the executors that are counted next.
    }
    try {
      single =
          RatingsLoader.load(
              table,
              validation == null ? null : ratings(als, validation),
              LoadOptions.of(
                  workers != null ? workers.value() : spark().defaultParallelism(),
                  als.getSeed(),
                  LabelKind.REAL));
    } catch (InvalidInputException e) {
      InvalidRatings.report(als, dataset);
      throw e;
    }
    releases.add(single.data()::unpersist);
    return single;
  }

  private Solver<ALSModel> byRating(Decision solver) {
    Ratings ratings = single();
    TrainingData data = ratings.data();
    RatingUnit unit =
        als.isSet(als.regParam())
            ? RatingUnit.ONE
            : RatingUnit.of(
                ratings.min(),
                ratings.max(),
                ratings.deviation(),
                ResumedManifest.of(params, spark()).get(Checkpoints.UNIT));
    InitialRatings initial = initial();
    Choice<Boolean> biases =
        biases(data.numRows(), ratings.items().length, ratings.users().length, initial);
    RatingLoss loss =
        biases.value()
            ? RatingLoss.withBiases(ratings.mean(), 1, 0)
            : RatingLoss.ofMllib(false, 0, 0);
    FactorizationMachine model =
        FactorizationMachine.ofRatings(
            ratings.users().length,
            ratings.items().length,
            als.getRank(),
            loss.hasBiases(),
            loss.mean(),
            FactorizationMachine.INITIAL_SCALE_FOR_RATINGS * Math.sqrt(unit.value()));
    TrainingData rows =
        TrainingData.of(
            data.blocks(),
            data.numFeatures(),
            data.rowsPerWorker(),
            data.numStored(),
            data.meanSquaredNorm());
    KnownFactors known = initial == null ? null : initial.as(loss, als.getRank());
    Objective objective = new Objective(model, als.getRegParam() / (double) data.numRows());
    return training.solver(
        new TrainingProblem(
            known == null
                ? objective
                : objective.startingFrom(known.start(model, als.getSeed(), ratings)),
            request -> SummarizedData.of(rows, "ratings"),
            null,
            data::test,
            training.generalization(model, unit.decay(als.getRegParam())),
            Stream.of(List.of(solver), RatingsPlan.biasLines(biases), unit.lines())
                .flatMap(List::stream)
                .toList(),
            known != null,
            null),
        (planned, run) -> {
          double[] weights = run.collectedWeights();
          SparkSession session = dataset.sparkSession();
          return RunSummary.remembered(
              known != null
                  ? known.updated(als.uid(), ratings, weights, session)
                  : MllibModels.als(
                      als.uid(), model, weights, ratings.users(), ratings.items(), session),
              run);
        });
  }

  private RatingTable training() {
    RatingTable table =
        trainingTable != null ? trainingTable : read(ValidationColumn.training(params, dataset));
    trainingTable = table;
    require(table.numRatings() > 0, "%s: expected some ratings, got no row", als.uid());
    return table;
  }

  /** Implicit feedback has no error on single ratings, so its marked rows are only left out. */
  private @Nullable RatingTable validation() {
    Dataset<?> rows = ValidationColumn.validation(params, dataset);
    if (rows == null || als.getImplicitPrefs()) {
      return null;
    }
    RatingTable table = read(rows);
    ValidationColumn.requireRows(params, table.numRatings());
    return table;
  }

  private RatingTable read(Dataset<?> rows) {
    RatingTable table = cache().table(ratings(als, rows));
    if (!table.isValid()) {
      InvalidRatings.report(als, dataset);
      throw new InvalidInputException(
          als.uid() + ": expected whole IDs and a finite rating in every row");
    }
    return table;
  }

  private RatingCache cache() {
    if (cache == null) {
      cache = SharedRows.ratings(dataset);
    }
    return cache;
  }

  private void releaseCache() {
    if (cache != null) {
      cache.release();
      cache = null;
    }
  }

  static Dataset<Row> ratings(ALS als, Dataset<?> rows) {
    return rows.select(
        functions.col(als.getUserCol()).as("user"),
        functions.col(als.getItemCol()).as("item"),
        functions.col(als.getRatingCol()).as("rating"));
  }

  private SparkContext spark() {
    return dataset.sparkSession().sparkContext();
  }

  @Override
  public void close() {
    try {
      releases.forEach(Runnable::run);
    } finally {
      releaseCache();
    }
  }
}
