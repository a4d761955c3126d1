package dev.triptych.experiment;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.training.Decision;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.training.TrainingRun.ExecutedPlan;
import dev.triptych.experiment.Fitter.Setup;
import dev.triptych.experiment.ResultSink.Trained;
import dev.triptych.ml.ModeParams;
import dev.triptych.ml.RunSummary;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.training.FitClock;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.spark.ProgressListener;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/** Calls an estimator's {@code fit} on cached rows. Not thread-safe. */
final class EstimatorFitter implements Fitter {
  private final ComparedEstimator compared;
  private final Experiment experiment;
  private final Dataset<Row> rows;
  private Dataset<Row> ofWarmUp;
  private @Nullable Dataset<Row> heldOut;

  EstimatorFitter(ComparedEstimator compared, Experiment experiment, Dataset<Row> rows) {
    this.compared = compared;
    this.experiment = experiment;
    this.rows = rows;
    this.ofWarmUp = rows;
  }

  @Override
  public Mode givenMode() {
    return compared.mode();
  }

  @Override
  public boolean hasTestSet() {
    return false;
  }

  @Override
  public void splitWarmUp(double share) {
    // The rows may themselves be a sample that was drawn with the same seed.
    Column draw = functions.rand(new SplittableRandom(experiment.seed()).nextLong());
    ofWarmUp = rows.filter(draw.lt(share));
    heldOut = rows.filter(draw.geq(Math.max(share, 1 - share)));
  }

  @Override
  public Result fit(
      Setup setup, int repetition, boolean isWarmUp, ResultSink sink, ProgressListener progress) {
    Mode mode = setup.variant().mode();
    if (mode == Mode.MLLIB) {
      return fitByMllib(experiment.seed() + repetition, isWarmUp ? ofWarmUp : rows);
    }
    String call = compared.call(mode, params(setup), experiment);
    Estimator<?> estimator = compared.estimator(call);
    ModeParams<?> params = (ModeParams<?>) estimator;
    params.clear(params.checkpointDir()).clear(params.resumeFrom());
    params.setSeed(params.getSeed() + repetition);
    Optional.ofNullable(setup.timed().numReplicas()).ifPresent(params::setNumReplicas);
    Model<?> model = estimator.fit(isWarmUp ? ofWarmUp : rows);
    TrainingRun run = RunSummary.find(model);
    return new Result(
        new Trained(run != null ? run : direct(mode, params.getSeed()), null, null),
        new Recipe(null, call, List.of()),
        () -> quality(model));
  }

  /** The baseline is never recommended. */
  private Result fitByMllib(long seed, Dataset<Row> data) {
    Estimator<?> estimator = compared.given().mllib();
    if (estimator.hasParam("seed")) {
      estimator.set("seed", seed);
    }
    FitClock.begin(FitClock.Stage.TRAINING);
    Model<?> model = estimator.fit(compared.trainingRows(data));
    return new Result(
        new Trained(direct(Mode.MLLIB, seed), null, null),
        new Recipe(null, null, List.of()),
        () -> quality(model));
  }

  private @Nullable FitQuality quality(Model<?> model) {
    return heldOut == null ? null : compared.given().quality(model, ofWarmUp, heldOut);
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
