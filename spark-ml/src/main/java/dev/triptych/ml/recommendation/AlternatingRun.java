package dev.triptych.ml.recommendation;

import dev.triptych.core.SettingMessage;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.ratings.AlternatingPlan;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.family.ratings.RatingsPlan;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.core.metrics.Scorecard;
import dev.triptych.core.metrics.Validation;
import dev.triptych.core.plan.MemoryPlan;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Planner;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.training.TrainingRun.ExecutedPlan;
import dev.triptych.ml.training.FitClock;
import dev.triptych.ml.training.PlannedRun;
import dev.triptych.ml.training.Training;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.checkpoint.RunDirectory;
import dev.triptych.spark.data.RatingMatrix;
import dev.triptych.spark.data.RatingTable;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.spark.evaluate.ValidationRows;
import dev.triptych.sync.AlternatingCheckpoints;
import dev.triptych.sync.AlternatingLeastSquares;
import dev.triptych.sync.AlternatingTrainer;
import dev.triptych.sync.InitialFactors;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/** A planned run of alternating least squares. */
final class AlternatingRun implements Training {
  private final RatingProblem ratings;
  private final AlternatingPlan plan;
  private final RunSettings settings;
  private final boolean hasExactTrace;
  private final @Nullable String resumeFrom;
  private @Nullable Checkpoints saving;
  private @Nullable QualityTarget stop;
  private AlternatingTrainer.@Nullable Result result;

  AlternatingRun(
      RatingProblem ratings,
      Request request,
      RunSettings settings,
      @Nullable Checkpoints saving,
      @Nullable String resumeFrom) {
    this.ratings = ratings;
    this.settings = settings.withWorkers(ratings.layout.workers().value());
    this.saving =
        saving == null ? null : saving.withPlan(ratings.saved.inherited(ratings.unit.value()));
    this.resumeFrom = resumeFrom;
    this.hasExactTrace = request.hasExactTrace();
    this.stop = request.validationRequest().target();
    RatingLoss loss = ratings.loss();
    this.plan =
        AlternatingPlan.of(
                ratings.saved.restrict(
                    request,
                    ratings.table.numRatings(),
                    (long) ratings.table.numItems() * ratings.als.getRank()),
                new AlternatingPlan.Candidate(loss, ratings.als.getRank()),
                ratings.table.numRatings(),
                ratings.als.getMaxIter(),
                ratings.saved.ratings())
            .alsoTrying(ratings.givenLoss(), ratings.table.numRatings())
            .resuming(ratings.saved.ratings(), loss, ratings.mllibLoss());
  }

  @Override
  public @Nullable Plan plan() {
    return null;
  }

  @Override
  public List<Decision> decisions() {
    RatingTable table = ratings.table;
    MemoryPlan memory =
        RatingsPlan.memory(
            table.numRatings(),
            table.numUsers(),
            table.numItems(),
            ratings.als.getRank(),
            ratings.keepsUsers.value(),
            ratings.resources);
    return Stream.of(
            ratings.earlier,
            memory.addTo(
                plan.decisions(
                    table.numRatings(),
                    table.numUsers(),
                    table.numItems(),
                    ratings.layout.workers())),
            RatingsPlan.biasLines(ratings.biases),
            ratings.scaleLines(),
            ratings.initial == null
                ? RatingsPlan.userLines(ratings.keepsUsers)
                : List.of(Planner.TRAINED_START))
        .flatMap(List::stream)
        .toList();
  }

  @Override
  public ItemFactors model() {
    AlternatingPlan.Candidate best = Objects.requireNonNull(result).model();
    return ratings.itemFactors(best.loss(), best.rank());
  }

  /** Returns MLlib's model of the latest run. */
  ALSModel mllibModel(SparkSession spark) {
    AlternatingTrainer.Result latest = Objects.requireNonNull(result);
    return ratings.model(
        model(),
        latest.users(),
        AlternatingLeastSquares.floats(latest.run().collectedWeights()),
        spark);
  }

  @Override
  public boolean isValidated() {
    return plan.isValidated();
  }

  @Override
  public boolean hasHeldOutRows() {
    return plan.isValidated();
  }

