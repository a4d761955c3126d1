package dev.triptych.spark.worker;

import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.spark.data.ColumnPartitions;
import dev.triptych.spark.data.HeapLimit;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.data.WorkerRows;
import dev.triptych.spark.rdd.BlockStore;
import dev.triptych.spark.rdd.Decommissioning;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.Placement;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.SimpleFutureAction;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.AbstractFunction1;
import scala.runtime.AbstractFunction2;
import scala.runtime.BoxedUnit;
import scala.util.Try;

/**
 * N logical workers hosted by S ≤ N Spark tasks, so that all workers run at the same time whatever
 * the number of task slots. Tasks host equally many workers, preferably those whose rows their
 * executor has cached.
 *
 * <p>Tasks that wait for each other must be started through a {@link Gang}.
 */
public final class WorkerGroup {
  // A stage that Spark starts anew counts its tasks' attempts from 0 again.
  private static final int ATTEMPTS_PER_STAGE = 1000;

  private final JavaRDD<Worker> workers;
  private final boolean isGang;

  private WorkerGroup(WorkerGroup grouped) {
    this.workers = grouped.workers;
    this.isGang = true;
  }

  private WorkerGroup(JavaRDD<Worker> workers, int maxTasks) {
    this.isGang = false;
    int numWorkers = workers.getNumPartitions();
    int numTasks = Math.max(1, maxTasks);
    long[] ones = new long[numWorkers];
    Arrays.fill(ones, 1);
    this.workers =
        numTasks >= numWorkers
            ? workers
            : GroupedRdd.concat(
                workers,
                Placement.groups(
                    Placement.locations(workers),
                    ones,
                    numTasks,
                    (numWorkers + numTasks - 1) / numTasks));
  }

  /**
   * @param maxTasks task slots that run at the same time, see {@link
   *     dev.triptych.spark.cluster.TaskSlots}
   */
  public static WorkerGroup of(TrainingData data, int maxTasks) {
    return new WorkerGroup(workersOf(data), maxTasks);
  }

  /** Groups model-parallel workers; {@link Worker#compact} names their features. */
  public static WorkerGroup of(ColumnPartitions columns, int maxTasks) {
    JavaRDD<WorkerRows> rows = columns.workers();
    return new WorkerGroup(
        workersOf(rows, rows.getNumPartitions(), true)
            .zipPartitions(
                columns.features(),
                (workers, features) -> {
                  Worker worker = workers.next();
                  CompactBlock own =
                      CompactBlock.of(
                          ExampleBlock.empty(0),
                          IteratorUtils.toList(features).get(0),
                          new FeatureFrequency(0, new long[0]));
                  return List.of(
                          new Worker(
                              worker.index(),
                              worker.numWorkers(),
                              worker.attempt(),
                              worker.rows(),
                              own))
                      .iterator();
                }),
        maxTasks);
  }

  /**
   * Gives each worker a share of the validation rows, if any. The tasks of an executor are
   * consecutive, so that a ring of them crosses its link only once.
   */
  public static WorkerGroup byExecutor(
      TrainingData data, @Nullable JavaRDD<ExampleBlock> heldOut, int maxTasks) {
    JavaRDD<Worker> workers = workersOf(data);
    List<String> locations = Placement.locations(workers);
    int[][] order =
        IntStream.range(0, locations.size())
            .boxed()
            .sorted(Comparator.comparing(locations::get))
            .map(worker -> new int[] {worker})
            .toArray(int[][]::new);
    return new WorkerGroup(
        GroupedRdd.concat(heldOut == null ? workers : withShares(workers, heldOut), order),
        maxTasks);
  }

  private static JavaRDD<Worker> withShares(JavaRDD<Worker> workers, JavaRDD<ExampleBlock> blocks) {
    int count = workers.getNumPartitions();
    int[][] groups = new int[count][];
    Arrays.setAll(
        groups,
        w -> IntStream.range(0, blocks.getNumPartitions()).filter(p -> p % count == w).toArray());
    GroupedRdd.Reader<ExampleBlock, Iterable<ExampleBlock>> reader =
        (group, members) ->
            List.<Iterable<ExampleBlock>>of(() -> GroupedRdd.inSequence(group, members)).iterator();
    return workers.zipPartitions(
        new GroupedRdd<>(blocks, groups, reader, List.of()).toJavaRDD(),
        (own, share) -> {
          Worker worker = own.next();
          return List.of(
                  new Worker(
                      worker.index(), count, worker.attempt(), worker.rows(), null, share.next()))
              .iterator();
        });
  }

  /** Groups the workers over the features that each worker's block stores; for sparse blocks. */
  public static WorkerGroup ofCompact(TrainingData data, int maxTasks) {
    return new WorkerGroup(
        workersOf(data)
            .zipPartitions(
                data.workerColumns(),
                (workers, columns) ->
                    List.of(workers.next().over(IteratorUtils.toList(columns).get(0))).iterator()),
        maxTasks);
  }

  private static JavaRDD<Worker> workersOf(TrainingData data) {
    return workersOf(data.workers(), data.numWorkers(), data.isStreamed());
  }

  private static JavaRDD<Worker> workersOf(
      JavaRDD<WorkerRows> all, int numWorkers, boolean isStreamed) {
    return all.mapPartitionsWithIndex(
        (index, each) -> {
          WorkerRows rows = each.next();
          if (!isStreamed || attempt() > 0) {
            // Recomputes lost blocks before other workers start to wait for this one.
            rows.forEach(block -> {});
          }
          return List.of(new Worker(index, numWorkers, attempt(), rows, null)).iterator();
        },
        true);
  }

