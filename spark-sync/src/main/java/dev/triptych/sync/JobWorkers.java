package dev.triptych.sync;

import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.rdd.Broadcasts;
import dev.triptych.spark.worker.HostClock;
import dev.triptych.spark.worker.NetworkMeasurement;
import dev.triptych.spark.worker.TaskBody;
import dev.triptych.spark.worker.Worker;
import dev.triptych.spark.worker.WorkerGroup;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;

/**
 * Workers in Spark jobs, one for each sum: the driver broadcasts a vector, tasks send their sums
 * back. Counts bytes and what the workers did. Not thread-safe.
 */
final class JobWorkers extends CountedWorkers {

  private final TrainingPlan plan;
  private final JavaSparkContext spark;
  private final WorkerGroup workers;
  private final StepTimeline timeline;
  private final int aggregationDepth;
  private long sums;
  private long resultBytes;

  /**
   * @param timeline of a clock that runs during sums
   */
  JobWorkers(TrainingPlan plan, TrainingData data, StepTimeline timeline) {
    super(plan.settings().run().numWorkers(), timeline);
    RunSettings run = plan.settings().run();
    this.plan = plan;
    this.spark = JavaSparkContext.fromSparkContext(data.blocks().context());
    int slots = TaskSlots.await(spark.sc(), run.numWorkers(), run.maxWait());
    // On a cluster, one task per worker follows its cached rows. Simulated delays have to overlap.
    boolean sharesTasks = spark.isLocal() || !run.stragglers().isNone();
    this.workers = WorkerGroup.of(data, sharesTasks ? slots : run.numWorkers());
    this.aggregationDepth = data.aggregationDepth();
    this.timeline = timeline;
  }

  @Override
  public double[] sum(double[] shared, Round round, Update update) {
    long began = HostClock.nanos();
    Broadcast<double[]> broadcast = spark.broadcast(shared);
    long submitted = HostClock.nanos();
    SumTask task = new SumTask(round, plan.settings().run().stragglers(), broadcast);
    PartialSum total =
        Broadcasts.destroyAfter(
            broadcast,
            () ->
                WatchedJob.run(
                    spark,
                    "synchronous step " + sums,
                    plan.maxWait(round.numBatches()),
                    () -> reduce(task, round.length())));
    bytes += (long) workers.numTasks() * shared.length * Double.BYTES + resultBytes;
    NetworkMeasurement.countJob((long) shared.length * Double.BYTES, 0, 0);
    WorkerTimes times = total.times();
    PartialSum.addTo(busySeconds, times.busySeconds);
    long ended = HostClock.nanos();
    timeline.addJob(times, began, ended);
    long firstTask = Arrays.stream(times.arrived).min().orElse(submitted);
    schedulingNanos += Math.max(0, Math.min(firstTask, ended) - submitted);
    sumNanos += ended - began;
    sums++;
    batches += round.numBatches();
    double[] sum = total.toArray();
    update.apply(sum, 0, sum.length);
    return sum;
  }

  /**
   * The sum over all tasks. Few small results are fetched and added in task order, a tree of depth
   * one and half the price of {@code treeReduce}; many or large ones are added on executors.
   */
  private PartialSum reduce(SumTask task, int length) throws InterruptedException {
    long bytesEach = (long) length * Double.BYTES;
    if (!TreeReduction.fitsDriver(spark.sc(), workers.numTasks(), bytesEach)) {
      resultBytes = workers.numTasks() * bytesEach;
      NetworkMeasurement.countJob(0, resultBytes, bytesEach);
      return TreeReduction.reduce(
          workers.results(task), PartialSum::plus, bytesEach, aggregationDepth);
    }
    List<PartialSum> perTask = workers.run(task);
    resultBytes = perTask.stream().mapToLong(PartialSum::numBytes).sum();
    NetworkMeasurement.countJob(0, 0, resultBytes);
    PartialSum sum = perTask.get(0);
    for (PartialSum next : perTask.subList(1, perTask.size())) {
      sum.plus(next);
    }
    return sum;
  }

  @Override
  long now() {
    return HostClock.nanos();
  }

  @Override
  int numTasks() {
    return workers.numTasks();
  }

  /** The map side: the sum over the workers that a Spark task hosts. */
  private record SumTask(Round round, Stragglers stragglers, Broadcast<double[]> shared)
      implements TaskBody<PartialSum> {
    @Override
    public PartialSum run(List<Worker> workers) throws Exception {
      WorkerTimes times = WorkerTimes.begin(workers);
      double[] vector = shared.value();
      times.ready(workers);
      double[] sum = new double[round.length()];
      new HostedWorkers(workers, stragglers).addParts(sum, vector, round, times);
      return new PartialSum(sum, times);
    }
  }
}