  @Override
  public double heldOutMetricOfConstant() {
    double loss = heldOutLossOfConstant();
    return ratings.als.getImplicitPrefs() ? 1 - loss : Math.sqrt(2 * loss);
  }

  @Override
  public Double heldOutLossOfConstant() {
    AlternatingTrainer.Rows rows = ratings.split(plan.heldOut().value());
    JavaRDD<ExampleBlock> heldOut = Objects.requireNonNull(rows.validation());
    if (ratings.als.getImplicitPrefs()) {
      return ValidationRows.ofPopular(
              ratings.itemFactors(ratings.mllibLoss(), 1),
              rows.byUser(),
              RatingMatrix.withContext(rows.byUser(), heldOut))
          .loss();
    }
    double mean = ratings.table.mean();
    double[] sums =
        SnapshotEvaluator.total(
            heldOut.map(
                block -> new double[] {squaredErrors(block, mean), (double) block.numStored()}),
            2);
    return sums[0] / sums[1] / 2;
  }

  private static double squaredErrors(ExampleBlock block, double prediction) {
    return IntStream.range(0, block.numRows())
        .mapToDouble(
            row ->
                IntStream.range(0, block.rowLength(row))
                    .mapToDouble(k -> Math.pow(block.valueAt(row, k) - prediction, 2))
                    .sum())
        .sum();
  }

  @Override
  public void stopAt(QualityTarget quality) {
    stop = quality;
  }

  @Override
  public TrainingRun fit(ProgressListener progress, Consumer<SettingMessage> warnings) {
    if (hasExactTrace) {
      return run(settings.budget(), false, progress);
    } else if (saving != null) {
      SparkContext spark = ratings.table.context();
      boolean resumes = resumeFrom != null && AlternatingCheckpoints.existIn(resumeFrom, spark);
      saving = RunDirectory.claim(saving, resumes ? resumeFrom : null, spark);
    }
    TrainingRun run =
        FitClock.timed(
            () ->
                run(
                    settings.budget().withEpochs(Math.max(1, plan.maxIterations())),
                    plan.heldOut().value() > 0,
                    progress));
    Validation last = run.trace().get(run.trace().size() - 1).validation();
    return last == null
        ? run
        : run.withSetting(
            PlannedRun.VALIDATION,
            new Scorecard(
                    Map.of(Metric.RMSE, last.metric()),
                    Map.of(Metric.RMSE, heldOutMetricOfConstant()))
                .text());
  }

  private TrainingRun run(Budget budget, boolean endsOnAllRatings, ProgressListener progress) {
    ALS als = ratings.als;
    RatingMatrix matrix = ratings.matrix;
    InitialFactors ofUsers =
        InitialFactors.ofUsers(
            ratings.keepsUsers.value() ? new int[0] : matrix.users(),
            als.getNumUserBlocks(),
            settings.seed());
    InitialFactors ofItems =
        InitialFactors.ofItems(matrix.items(), als.getNumItemBlocks(), settings.seed());
    AlternatingPlan.Candidate first = plan.candidates().get(0);
    if (ratings.initial != null) {
      Factors known = ratings.initial.as(first.loss(), first.rank());
      ofUsers = ofUsers.with(drawn -> known.users().overwrite(matrix.users(), drawn));
      ofItems = ofItems.with(drawn -> known.items().overwrite(matrix.items(), drawn));
    }
    AlternatingTrainer.Rows rows = ratings.split(plan.heldOut().value());
    SparkContext spark = rows.byUser().context();
    AlternatingCheckpoints checkpoints =
        new AlternatingCheckpoints(
            saving == null
                ? null
                : saving.withPlan(Checkpoints.origin(spark.applicationId(), settings.numWorkers())),
            resumeFrom,
            plan,
            () -> matrix.forWorkers(ratings.layout),
            settings.seed(),
            spark);
    result =
        new AlternatingTrainer(plan, ofUsers, ofItems, settings.with(budget), checkpoints)
            .train(rows, endsOnAllRatings ? ratings.split(0) : null, stop, progress);
    return result.run().withPlan(new ExecutedPlan(decisions(), result.run().plan().phases()));
  }
}
