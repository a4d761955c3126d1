package dev.triptych.spark.worker;

import dev.triptych.core.data.ExampleBlock;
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
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.SimpleFutureAction;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.Function2;
import org.jspecify.annotations.Nullable;
import scala.concurrent.ExecutionContext;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.AbstractFunction1;
import scala.runtime.BoxedUnit;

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

  /** What a Spark task does with the workers that it hosts, which come in ascending order. */
  @FunctionalInterface
  public interface TaskBody<R> extends Serializable {
    R run(List<Worker> workers) throws Exception;
  }

  private WorkerGroup(JavaRDD<Worker> workers, boolean isGang) {
    this.workers = workers;
    this.isGang = isGang;
  }

  private static WorkerGroup packed(JavaRDD<Worker> workers, int maxTasks) {
    int numWorkers = workers.getNumPartitions();
    int numTasks = Math.max(1, maxTasks);
    if (numTasks >= numWorkers) {
      return new WorkerGroup(workers, false);
    }
    long[] ones = new long[numWorkers];
    Arrays.fill(ones, 1);
    int perTask = (numWorkers + numTasks - 1) / numTasks;
    int[][] groups = Placement.groups(Placement.locations(workers), ones, numTasks, perTask);
    return new WorkerGroup(GroupedRdd.concat(workers, groups), false);
  }

  /** Packs the workers of some data into at most so many tasks. */
  public static WorkerGroup of(TrainingData data, int maxTasks) {
    return packed(workersOf(data), maxTasks);
  }

  /** Groups model-parallel workers; {@link Worker#compact} names their features. */
  public static WorkerGroup of(ColumnPartitions columns, int maxTasks) {
    return packed(
        zip(workersOf(columns.workers(), true), columns.features(), Worker::withFeatures),
        maxTasks);
  }

  /** Groups the workers over the features that each worker's block stores; for sparse blocks. */
  public static WorkerGroup ofCompact(TrainingData data, int maxTasks) {
    return packed(zip(workersOf(data), data.workerColumns(), Worker::over), maxTasks);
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
    if (heldOut != null) {
      workers = zip(workers, shares(heldOut, order.length), Worker::withHeldOut);
    }
    return packed(GroupedRdd.concat(workers, order), maxTasks);
  }

  private static JavaRDD<Iterable<ExampleBlock>> shares(JavaRDD<ExampleBlock> blocks, int count) {
    int[][] groups = new int[count][];
    Arrays.setAll(
        groups,
        w -> IntStream.range(0, blocks.getNumPartitions()).filter(p -> p % count == w).toArray());
    GroupedRdd.Reader<ExampleBlock, Iterable<ExampleBlock>> reader =
        (group, members) ->
            List.<Iterable<ExampleBlock>>of(() -> GroupedRdd.inSequence(group, members)).iterator();
    return new GroupedRdd<>(blocks, groups, reader, List.of()).toJavaRDD();
  }

  /** Reads each partition of the values to its end, which releases a cached block's lock. */
  private static <T> JavaRDD<Worker> zip(
      JavaRDD<Worker> workers, JavaRDD<T> values, Function2<Worker, T, Worker> with) {
    return workers.zipPartitions(
        values,
        (worker, value) ->
            List.of(with.call(worker.next(), IteratorUtils.toList(value).get(0))).iterator());
  }

  private static JavaRDD<Worker> workersOf(TrainingData data) {
    return workersOf(data.workers(), data.isStreamed());
  }

  private static JavaRDD<Worker> workersOf(JavaRDD<WorkerRows> all, boolean isStreamed) {
    int numWorkers = all.getNumPartitions();
    return all.mapPartitionsWithIndex(
        (index, each) -> {
          TaskContext task = TaskContext.get();
          int attempt = task.stageAttemptNumber() * ATTEMPTS_PER_STAGE + task.attemptNumber();
          WorkerRows rows = each.next();
          if (!isStreamed || attempt > 0) {
            // Recomputes lost blocks before other workers start to wait for this one.
            rows.forEach(block -> {});
          }
          return List.of(new Worker(index, numWorkers, attempt, rows, null)).iterator();
        },
        true);
  }

  /** Returns this group for tasks that Spark cannot repeat one by one if their results are lost. */
  WorkerGroup asGang() {
    return new WorkerGroup(workers, true);
  }

  public int numTasks() {
    return workers.getNumPartitions();
  }

  /** Runs the body in every task and returns the tasks' results in task order; a Spark job. */
  public <R> List<R> run(TaskBody<R> body) throws InterruptedException {
    List<R> results = new ArrayList<>(Collections.nCopies(numTasks(), null));
    run(body, numTasks(), results::set);
    return results;
  }

  /**
   * Runs the body in every task, each as a Spark job of its own. For tasks that need each other:
   * when an executor dies with shuffle output that its examples came through, Spark runs the whole
   * stage again, and in one job that would start anew also the tasks that are well. If a task fails
   * for good the others are cancelled.
   *
   * @param onArrival gets the results on this thread, in the order in which tasks end
   */
  public <R> void runApart(TaskBody<R> body, Consumer<R> onArrival) throws InterruptedException {
    run(body, 1, (task, result) -> onArrival.accept(result));
  }

  /**
   * Spark stores a large result on its executor first, and a decommissioning one either refuses it
   * or may exit before the driver has fetched it. A gang's tasks therefore send it themselves.
   */
  @SuppressWarnings("unchecked")
  private <R> void run(TaskBody<R> body, int tasksPerJob, BiConsumer<Integer, R> onArrival)
      throws InterruptedException {
    SparkContext spark = workers.context();
    if (!isGang || !Decommissioning.isEnabled(spark.conf())) {
      submit(body, tasksPerJob, onArrival);
      return;
    }
    BlockStore store = BlockStore.create(spark);
    try {
      submit(
          hosted -> store.send(body.run(hosted)),
          tasksPerJob,
          (task, index) -> onArrival.accept(task, (R) store.receive(index)));
    } finally {
      store.remove(spark);
    }
  }

  private <R> void submit(TaskBody<R> body, int tasksPerJob, BiConsumer<Integer, R> onArrival)
      throws InterruptedException {
    SparkContext spark = workers.context();
    List<SimpleFutureAction<BoxedUnit>> jobs = new ArrayList<>();
    // One for each result, and one for each job's end, which throws what the job failed with.
    BlockingQueue<Runnable> events = new LinkedBlockingQueue<>();
    try {
      for (int[] tasks : GroupedRdd.consecutive(numTasks(), tasksPerJob)) {
        List<Object> partitions = Arrays.stream(tasks).<Object>mapToObj(task -> task).toList();
        SimpleFutureAction<BoxedUnit> job =
            spark.submitJob(
                workers.rdd(),
                new RunBody<>(NetworkMeasurement.metered(body)),
                CollectionConverters.asScala(partitions).toSeq(),
                (position, result) -> {
                  events.add(() -> onArrival.accept(tasks[(Integer) position], result));
                  return BoxedUnit.UNIT;
                },
                () -> BoxedUnit.UNIT);
        job.onComplete(end -> events.add(end::get), ExecutionContext.fromExecutor(Runnable::run));
        jobs.add(job);
      }
      for (int left = numTasks() + jobs.size(); left > 0; left--) {
        events.take().run();
      }
    } finally {
      jobs.stream().filter(job -> !job.isCompleted()).forEach(SimpleFutureAction::cancel);
    }
  }

  /** The tasks' results as an RDD with one element per task, for reductions; nothing runs yet. */
  public <R> JavaRDD<R> results(TaskBody<R> body) {
    RunBody<R> metered = new RunBody<>(NetworkMeasurement.metered(body));
    return workers.mapPartitions(hosted -> List.of(metered.run(hosted)).iterator());
  }

  /**
   * A body as the function that Spark ships. For a lambda, Spark's closure cleaner would read the
   * class file of its surroundings, which costs much of a short job.
   */
  private static final class RunBody<R>
      extends AbstractFunction1<scala.collection.Iterator<Worker>, R> implements Serializable {
    private static final long serialVersionUID = 1L;

    private final TaskBody<R> body;

    RunBody(TaskBody<R> body) {
      this.body = body;
    }

    @Override
    public R apply(scala.collection.Iterator<Worker> hosted) {
      return run(CollectionConverters.asJava(hosted));
    }

    R run(Iterator<Worker> hosted) {
      try {
        List<Worker> workers = IteratorUtils.toList(hosted);
        workers.sort(Comparator.comparingInt(Worker::index));
        return LentCores.borrowing(body, List.copyOf(workers));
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
}
