package dev.triptych.sync;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.FeatureMoments;
import dev.triptych.core.data.FeatureStatistics;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One worker of a model-parallel run, which has the columns of its slice in all rows. */
final class ColumnWorker extends SliceWorker {
  private final ColumnPlan plan;
  private final BlockSource rows;
  private final List<BatchStream> streams = new ArrayList<>();

  ColumnWorker(
      ColumnPlan plan, ColumnPlan.Slice slice, BlockSource rows, ColumnPeers peers, int worker) {
    super(plan.whole(), slice, peers, worker);
    this.plan = plan;
    this.rows = rows;
    MiniBatches batches = plan.whole().batches();
    for (int source = 0; batches.batchSize() > 0 && source < batches.shares().length; source++) {
      streams.add(
          new BatchStream(rowsOf(source), batches.batchSize(), batches.run().seed(), source));
    }
  }

  /** Returns the rows that a worker has under data parallelism. */
  private BlockSource rowsOf(int source) {
    long[][] sizes = plan.rowsPerBlock();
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
    if (!TrainingPlan.isPreconditioned(model, plan.whole().settings())) {
      return null;
    }
    return FeatureStatistics.ofWide(
        IntStream.range(0, rows.rowsPerBlock().length).mapToObj(rows::block).iterator(),
        model.numFeatures());
  }

  @Override
  double pass(double[] weights, double @Nullable [] gradient) {
    ModelParallelGradient sum =
        new ModelParallelGradient(model, peers, weights, gradient, plan.maxExamples());
    double scale = 1.0 / (double) plan.whole().numRows();
    rows.forEach(block -> sum.add(block, scale));
    return sum.finish();
  }

  @Override
  double addGradient(Round round, double[] weights, double[] gradient) {
    if (round.batchSize() == 0) {
      return pass(weights, gradient);
    }
    ModelParallelGradient sum =
        new ModelParallelGradient(model, peers, weights, gradient, plan.maxExamples());
    for (int source = 0; source < streams.size(); source++) {
      BatchStream stream = streams.get(source);
      double scale = plan.whole().batches().shares()[source] / (double) stream.batchSize();
      stream.forEach(
          round.firstBatch(),
          (block, picked, from, to) ->
              sum.add(block.pick(Arrays.copyOfRange(picked, from, to)), scale));
    }
    return sum.finish();
  }
}
