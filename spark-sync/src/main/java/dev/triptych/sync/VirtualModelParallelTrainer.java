package dev.triptych.sync;

import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ColumnAssignment;
import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.timeline.SpanRecorder;
import dev.triptych.core.timeline.Timeline;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Calibration;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.VirtualCluster;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Trainer;
import dev.triptych.spark.data.TrainingData;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/**
 * Simulates {@link ModelParallelTrainer}. One worker computes with all columns, which gives the
 * same steps, and the clock advances as it would on the cluster.
 */
public record VirtualModelParallelTrainer(Costs costs) implements Trainer<SyncSettings> {
  @Override
  public TrainingRun train(
      Objective objective, TrainingData data, SyncSettings given, ProgressListener progress) {
    SyncSettings settings = ModelParallelTrainer.checked(objective, given);
    RunSettings run = settings.run();
    List<ExampleBlock> blocks = data.collectByWorker();
    long[][] sizes =
        blocks.stream().map(each -> new long[] {each.numRows()}).toArray(long[][]::new);
    ColumnPlan plan = ColumnPlan.of(objective, data, settings, sizes);
    CompactBlock all =
        CompactBlock.of(ExampleBlock.concat(blocks).withLayout(data.numFeatures(), false));
    ColumnAssignment columns =
        new ColumnAssignment(
            ColumnAssignment.bucketSizes(blocks.iterator(), data.numFeatures()), blocks.size());
    // Every worker also computes the loss of every row.
    double[] values = new double[blocks.size()];
    Arrays.setAll(
        values,
        w ->
            (double) (columns.load(w) + data.numRows()) * objective.model().parametersPerFeature());
    Peers peers = new Peers(VirtualCluster.of(costs, Calibration.MODEL_PARALLEL, run, 1), values);
    ColumnPlan.Slice slice =
        ColumnPlan.Slice.of(objective, objective.initialWeights(run.seed()), all.features(), 0);
    TaskResult result = new TaskResult(values.length);
    double[] weights =
        new ColumnWorker(plan, slice, BlockSource.of(all.rows()), peers, 0)
            .train(result, (at, own) -> false);
    progress.progressed(run.epochs(), run.epochs());

    Arrays.fill(result.usedBatches, peers.batches);
    boolean hasDiverged = result.reason == StopReason.DIVERGED;
    return SyncReport.ofModelParallelism(
            new TrainingRun(
                SyncReport.description(settings, data, values.length, Map.of()),
                result.reason,
                hasDiverged ? (Long) result.updates : null,
                null,
                result.tracePoints(),
                new TrainingRun.Totals(
                    result.seconds, result.updates, result.bytes, result.bytes, null, Map.of()),
                new TrainingRun.Participants(
                    SyncReport.activities(result.usedBatches, peers.busySeconds, result.seconds),
                    Timeline.of(List.copyOf(result.recorders.values())),
                    List.of())),
            plan.whole(),
            data,
            hasDiverged ? null : SparseWeights.expand(weights, all.features(), objective.model()),
            Map.of())
        .withCounters(peers.cluster.counters());
  }

  private static final class Peers extends ColumnPeers {
    private final VirtualCluster cluster;
    private final double[] values;
    private final double[] busySeconds;
    private long now = 1;

    Peers(VirtualCluster cluster, double[] values) {
      super(new StepTimeline(0), values.length);
      this.cluster = cluster;
      this.values = values;
      this.busySeconds = new double[values.length];
      for (int worker = 0; worker < values.length; worker++) {
        timeline.with(worker, SpanRecorder.MAX_SPANS);
      }
    }

    @Override
    long now() {
      return now;
    }

    @Override
    void allReduce(double[] sums, boolean isTimed) {
      now += isTimed ? cluster.allReduce(sums.length) : 0;
    }

    @Override
    void compute(long batch, double share, Runnable gradient) {
      WorkerTimes times = new WorkerTimes(values.length);
      long begin = now;
      for (int worker = 0; worker < values.length; worker++) {
        long nanos = cluster.computing(worker, batch, 1, share, share * values[worker]);
        busySeconds[worker] += (double) nanos / 1e9;
        times.set(worker, begin, begin + nanos);
        now = Math.max(now, begin + nanos);
      }
      timeline.addJob(times, begin, now);
      gradient.run();
    }
  }
}