  private static int attempt() {
    TaskContext task = TaskContext.get();
    return task.stageAttemptNumber() * ATTEMPTS_PER_STAGE + task.attemptNumber();
  }

  /** Returns this group for tasks that Spark cannot repeat one by one if their results are lost. */
  WorkerGroup asGang() {
    return new WorkerGroup(this);
  }

  /** S. */
  public int numTasks() {
    return workers.getNumPartitions();
  }

  /** Runs the body in every task and returns the tasks' results in task order; a Spark job. */
  public <R> List<R> run(TaskBody<R> body) throws InterruptedException {
    return run(body, List.of(tasks()), Function.identity());
  }

  /**
   * Runs the body in every task, each as a Spark job of its own, and returns the tasks' results in
   * task order. For tasks that need each other: when an executor dies with shuffle output that its
   * examples came through, Spark runs the whole stage again, and in one job that would start anew
   * also the tasks that are well. If a task fails for good the others are cancelled.
   *
   * @param onArrival makes of a task's result what is kept of it; called on this thread, in the
   *     order in which tasks end
   */
  public <R, K> List<K> runApart(TaskBody<R> body, Function<R, K> onArrival)
      throws InterruptedException {
    return run(body, tasks().stream().map(List::of).toList(), onArrival);
  }

  private List<Integer> tasks() {
    return IntStream.range(0, numTasks()).boxed().toList();
  }

  private <R, K> List<K> run(TaskBody<R> body, List<List<Integer>> jobs, Function<R, K> onArrival)
      throws InterruptedException {
    SparkContext spark = workers.context();
    if (!isGang || !Decommissioning.isEnabled(spark.conf())) {
      return submit(body, jobs, onArrival);
    }
    ResultRelay<R> relay = new ResultRelay<>(body, BlockStore.create(spark));
    try {
      return submit(relay, jobs, index -> onArrival.apply(relay.read(index)));
    } finally {
      relay.store().remove(spark);
    }
  }

  /**
   * Goes through Spark's own {@code submitJob} with functions that are plain classes: for each
   * lambda Spark's closure cleaner would unpack and read the class file of its surroundings, which
   * costs much of a short job.
   *
   * @param jobs successive tasks by job
   */
  private <R, K> List<K> submit(
      TaskBody<R> body, List<List<Integer>> jobs, Function<R, K> onArrival)
      throws InterruptedException {
    List<R> arrived = new ArrayList<>(Collections.nCopies(numTasks(), null));
    List<K> kept = new ArrayList<>(Collections.nCopies(numTasks(), null));
    List<SimpleFutureAction<BoxedUnit>> started = new ArrayList<>(jobs.size());
    BlockingQueue<JobEnd> ends = new LinkedBlockingQueue<>();
    try {
      for (List<Integer> tasks : jobs) {
        SimpleFutureAction<BoxedUnit> job =
            workers
                .context()
                .submitJob(
                    workers.rdd(),
                    new RunBody<>(NetworkMeasurement.metered(body)),
                    CollectionConverters.asScala(List.<Object>copyOf(tasks)).toSeq(),
                    new Collect<>(arrived, tasks.get(0)),
                    () -> BoxedUnit.UNIT);
        job.onComplete(
            outcome -> ends.add(new JobEnd(tasks, outcome)),
            ExecutionContext.fromExecutor(Runnable::run));
        started.add(job);
      }
      for (int ended = 0; ended < jobs.size(); ended++) {
        JobEnd end = ends.take();
        end.outcome().get(); // throws what the job failed with
        for (int task : end.tasks()) {
          kept.set(task, onArrival.apply(arrived.set(task, null)));
        }
      }
    } finally {
      started.stream().filter(job -> !job.isCompleted()).forEach(SimpleFutureAction::cancel);
    }
    return kept;
  }

  /** The tasks' results as an RDD with one element per task, for reductions; nothing runs yet. */
  public <R> JavaRDD<R> results(TaskBody<R> body) {
    TaskBody<R> metered = NetworkMeasurement.metered(body);
    return workers.mapPartitions(
        hosted -> List.of(LentCores.borrowing(metered, inOrder(hosted))).iterator());
  }

  private static List<Worker> inOrder(Iterator<Worker> hosted) {
    List<Worker> workers = new ArrayList<>();
    hosted.forEachRemaining(workers::add);
    workers.sort(Comparator.comparingInt(Worker::index));
    return List.copyOf(workers);
  }

  /** A body as the function that Spark ships. */
  private static final class RunBody<R>
      extends AbstractFunction1<scala.collection.Iterator<Worker>, R> implements Serializable {
    private final TaskBody<R> body;

    RunBody(TaskBody<R> body) {
      this.body = body;
    }

    @Override
    public R apply(scala.collection.Iterator<Worker> hosted) {
      try {
        return LentCores.borrowing(body, inOrder(CollectionConverters.asJava(hosted)));
      } catch (RuntimeException e) {
        throw e;
      } catch (Exception e) {
        throw new IllegalStateException(e);
      } catch (OutOfMemoryError e) {
        if (!SparkEnv.get().blockManager().blockManagerId().isDriver()) {
          throw e; // Spark replaces the executor.
        }
        throw HeapLimit.exhausted();
      }
    }
  }

  /** Puts the results of a job that begins with task {@code first} in their places. */
  private static final class Collect<R> extends AbstractFunction2<Object, R, BoxedUnit> {
    private final List<R> results;
    private final int first;

    Collect(List<R> results, int first) {
      this.results = results;
      this.first = first;
    }

    @Override
    public BoxedUnit apply(Object position, R result) {
      results.set(first + (Integer) position, result);
      return BoxedUnit.UNIT;
    }
  }

  private record JobEnd(List<Integer> tasks, Try<BoxedUnit> outcome) {}
}
