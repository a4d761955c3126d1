package dev.triptych.experiment;

import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.training.TrainingRun.ExecutedPlan;
import dev.triptych.experiment.Fitter.Setup;
import dev.triptych.experiment.ResultSink.Trained;
import dev.triptych.ml.EmbeddingEstimator;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.RunSummary;
import dev.triptych.ml.Trainable;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.training.FitClock;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.read.InputNotes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/** Calls an estimator's {@code fit} on cached rows. Not thread-safe. */
final class EstimatorFitter implements Fitter, AutoCloseable {
  private final ComparedEstimator compared;
  private final Experiment experiment;
  private final Dataset<Row> rows;
  private final double loadedShare;
  private final Choice<Integer> workers;
  private double share = 1;
  private double partOfWarmUp = 1;
  private Dataset<Row> sample;
  private boolean isCached = true;

  /** Takes rows that are this share of the user's. */
  EstimatorFitter(
      ComparedEstimator compared,
      Experiment experiment,
      Dataset<Row> rows,
      double loadedShare,
      Choice<Integer> workers) {
    this.compared = compared;
    this.experiment = experiment;
    this.rows = rows;
    this.loadedShare = loadedShare;
    this.workers = workers;
    this.sample = rows;
  }

  @Override
  public Mode givenMode() {
    return compared.mode();
  }

  @Override
  public boolean hasTestSet() {
    return compared.test() != null;
  }

  @Override
  public void restrict(double ofRows, double ofWarmUp) {
    close();
    share = ofRows;
    partOfWarmUp = ofWarmUp;
    sample = share < 1 ? drawn(rows).cache() : rows;
    isCached = share == 1;
  }

  private Dataset<Row> drawn(Dataset<Row> all) {
    String unit = compared.given().sampledColumn();
    Column draw = unit == null ? draw(2) : Fitter.drawOf(all.col(unit), experiment.seed());
    return all.filter(draw.lt(share));
  }

  /** A sample of users is tested on those users. */
  private @Nullable Dataset<Row> test() {
    Dataset<Row> test = compared.test();
    return test == null || compared.given().sampledColumn() == null ? test : drawn(test);
  }

  /** The rows may themselves be a sample that was drawn with the seed. */
  private Column draw(int number) {
    return functions.rand(new SplittableRandom(experiment.seed() + number).nextLong());
  }

  @Override
  public void prepare() {
    if (!isCached) {
      long unused = sample.count();
      isCached = true;
    }
  }

  @Override
  public LoadedProblem sampled() {
    return compared.open(experiment, sample, loadedShare * share, new InputNotes(), workers);
  }

  /** A model on IDs grows with the rows, and its plan refuses the modes that cannot hold it. */
  @Override
  public @Nullable Runnable roomCheck(Setup setup, LoadedProblem loaded) {
    Mode mode = setup.variant().mode();
    boolean mayLackRoom =
        compared.given() instanceof EmbeddingEstimator
            && loaded.objective().model().numParameters()
                > loadedShare * CostModel.MAX_COLLECTED_WEIGHTS
            && mode != Mode.ASYNC;
    return mayLackRoom
        ? () ->
            adapted(compared.call(mode, params(setup), experiment), 1).explain(compared.allRows())
        : null;
  }

  /** Returns the estimator of a call, or else the given one, for a share of the user's rows. */
  private Trainable<?> adapted(@Nullable String call, double ofAllRows) {
    Trainable<?> own =
        (Trainable<?>)
            (call == null ? compared.given().copy(ParamMap.empty()) : compared.estimator(call));
    own.adaptToSample(ofAllRows);
    ModeParams<?> params = (ModeParams<?>) own;
    params.clear(params.checkpointDir()).clear(params.resumeFrom());
    return own;
  }

  @Override
  public Result fit(
      Setup setup, int repetition, boolean isWarmUp, ResultSink sink, ProgressListener progress) {
    Mode mode = setup.variant().mode();
    boolean splits = isWarmUp && partOfWarmUp < 1;
    Dataset<Row> training = splits ? sample.filter(draw(1).lt(partOfWarmUp)) : sample;
    Dataset<Row> heldOut = splits ? sample.filter(draw(1).geq(partOfWarmUp)) : test();
    String call = mode == Mode.MLLIB ? null : compared.call(mode, params(setup), experiment);
    Trainable<?> own = adapted(call, loadedShare * share);
    ModeParams<?> params = (ModeParams<?>) own;
    params.setSeed(experiment.seed() + repetition);
    Optional.ofNullable(setup.timed().numReplicas()).ifPresent(params::setNumReplicas);
    Model<?> model = call == null ? fitByMllib(own, training) : ((Estimator<?>) own).fit(training);
    TrainingRun run = RunSummary.find(model);
    return new Result(
        new Trained(
            run != null ? withReasonOfReplicas(run, setup) : direct(mode, params.getSeed()),
            null,
            null),
        new Recipe(null, call, List.of()),
        () -> heldOut == null ? null : own.quality(model, training, heldOut));
  }

  /** Without this, the plan would call the replicas of a sample the user's own choice. */
  private static TrainingRun withReasonOfReplicas(TrainingRun run, Setup setup) {
    if (setup.timed().numReplicas() == null || setup.advised().numReplicas() != null) {
      return run;
    }
    List<Decision> lines =
        run.plan().decisions().stream()
            .map(
                line ->
                    line.topic().equals("Replicas")
                        ? new Decision(line.topic(), line.value(), FitLayouts.OF_ALL_ROWS)
                        : line)
            .toList();
    return run.withPlan(new ExecutedPlan(lines, run.plan().phases()));
  }

  private Model<?> fitByMllib(Trainable<?> own, Dataset<Row> training) {
    FitClock.begin(FitClock.Stage.TRAINING);
    return own.mllib().fit(compared.trainingRows(training));
  }

  @Override
  public void close() {
    if (share < 1) {
      sample.unpersist(false);
    }
  }

  /** Returns what differs from the estimator as given. */
  private Map<String, Object> params(Setup setup) {
    Map<String, Object> params =
        new LinkedHashMap<>(Map.of("mode", setup.variant().mode().optionName()));
    if (experiment.settings().isSet(Keys.WORKERS)) {
      params.put("numWorkers", experiment.workers());
    }
    params.computeIfAbsent("numReplicas", name -> setup.advised().numReplicas());
    return params;
  }

  private TrainingRun direct(Mode mode, long seed) {
    List<Decision> plan = compared.directPlan(mode);
    return new TrainingRun(
        new TrainingRun.Description(
            mode.optionName(),
            plan.isEmpty() ? mode == Mode.MLLIB ? "MLlib" : "direct" : plan.get(0).value(),
            Map.of(),
            seed,
            Map.of(),
            new ExecutedPlan(plan, new TreeMap<>())),
        StopReason.COMPLETED,
        null,
        null,
        List.of(),
        new TrainingRun.Totals(0, 0, 0, 0, null, Map.of()),
        new TrainingRun.Participants(List.of(), null, List.of()));
  }
}
