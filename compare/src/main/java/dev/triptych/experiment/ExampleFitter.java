package dev.triptych.experiment;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.metrics.FitQuality.FoldedLoss;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.data.EncodedRows;
import dev.triptych.spark.evaluate.ValidationRows;
import dev.triptych.spark.rdd.Broadcasts;
import dev.triptych.spark.read.Holdout;
import java.util.Arrays;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;

/** Runs {@code train} on samples of labeled rows. Not thread-safe. */
final class ExampleFitter extends CommandFitter {
  private final EncodedRows all;
  private final BiFunction<ProblemLoader, EncodedRows, LoadedProblem> layout;
  private @Nullable EncodedRows sample;
  private EncodedRows.@Nullable Split warmUp;

  ExampleFitter(
      ProblemLoader loader,
      LoadedProblem problem,
      EncodedRows all,
      BiFunction<ProblemLoader, EncodedRows, LoadedProblem> layout) {
    super(loader, problem);
    this.all = all;
    this.layout = layout;
  }

  @Override
  public void prepare() {
    long seed = loader.experiment().seed();
    if (share < 1 && sample == null) {
      sample = all.without(new Holdout(1 - share, seed + 2));
    }
    if (partOfWarmUp < 1 && warmUp == null) {
      warmUp = rows().split(new Holdout(1 - partOfWarmUp, seed + 1));
    }
  }

  private EncodedRows rows() {
    return sample != null ? sample : all;
  }

  @Override
  LoadedProblem layOut(ProblemLoader training, boolean isWarmUp) {
    return layout.apply(training, isWarmUp && warmUp != null ? warmUp.training() : rows());
  }

  @Override
  @Nullable FitQuality quality(TrainingRun run, Model model) {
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

  @Override
  void release() {
    if (warmUp != null) {
      warmUp.training().close();
    }
    if (sample != null) {
      sample.close();
    }
    warmUp = null;
    sample = null;
  }
}
