package dev.triptych.sync;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ColumnAssignment;
import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.minimizer.Preconditioned;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Timeline;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Calibration;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.VirtualCluster;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Trainer;
import dev.triptych.spark.allreduce.RowSum;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.data.WorkerRows;
import dev.triptych.sync.StepTimeline.Turn;
import dev.triptych.sync.SyncSettings.Aggregation;
import dev.triptych.sync.SyncSettings.Parallelism;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * {@link SyncTrainer} or {@link ModelParallelTrainer} on a simulated cluster: the same algorithm on
 * the same examples, in this process, with the times that the cluster would need. Every task has
 * one worker.
 */
public record VirtualSyncTrainer(Costs costs, Parallelism parallelism)
    implements Trainer<SyncSettings> {
  @Override
  public TrainingRun train(
      Objective objective, TrainingData data, SyncSettings settings, ProgressListener progress) {
    if (parallelism == Parallelism.MODEL) {
      TrainingRun run =
          trainColumns(objective, data, ModelParallelTrainer.checked(objective, settings));
      progress.progressed(settings.run().epochs(), settings.run().epochs());
      return run;
    }
    require(settings.backupWorkers() == 0, "%s: cannot be simulated", Setting.BACKUP_WORKERS);
    TrainingPlan plan = TrainingPlan.of(objective, data, settings.withDurability(null, null));
    VirtualCluster cluster =
        VirtualCluster.of(
            costs, Calibration.sync(settings.aggregation().optionName()), settings.run(), 1);
    // A look at all features.
    long preparation =
        plan.coordinates() instanceof Preconditioned ? cluster.job(0, 2 * data.numFeatures()) : 0;
    return new RowWorkers(plan, data, cluster, preparation, progress)
        .train()
        .withCounters(cluster.counters());
  }

  /** One worker computes with all columns, which gives the same steps. */
  private TrainingRun trainColumns(Objective objective, TrainingData data, SyncSettings settings) {
    RunSettings run = settings.run();
    List<ExampleBlock> blocks = data.collectByWorker();
    long[][] sizes =
        blocks.stream().map(each -> new long[] {each.numRows()}).toArray(long[][]::new);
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
    VirtualCluster cluster = VirtualCluster.of(costs, Calibration.MODEL_PARALLEL, run, 1);
    ColumnWorker worker =
        new ColumnWorker(
            ColumnWorker.Layout.of(objective, data, settings, sizes),
            SliceWorker.Slice.of(
                objective, objective.initialWeights(run.seed())::at, all.features(), 0),
            all.features(),
            BlockSource.of(all.rows()),
            new ColumnPeers(cluster, values),
            0);

    Algorithm.Outcome outcome = worker.train();
    StepTimeline timeline = worker.timeline;
    TrainingRun trained =
        ModelParallelTrainer.report(settings, data)
            .run(
                blocks.size(),
                worker.ending(outcome),
                null,
                SyncReport.participants(timeline.end(), timeline.seconds(), Timeline::of));
    SparseWeights weights =
        outcome.reason() == StopReason.DIVERGED ? null : worker.expand(outcome.weights());
    return ModelParallelTrainer.withWeights(trained, weights, worker.plan, data)
        .withCounters(cluster.counters());
  }

  /** One thread computes what the workers add, and the cluster says how long they would take. */
  private static final class RowWorkers extends DriverWorkers {
    private final List<ExampleBlock> blocks;
    private final List<WorkerRows> rows;
    private final VirtualCluster cluster;
    private long now;

    RowWorkers(
        TrainingPlan plan,
        TrainingData data,
        VirtualCluster cluster,
        long preparationNanos,
        ProgressListener progress) {
      super(plan, data, preparationNanos, progress);
      this.blocks = data.collectByWorker();
      this.rows = blocks.stream().map(WorkerRows::of).toList();
      this.cluster = cluster;
    }

    @Override
    long now() {
      return now;
    }

    @Override
    int numTasks() {
      return blocks.size();
    }

    @Override
    public double[] sum(double[] shared, Round round, Update update) {
      double[] sum = new double[round.length()];
      List<Turn> turns = new ArrayList<>();
      long began = now;
      for (int worker = 0; worker < blocks.size(); worker++) {
        round.part().addTo(sum, shared, worker, rows.get(worker));
        double share = round.shareOf(blocks.get(worker).numRows());
        double numValues =
            share
                * blocks.get(worker).numStored()
                * plan.objective().model().parametersPerFeature();
        long nanos =
            cluster.computing(worker, round.firstBatch(), round.numBatches(), share, numValues);
        turns.add(new Turn(worker, began, began + nanos));
        now = Math.max(now, began + nanos);
      }
      boolean inJobs = plan.settings().aggregation() == Aggregation.TREE;
      now += inJobs ? job(shared.length, sum.length) : allReduce(sum, round.rowWidth());
      count(round, turns, began, inJobs ? VirtualCluster.nanos(cluster.software().job()) : 0);
      update.apply(sum, 0, sum.length);
      return sum;
    }

    private long job(int numShared, int length) {
      timeline.bytes += Double.BYTES * (long) numTasks() * (numShared + length);
      cluster.countJob(numShared, length);
      return cluster.job(numShared, length);
    }

    private long allReduce(double[] sum, int rowWidth) {
      int[] sizes =
          rowWidth == 0 ? new int[] {sum.length} : RowSum.sizes(numTasks(), sum, rowWidth);
      long nanos = 0;
      for (int size : sizes) {
        timeline.countAllReduce(numTasks(), size);
        nanos += cluster.allReduce(size);
      }
      return nanos;
    }
  }

  /** Advances the clock as workers with these numbers of values would. */
  private static final class ColumnPeers implements SliceWorker.Peers {
    private final VirtualCluster cluster;
    private final double[] values;
    private final StepTimeline timeline;
    private long now;

    ColumnPeers(VirtualCluster cluster, double[] values) {
      this.cluster = cluster;
      this.values = values;
      this.timeline = new StepTimeline(0, values.length);
    }

    @Override
    public StepTimeline timeline() {
      return timeline;
    }

    @Override
    public long now() {
      return now;
    }

    @Override
    public void sum(double[] sums) {
      now += timeline.isRunning() ? cluster.allReduce(sums.length) : 0;
      timeline.countAllReduce(values.length, sums.length);
    }

    @Override
    public void compute(long batch, double share, Runnable gradient) {
      List<Turn> turns = new ArrayList<>();
      long began = now;
      for (int worker = 0; worker < values.length; worker++) {
        long nanos = cluster.computing(worker, batch, 1, share, share * values[worker]);
        turns.add(new Turn(worker, began, began + nanos));
        now = Math.max(now, began + nanos);
      }
      timeline.addJob(turns, 1, began, now);
      gradient.run();
    }

    @Override
    public boolean validate(SliceWorker worker, Progress at, double[] slice) {
      return false;
    }
  }
}
