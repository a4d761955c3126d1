package dev.triptych.experiment;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.plan.RowKind;
import dev.triptych.ml.recommendation.RatingProblem;
import dev.triptych.ml.training.TrainingProblem;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.report.RunsFile;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.data.OccurringColumns;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.BestConstant;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.table.InputSchema;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.jspecify.annotations.Nullable;

/**
 * A problem ready to be trained.
 *
 * @param training what is minimized
 * @param input how raw rows became the data
 * @param notes what to tell the user about the input
 * @param problem its facts for {@code runs.json}
 * @param facts the data's facts for {@code runs.json}
 * @param log the tables of {@code --problem mf}, or null
 * @param release frees the caches
 * @param fitter null unless whole fits are timed
 * @param refit loads the problem with its held-out rows, whose model is saved; null to save the
 *     tested one
 */
public record LoadedProblem(
    TrainingProblem training,
    Input input,
    InputNotes notes,
    RunsFile.Problem problem,
    RunsFile.Data facts,
    @Nullable LoadedRatings log,
    Runnable release,
    @Nullable Fitter fitter,
    @Nullable Supplier<LoadedProblem> refit)
    implements AutoCloseable {
  /**
   * Training data, and what is needed to apply a model to raw rows.
   *
   * @param scaling that was applied to the encoded features, or null
   * @param ratings users and items of a factorization that steps on single ratings, or null
   * @param occurring the features that the data and the model keep, or null for all
   */
  public record Input(
      TrainingData data,
      InputSchema schema,
      @Nullable FeatureScaling scaling,
      @Nullable Ratings ratings,
      @Nullable OccurringColumns occurring) {

    /** Returns the number of features in the input and in a saved model. */
    public int numFeatures() {
      return occurring == null ? data.numFeatures() : occurring.numFeatures();
    }
  }

  /** Returns a problem that frees more when it is closed. */
  LoadedProblem alsoReleasing(Runnable more) {
    return with(
        () -> {
          release.run();
          more.run();
        },
        fitter);
  }

  LoadedProblem with(Runnable otherRelease, @Nullable Fitter other) {
    return new LoadedProblem(
        training, input, notes, problem, facts, log, otherRelease, other, refit);
  }

  /** Forgets the known optimum, which is not that of a sample. */
  LoadedProblem withoutOptimum() {
    return new LoadedProblem(
        training, input, notes, problem.withOptimum(null), facts, log, release, fitter, refit);
  }

  LoadedProblem withRefit(Supplier<LoadedProblem> whole) {
    return new LoadedProblem(training, input, notes, problem, facts, log, release, fitter, whole);
  }

  /** Describes data for {@code runs.json}. The rows of ratings by user are counted as ratings. */
  static RunsFile.Data facts(
      String name,
      Input input,
      Model model,
      @Nullable Long numTestRows,
      Map<String, String> details) {
    TrainingData data = input.data;
    RowKind rows = ModelFamily.of(model).rows();
    long numRows = rows.hasExampleInEachValue() ? data.numStored() : data.numRows();
    int numFeatures = rows.numFeatures(input.numFeatures());
    return new RunsFile.Data(name, numRows, numFeatures, data.numStored(), numTestRows, details);
  }

  public Objective objective() {
    return training.objective();
  }

  /** Frees the cached data. */
  @Override
  public void close() {
    release.run();
  }

  /** Returns true if a variant runs alternating least squares. */
  boolean alternates(Variant variant) {
    return training.ownSolver() != null && variant.mode() == Mode.SYNC && !variant.isExtra();
  }

  /** Returns the variants to train. Alternating least squares has no aggregation to vary. */
  List<Variant> variants(Experiment experiment) {
    Set<Boolean> seen = new HashSet<>();
    return Variant.all(experiment).stream()
        .filter(each -> !alternates(each) || seen.add(each.slowed()))
        .toList();
  }

  Layout layout() {
    return data().summary().layout();
  }

  public TrainingData data() {
    return input.data();
  }

  TrainingSession newSession(Experiment experiment) {
    return new TrainingSession(training, data(), experiment.seed())
        .withTracedTest(experiment.isPlannedRace() && hasScorableTest() ? data().test() : null)
        .withSimulated(experiment.simulated() == null ? null : simulatedCluster(experiment));
  }

  /** Returns true if there are test rows, all of which have a loss. */
  boolean hasScorableTest() {
    JavaRDD<ExampleBlock> test = data().test();
    return test != null && hasKnownClasses(test, input.schema, objective().model());
  }

  /** Returns false if a row has no loss because training lacks its class; may run a Spark job. */
  static boolean hasKnownClasses(JavaRDD<ExampleBlock> rows, InputSchema schema, Model model) {
    int numClasses = schema.classes().size();
    return model.labelKind() != LabelKind.CLASS
        || rows.filter(
                block ->
                    IntStream.range(0, block.numRows()).anyMatch(r -> block.label(r) >= numClasses))
            .isEmpty();
  }

  /** Returns true for implicit feedback, which is judged by its top items. */
  public boolean ranksItems() {
    return ModelFamily.metricOf(objective().model()).isRanking();
  }

  /** Returns the ratings of a factorization that groups them by user, else null. */
  public @Nullable RatingProblem grouped() {
    return training.ownSolver() instanceof RatingProblem ratings ? ratings : null;
  }

  /** Returns the users and items of a factorization that steps on single ratings, else null. */
  public @Nullable Ratings ratings() {
    return input.ratings();
  }

  /** Returns the metrics of the best constant on the test set, or none without one; a Spark job. */
  public Map<Metric, Double> constantMetrics() {
    JavaRDD<ExampleBlock> test = data().test();
    if (log != null && log.test() != null) {
      return log.baseline(log.test());
    } else if (test == null) {
      return Map.of();
    }
    return input.schema().exposure().isEmpty()
        ? SnapshotEvaluator.constantMetrics(test, objective().model().labelKind())
        : SnapshotEvaluator.constantRateMetrics(test);
  }

  boolean isLocal() {
    return data().blocks().context().isLocal();
  }

  private Resources simulatedCluster(Experiment simulation) {
    int perHost = Objects.requireNonNull(simulation.simulated()).network().workersPerHost();
    int slots = layout().simulatedSlots(simulation.workers(), perHost);
    return TaskSlots.resources(data().blocks().context(), slots).simulated(slots, perHost);
  }

  /** Returns the same problem with the rows of a simulation's workers or replicas. */
  LoadedProblem gathered(Experiment simulation) {
    Request request = simulation.layout(null);
    Layout simulated =
        layout()
            .simulated(
                request, data().summary(), data().rowsPerWorker(), simulatedCluster(simulation));
    TrainingData rows =
        data().gathered(simulated, simulation.mayValidate() || !simulation.simulatesWorkers());
    Input gathered = new Input(rows, input.schema, input.scaling, input.ratings, input.occurring);
    return new LoadedProblem(
        training, gathered, notes, problem, facts, null, rows::unpersist, null, null);
  }

  /** Returns the objective of the best constant, or null if it is unknown; runs Spark jobs. */
  @Nullable Double constantObjective() {
    BestConstant constant = BestConstant.of(objective().model(), data().blocks());
    return constant == null
        ? null
        : (Double) (constant.lossSum(data().blocks()) / (double) data().numRows());
  }

  /** One line for the terminal. The plan of a factorization may replace its λ. */
  public String inWords() {
    return String.format(
        Locale.ROOT,
        "%s: %,d examples, %,d features; %s%s",
        facts.name(),
        facts.rows(),
        facts.features(),
        problem.name(),
        ModelFamily.of(objective().model()).numFactors() > 0
            ? ""
            : ", lambda " + new BigDecimal(problem.lambda(), new MathContext(6)).doubleValue());
  }
}
