package dev.triptych.sync;

import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.rdd.Broadcasts;
import dev.triptych.spark.worker.HostClock;
import dev.triptych.spark.worker.NetworkMeasurement;
import dev.triptych.spark.worker.Worker;
import dev.triptych.spark.worker.WorkerGroup;
import dev.triptych.spark.worker.WorkerGroup.TaskBody;
import dev.triptych.sync.StepTimeline.Turn;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.ml.linalg.BLAS;
import org.apache.spark.ml.linalg.SparseVector;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;

/**
 * Workers in Spark jobs, one for each sum: the driver broadcasts a vector, and tasks send their
 * sums back.
 */
final class JobWorkers extends DriverWorkers {
  private final JavaSparkContext spark;
  private final WorkerGroup workers;
  private final int aggregationDepth;
  private long sums;

  JobWorkers(
      TrainingPlan plan, TrainingData data, long preparationNanos, ProgressListener progress) {
    super(plan, data, preparationNanos, progress);
    this.spark = JavaSparkContext.fromSparkContext(data.blocks().context());
    int slots = TaskSlots.await(spark.sc(), run.numWorkers(), run.maxWait());
    // On a cluster, one task per worker follows its cached rows. Simulated delays have to overlap.
    boolean sharesTasks = spark.isLocal() || !run.stragglers().isNone();
    this.workers = WorkerGroup.of(data, sharesTasks ? slots : run.numWorkers());
    this.aggregationDepth = data.aggregationDepth();
  }

  @Override
  int numTasks() {
    return workers.numTasks();
  }

  @Override
  public double[] sum(double[] shared, Round round, Update update) {
    long began = now();
    Broadcast<double[]> broadcast = spark.broadcast(shared);
    long submitted = now();
    SumTask task = new SumTask(round, run.stragglers(), broadcast);
    PartialSum total =
        Broadcasts.destroyAfter(
            broadcast,
            () ->
                WatchedJob.run(
                    spark,
                    "synchronous step " + sums,
                    plan.maxWait(round.numBatches()),
                    () -> reduce(task, round.length())));
    timeline.bytes += (long) numTasks() * shared.length * Double.BYTES;
    NetworkMeasurement.countJob((long) shared.length * Double.BYTES, 0, 0);
    long firstTask = total.turns.stream().mapToLong(turn -> turn.arrived).reduce(now(), Math::min);
    count(round, total.turns, began, Math.max(0, firstTask - submitted));
    sums++;

    double[] sum = total.toArray();
    update.apply(sum, 0, sum.length);
    return sum;
  }

  /**
   * Returns the sum over all tasks. Few small results are fetched and added in task order, a tree
   * of depth one and half the price of {@code treeReduce}; many or large ones are added on
   * executors.
   */
  private PartialSum reduce(SumTask task, int length) throws InterruptedException {
    long bytesEach = (long) length * Double.BYTES;
    if (!TreeReduction.fitsDriver(spark.sc(), numTasks(), bytesEach)) {
      timeline.bytes += numTasks() * bytesEach;
      NetworkMeasurement.countJob(0, numTasks() * bytesEach, bytesEach);
      return TreeReduction.reduce(
          workers.results(task), PartialSum::plus, bytesEach, aggregationDepth);
    }
    List<PartialSum> perTask = workers.run(task);
    long resultBytes = perTask.stream().mapToLong(PartialSum::numBytes).sum();
    timeline.bytes += resultBytes;
    NetworkMeasurement.countJob(0, 0, resultBytes);
    return perTask.stream().reduce(PartialSum::plus).orElseThrow();
  }

  /** The map side: the sum over the workers that a Spark task hosts. */
  private record SumTask(Round round, Stragglers stragglers, Broadcast<double[]> shared)
      implements TaskBody<PartialSum> {
    @Override
    public PartialSum run(List<Worker> workers) throws Exception {
      long arrived = HostClock.nanos();
      double[] vector = shared.value();
      long ready = HostClock.nanos();
      double[] sum = new double[round.length()];
      List<Turn> turns = new HostedWorkers(workers, stragglers).addParts(sum, vector, round);
      for (Turn turn : turns) {
        turn.arrived = arrived;
        turn.ready = ready;
      }
      return new PartialSum(sum, turns);
    }
  }

  /**
   * The sum over some of the workers, without its zeros where that is shorter. A plain class,
   * because Kryo cannot read records.
   */
  static final class PartialSum implements Serializable {
    private static final long serialVersionUID = 1L;

    private Vector values;
    private final ArrayList<Turn> turns;

    PartialSum(double[] values, List<Turn> turns) {
      this.values = Vectors.dense(values).compressed();
      this.turns = new ArrayList<>(turns);
    }

    double[] toArray() {
      return values.toArray();
    }

    /** Returns the bytes of the values as they travel. */
    long numBytes() {
      return values instanceof SparseVector sparse
          ? (long) sparse.indices().length * (Integer.BYTES + Double.BYTES)
          : (long) values.size() * Double.BYTES;
    }

    /** Adds another sum to this one. */
    PartialSum plus(PartialSum other) {
      values = values.toDense();
      if (other.values instanceof SparseVector) {
        BLAS.axpy(1, other.values, values);
      } else { // Spark's BLAS would use FMA, even where that is slow.
        Workers.addTo(values.toArray(), other.values.toArray());
      }
      turns.addAll(other.turns);
      return this;
    }
  }
}
