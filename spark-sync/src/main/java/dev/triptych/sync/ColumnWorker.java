package dev.triptych.sync;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.FeatureMoments;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.metrics.Validation;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.spark.data.ColumnPartitions;
import dev.triptych.spark.data.TrainingData;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One worker of a model-parallel run, which has the columns of its slice in all rows. */
final class ColumnWorker extends SliceWorker {
  private final Layout layout;
  private final int[] features;
  private final BlockSource rows;
  private final List<BatchStream> streams = new ArrayList<>();

  /**
   * What all workers share. Its size does not depend on the model's.
   *
   * @param whole the plan of the whole model, without per-feature penalties or a warm start
   * @param rowsPerBlock as in {@link ColumnPartitions#rowsPerBlock}
   * @param maxExamples per all-reduce
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Layout(TrainingPlan whole, long[][] rowsPerBlock, int maxExamples)
      implements Serializable {
    private static final int MAX_SCORES = 1 << 18;

    /** The blocks behind one all-reduce stay in memory until it ends. */
    private static final double MAX_VALUES = 1 << 22;

    static Layout of(
        Objective objective, TrainingData data, SyncSettings settings, long[][] rowsPerBlock) {
      Objective plain = new Objective(objective.model(), objective.regularizer());
      double valuesPerRow = (double) data.numStored() / (double) data.numRows() / data.numWorkers();
      double maxExamples =
          Math.min(
              (double) MAX_SCORES / plain.model().parametersPerFeature(),
              MAX_VALUES / valuesPerRow);
      return new Layout(
          TrainingPlan.unprepared(plain, data, settings, objective.hasGivenStart()),
          rowsPerBlock,
          (int) Math.max(1, maxExamples));
    }
  }

  ColumnWorker(
      Layout layout, Slice slice, int[] features, BlockSource rows, Peers peers, int worker) {
    super(layout.whole, slice, peers, worker);
    this.layout = layout;
    this.features = features;
    this.rows = rows;
    MiniBatches batches = plan.batches();
    for (int source = 0; batches.batchSize() > 0 && source < batches.shares().length; source++) {
      streams.add(new BatchStream(rowsOf(source), batches.batchSize(), run.seed(), source));
    }
  }

  /** Returns the rows that a worker has under data parallelism. */
  private BlockSource rowsOf(int source) {
    long[][] sizes = layout.rowsPerBlock;
    return BlockSource.of(
        sizes[source],
        b -> {
          int first = (int) Arrays.stream(sizes, 0, source).mapToLong(each -> each[b]).sum();
          return rows.block(b)
              .pick(IntStream.range(first, first + (int) sizes[source][b]).toArray());
        });
  }

  @Override
  @Nullable FeatureMoments moments() {
    if (!TrainingPlan.isPreconditioned(model, plan.settings())) {
      return null;
    }
    return FeatureStatistics.ofWide(
        IntStream.range(0, rows.rowsPerBlock().length).mapToObj(rows::block).iterator(),
        model.numFeatures());
  }

  @Override
  double pass(double[] weights, double @Nullable [] gradient) {
    ModelParallelGradient sum =
        new ModelParallelGradient(model, peers, weights, gradient, layout.maxExamples);
    double scale = 1.0 / (double) plan.numRows();
    rows.forEach(block -> sum.add(block, scale));
    return sum.finish();
  }

  @Override
  double addGradient(Round round, double[] weights, double[] gradient) {
    if (round.batchSize() == 0) {
      return pass(weights, gradient);
    }
    ModelParallelGradient sum =
        new ModelParallelGradient(model, peers, weights, gradient, layout.maxExamples);
    for (int source = 0; source < streams.size(); source++) {
      BatchStream stream = streams.get(source);
      double scale = plan.batches().shares()[source] / (double) stream.batchSize();
      stream.forEach(
          round.firstBatch(),
          (block, picked, from, to) ->
              sum.add(block.pick(Arrays.copyOfRange(picked, from, to)), scale));
    }
    return sum.finish();
  }

  /** Returns the slice as non-zero weights of the whole model. */
  SparseWeights expand(double[] weights) {
    return SparseWeights.expand(weights, features, plan.objective().model());
  }

  @Override
  void upload(TaskLink link, double[] weights) {
    link.upload(expand(weights));
  }

  @Override
  @Nullable Validation score(TaskLink link, double[] weights) {
    upload(link, weights);
    peers.sum(new double[1]); // Waits until the driver has all slices.
    return null;
  }
}
