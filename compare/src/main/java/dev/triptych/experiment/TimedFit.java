package dev.triptych.experiment;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.training.RunStoppedException;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.experiment.Fitter.Setup;
import dev.triptych.ml.training.FitClock;
import dev.triptych.report.RunsFile.Question;
import dev.triptych.report.WholeFits;
import dev.triptych.spark.worker.NetworkMeasurement;
import java.util.Map;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;

/**
 * One whole fit with its clock.
 *
 * @param run the result's, with its label and its network counters
 * @param stages its seconds, by the name of the stage
 * @param quality of a warm-up that has held-out rows; otherwise null
 */
record TimedFit(
    Fitter.Result result,
    TrainingRun run,
    Map<String, Double> stages,
    @Nullable FitQuality quality) {

  /**
   * Fits once. The rows are cached before the clock starts, and a warm-up is scored after it stops.
   */
  static TimedFit of(
      SparkContext spark,
      Fitter fitter,
      Setup setup,
      int repetition,
      boolean isWarmUp,
      ResultSink sink,
      Progress.Step progress) {
    fitter.prepare();
    String label = setup.variant().label();
    Fitter.Result result;
    Map<String, Double> stages;
    TrainingRun run;
    try (NetworkMeasurement network = NetworkMeasurement.start(spark);
        FitClock clock = new FitClock(!isWarmUp)) {
      result = fitter.fit(setup, repetition, isWarmUp, sink, progress);
      stages = clock.stages();
      run =
          result
              .trained()
              .run()
              .withSetting(Question.SETTING, Question.BEST_EFFORT.optionName())
              .withSetting(WholeFits.CANDIDATE, label);
      if (run.stopReason() == StopReason.DIVERGED) {
        throw new RunStoppedException(
            "%s diverged at update %d; try a smaller --step-size"
                .formatted(label, run.divergedAtUpdate()));
      }
      progress.end(run);
      run = network == null ? run : run.withCounters(network.counters());
    }
    return new TimedFit(result, run, stages, isWarmUp ? result.quality().get() : null);
  }

  double seconds() {
    return stages.values().stream().mapToDouble(Double::doubleValue).sum();
  }
}
