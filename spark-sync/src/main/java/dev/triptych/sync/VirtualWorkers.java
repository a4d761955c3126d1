package dev.triptych.sync;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.virtual.VirtualCluster;
import dev.triptych.spark.allreduce.RowSum;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.data.WorkerRows;
import java.util.List;

/**
 * Workers of a cluster that is not there: one thread computes what they add, worker by worker, and
 * the {@link VirtualCluster} says how long it would have taken them, and the sum.
 */
final class VirtualWorkers extends CountedWorkers {
  private final SyncSettings settings;
  private final int parametersPerFeature;
  private final List<ExampleBlock> blocks;
  private final List<WorkerRows> rows;
  private final VirtualCluster cluster;
  private final StepTimeline timeline;
  private long now = 1; // 0 stands for never

  VirtualWorkers(
      TrainingPlan plan, TrainingData data, VirtualCluster cluster, StepTimeline timeline) {
    super(data.numWorkers(), timeline);
    this.settings = plan.settings();
    this.parametersPerFeature = plan.batches().objective().model().parametersPerFeature();
    this.blocks = data.collectByWorker();
    this.rows = blocks.stream().map(WorkerRows::of).toList();
    this.cluster = cluster;
    this.timeline = timeline;
    require(settings.backupWorkers() == 0, "--backup-workers: cannot be simulated");
  }

  @Override
  public double[] sum(double[] shared, Round round, Update update) {
    double[] sum = new double[round.length()];
    WorkerTimes times = new WorkerTimes(blocks.size());
    long began = now;
    long last = began;
    for (int worker = 0; worker < blocks.size(); worker++) {
      ExampleBlock block = blocks.get(worker);
      round.part().addTo(sum, shared, worker, rows.get(worker));
      long nanos = computing(worker, block, round);
      busySeconds[worker] += nanos / 1e9;
      times.set(worker, began, began + nanos);
      last = Math.max(last, began + nanos);
    }
    boolean inJobs = settings.aggregation() == Aggregation.TREE;
    now = last + (inJobs ? job(shared.length, sum.length) : allReduce(sum, round.rowWidth()));
    timeline.addJob(times, began, now);
    schedulingNanos += inJobs ? VirtualCluster.nanos(cluster.software().job()) : 0;
    sumNanos += now - began;
    batches += round.numBatches();

    update.apply(sum, 0, sum.length);
    return sum;
  }

  private long job(int numShared, int length) {
    bytes += Double.BYTES * (long) blocks.size() * (numShared + length);
    cluster.countJob(numShared, length);
    return cluster.job(numShared, length);
  }

  private long allReduce(double[] sum, int rowWidth) {
    int[] sizes =
        rowWidth == 0 ? new int[] {sum.length} : RowSum.sizes(blocks.size(), sum, rowWidth);
    long nanos = 0;
    for (int size : sizes) {
      bytes += 2L * (blocks.size() - 1) * size * Double.BYTES;
      nanos += cluster.allReduce(size);
    }
    return nanos;
  }

  private long computing(int worker, ExampleBlock block, Round round) {
    int numRows = block.numRows();
    double share =
        round.batchSize() == 0 ? 1 : (double) Math.min(round.batchSize(), numRows) / numRows;
    double numValues = share * block.numStored() * parametersPerFeature;
    return cluster.computing(worker, round.firstBatch(), round.numBatches(), share, numValues);
  }

  @Override
  long now() {
    return now;
  }

  @Override
  int numTasks() {
    return blocks.size();
  }
}
