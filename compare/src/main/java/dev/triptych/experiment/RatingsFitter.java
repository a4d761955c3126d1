package dev.triptych.experiment;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.experiment.ResultSink.Trained;
import dev.triptych.ml.recommendation.RatingProblem;
import java.util.List;
import java.util.Objects;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/** Runs {@code train --problem mf} on samples of whole users. Not thread-safe. */
final class RatingsFitter extends CommandFitter {
  private final RatingsProblemLoader all;
  private @Nullable LoadedRatings sample;

  RatingsFitter(RatingsProblemLoader all, LoadedProblem problem) {
    super(all.load(), problem);
    this.all = all;
  }

  /** The solver that steps on single ratings reads them from the input again. */
  @Override
  public boolean canSample() {
    return problem.grouped() != null;
  }

  @Override
  public void prepare() {
    if (share < 1 && sample == null) {
      sample =
          all.ratings()
              .ofUsers(Fitter.drawOf(functions.col("user"), loader.experiment().seed()).lt(share));
    }
  }

  @Override
  LoadedProblem layOut(ProblemLoader training, boolean isWarmUp) {
    return new RatingsProblemLoader(training, sample != null ? sample : all.ratings(), all.solver())
        .layOut(sample != null ? problem.grouped() : null);
  }

  /** A sample numbers its items in its own way. */
  @Override
  Trained ofLoadedRows(Trained trained, LoadedProblem fitted) {
    double[] weights = trained.run().weights();
    if (sample == null || weights == null) {
      return trained;
    }
    RatingProblem loaded = Objects.requireNonNull(problem.grouped());
    return new Trained(
        trained
            .run()
            .withWeights(loaded.widened(weights, Objects.requireNonNull(fitted.grouped()))),
        loaded.widened(Objects.requireNonNull(trained.model())),
        null);
  }

  @Override
  @Nullable FitQuality quality(TrainingRun run, Model model) {
    Metric metric = problem.ranksItems() ? Metric.NDCG : Metric.RMSE;
    try (LoadedProblem some = sample == null ? null : sampled()) {
      Double value =
          TestMetrics.of(some == null ? problem : some, run, model).get(metric.fieldName);
      return value == null ? null : new FitQuality(metric.label, value, List.of());
    }
  }

  @Override
  void release() {
    if (sample != null) {
      sample.close();
    }
    sample = null;
  }
}
