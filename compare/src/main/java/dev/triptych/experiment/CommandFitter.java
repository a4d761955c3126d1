package dev.triptych.experiment;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.metrics.FitQuality.FoldedLoss;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.experiment.ResultSink.Trained;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.EncodedRows;
import dev.triptych.spark.evaluate.ValidationRows;
import dev.triptych.spark.rdd.Broadcasts;
import dev.triptych.spark.read.Holdout;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;

/** Runs {@code train} on rows that have been parsed already. Not thread-safe. */
final class CommandFitter implements Fitter, AutoCloseable {
  /** Lays out the loaded rows anew. */
  interface Reload {
    LoadedProblem apply(ProblemLoader loader, @Nullable EncodedRows rows);
  }

  private final ProblemLoader loader;
  private final LoadedProblem problem;
  private final @Nullable EncodedRows all;
  private final Reload reload;
  private double share = 1;
  private double partOfWarmUp = 1;
  private @Nullable EncodedRows sample;
  private EncodedRows.@Nullable Split warmUp;

  CommandFitter(
      ProblemLoader loader, LoadedProblem problem, @Nullable EncodedRows all, Reload reload) {
    this.loader = loader;
    this.problem = problem;
    this.all = all;
    this.reload = reload;
  }

  @Override
  public Mode givenMode() {
    return Mode.SYNC;
  }

  @Override
  public boolean hasTestSet() {
    return problem.hasScorableTest();
  }

  @Override
  public boolean canSample() {
    return all != null;
  }

  @Override
  public void restrict(double ofRows, double ofWarmUp) {
    release();
    share = ofRows;
    partOfWarmUp = ofWarmUp;
  }

  @Override
  public void prepare() {
    long seed = loader.experiment().seed();
    if (share < 1 && sample == null) {
      sample = Objects.requireNonNull(all).without(new Holdout(1 - share, seed + 2));
    }
    if (partOfWarmUp < 1 && warmUp == null) {
      warmUp = Objects.requireNonNull(rows()).split(new Holdout(1 - partOfWarmUp, seed + 1));
    }
  }

  private @Nullable EncodedRows rows() {
    return sample != null ? sample : all;
  }

  @Override
  public LoadedProblem sampled() {
    prepare();
    return reload.apply(loader.withNewNotes(), rows()).withoutOptimum();
  }

  @Override
  public Result fit(
      Setup setup, int repetition, boolean isWarmUp, ResultSink sink, ProgressListener progress) {
    Variant variant = setup.variant();
    Experiment training = setup.timed();
    LoadedProblem own =
        reload.apply(loader.of(training), isWarmUp && warmUp != null ? warmUp.training() : rows());
    try (own;
        VariantTrainer trainer = new VariantTrainer(training, own, sink)) {
      Trained trained = trainer.fit(variant, repetition, true, progress);
      return new Result(
          trained,
          Recipes.of(setup.advised(), own, loader.loader().spark()).of(variant, trained.run()),
          () -> quality(trained.run(), Objects.requireNonNull(trained.model())));
    }
  }

  private @Nullable FitQuality quality(TrainingRun run, Model model) {
    if (problem.log() != null) {
      Metric metric = problem.ranksItems() ? Metric.NDCG : Metric.RMSE;
      Double value = TestMetrics.of(problem, run, model).get(metric.fieldName);
      return value == null ? null : new FitQuality(metric.label, value, List.of());
    }
    JavaRDD<ExampleBlock> rows =
        hasTestSet() ? problem.data().test() : warmUp == null ? null : warmUp.heldOut();
    if (rows == null || run.weights() == null) {
      return null;
    }
    Broadcast<double[]> weights =
        JavaSparkContext.fromSparkContext(rows.context()).broadcast(run.weights());
    FitQuality loss =
        Broadcasts.destroyAfter(
                weights,
                () ->
                    rows.aggregate(
                        new FoldedLoss(),
                        (sums, block) -> add(sums, block, model, weights.value()),
                        FoldedLoss::merge))
            .quality("loss", mean -> mean);
    return loss == null
        ? null
        : loss.with(
            Metric.usualFor(model.labelKind()),
            ValidationRows.evaluate(model, run.weights(), rows).metric());
  }

  private static FoldedLoss add(
      FoldedLoss sums, ExampleBlock block, Model model, double[] weights) {
    for (int fold = 0; fold < Math.min(FoldedLoss.NUM_FOLDS, block.numRows()); fold++) {
      int[] rows =
          IntStream.iterate(fold, r -> r < block.numRows(), r -> r + FoldedLoss.NUM_FOLDS)
              .toArray();
      sums.add(
          model.lossSum(block.pick(rows), weights),
          Arrays.stream(rows).mapToDouble(block::weight).sum());
    }
    return sums;
  }

  private void release() {
    if (warmUp != null) {
      warmUp.training().close();
    }
    if (sample != null) {
      sample.close();
    }
    warmUp = null;
    sample = null;
  }

  @Override
  public void close() {
    release();
    problem.close();
  }
}
