package dev.triptych.experiment;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.experiment.ResultSink.Trained;
import dev.triptych.spark.ProgressListener;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Runs {@code train} on input that has been parsed already. Not thread-safe. */
abstract class CommandFitter implements Fitter, AutoCloseable {
  final ProblemLoader loader;
  final LoadedProblem problem;
  double share = 1;
  double partOfWarmUp = 1;

  CommandFitter(ProblemLoader loader, LoadedProblem problem) {
    this.loader = loader;
    this.problem = problem;
  }

  /** Lays out the prepared rows anew. The caller closes the result. */
  abstract LoadedProblem layOut(ProblemLoader training, boolean isWarmUp);

  /** Scores a warm-up on held-out rows; returns null if there are none. */
  abstract @Nullable FitQuality quality(TrainingRun run, Model model);

  /** Returns a model of the prepared rows in the terms of all loaded ones. */
  Trained ofLoadedRows(Trained trained, LoadedProblem fitted) {
    return trained;
  }

  /** Drops the prepared rows. */
  abstract void release();

  @Override
  public Mode givenMode() {
    return Mode.SYNC;
  }

  @Override
  public boolean hasTestSet() {
    return problem.hasScorableTest();
  }

  @Override
  public void restrict(double ofRows, double ofWarmUp) {
    release();
    share = ofRows;
    partOfWarmUp = ofWarmUp;
  }

  @Override
  public LoadedProblem sampled() {
    prepare();
    return layOut(loader.withNewNotes(), false).withoutOptimum();
  }

  @Override
  public Result fit(
      Setup setup, int repetition, boolean isWarmUp, ResultSink sink, ProgressListener progress) {
    Variant variant = setup.variant();
    Experiment training = setup.timed();
    LoadedProblem own = layOut(loader.of(training), isWarmUp);
    try (own;
        VariantTrainer trainer = new VariantTrainer(training, own, sink)) {
      Trained trained = trainer.fit(variant, repetition, true, progress);
      return new Result(
          ofLoadedRows(trained, own),
          Recipes.of(setup.advised(), own, loader.loader().spark()).of(variant, trained.run()),
          () -> quality(trained.run(), Objects.requireNonNull(trained.model())));
    }
  }

  @Override
  public void close() {
    release();
    problem.close();
  }
}
