package dev.triptych.sync;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.family.linear.AffineScores;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Trainer;
import dev.triptych.spark.data.ColumnPartitions;
import dev.triptych.spark.data.HeapLimit;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.rdd.Shared;
import dev.triptych.spark.worker.WorkerGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;

/**
 * Synchronous training of a linear or softmax model whose columns and weights are partitioned among
 * the workers; see {@link ModelParallelGradient}. It takes the same steps as {@link SyncTrainer},
 * without local passes or a Hessian estimate. After a lost executor it starts again.
 *
 * @param partitioning returns the columns of some data, which its owner releases
 * @param sink receives the final weights unless training diverges; may be null
 */
public record ModelParallelTrainer(
    Function<ColumnPartitions.Request, ColumnPartitions> partitioning,
    @Nullable Consumer<SparseWeights> sink)
    implements Trainer<SyncSettings> {
  /** The counter of a run that holds the time to partition the columns, which is off its clock. */
  public static final String PARTITIONING_MICROS = "partitioningMicros";

  private static final double RESULT_BYTES_PER_WEIGHT = Integer.BYTES + Double.BYTES;

  /** Throws {@link InvalidInputException} if model parallelism does not support these settings. */
  public static void check(
      SyncSettings.Algorithm algorithm, int backupWorkers, boolean hasCheckpoints) {
    require(
        algorithm.isStepwise() || algorithm.searchesLines(),
        "%s model: %s needs whole rows on each worker; choose lbfgs, sgd, gd or gd-line-search",
        Setting.PARALLELISM,
        algorithm.optionName());
    require(
        backupWorkers == 0,
        "%s model: every step needs the scores of all workers; remove %s",
        Setting.PARALLELISM,
        Setting.BACKUP_WORKERS);
    require(
        !hasCheckpoints,
        "%s model: checkpoints are not supported, and a run starts again after a lost executor; remove the checkpoint settings",
        Setting.PARALLELISM);
  }

  /** Throws {@link InvalidInputException} unless the model is linear or softmax. */
  public static void check(Model model) {
    require(
        AffineScores.supports(model),
        "%s model: expected a linear or softmax model, got %s; use data parallelism",
        Setting.PARALLELISM,
        model.getClass().getSimpleName());
  }

  static SyncSettings checked(Objective objective, SyncSettings settings) {
    check(objective.model());
    check(
        settings.algorithm(),
        settings.backupWorkers(),
        settings.checkpoints() != null || settings.resumeFrom() != null);
    TrainingPlan.check(objective, settings);
    return settings.with(Aggregation.ALL_REDUCE);
  }

  @Override
  public TrainingRun train(
      Objective objective, TrainingData data, SyncSettings given, ProgressListener progress) {
    SyncSettings settings = checked(objective, given);
    boolean inColumnOrder = settings.isFullBatch() && objective.model() instanceof LinearModel;
    ColumnPartitions columns =
        partitioning.apply(new ColumnPartitions.Request(data, inColumnOrder));
    ColumnPlan plan = ColumnPlan.of(objective, data, settings, columns.rowsPerBlock());
    checkMemory(plan, data, columns);
    boolean isWanted = settings.weightsWanted() || sink != null;
    double resultBytes = RESULT_BYTES_PER_WEIGHT * maxWeights(plan, columns) * data.numWorkers();
    boolean fitsDriver = resultBytes <= maxResultBytes(data);
    require(
        fitsDriver || !isWanted,
        "%s model: the trained weights take up to %.0f MB, more than the driver can collect; raise spark.driver.maxResultSize above that, and spark.driver.memory to four times as much",
        Setting.PARALLELISM,
        resultBytes / 1e6);
    boolean returnsWeights = isWanted || (fitsDriver && data.test() != null);
    StayingTasks tasks =
        new StayingTasks(
            plan.whole(),
            data,
            new StayingTasks.Work(
                slots -> WorkerGroup.of(columns, slots),
                new ColumnTask(plan, slices(objective, settings, columns), returnsWeights),
                false),
            0,
            progress);
    List<TaskResult> results = tasks.run();
    List<SparseWeights> parts = results.stream().flatMap(each -> each.slices.stream()).toList();
    SparseWeights weights =
        parts.isEmpty() ? null : tasks.select(results.get(0), SparseWeights.merge(parts));
    if (weights != null && sink != null) {
      sink.accept(weights);
    }
    return SyncReport.ofModelParallelism(
        tasks.result(results),
        plan.whole(),
        data,
        weights,
        Map.of(PARTITIONING_MICROS, Math.round(columns.seconds() * 1e6)));
  }

  private static long maxWeights(ColumnPlan plan, ColumnPartitions columns) {
    return (long) columns.maxFeatures() * plan.objective().model().parametersPerFeature();
  }

  /** The driver holds the slices, their merged copy and a serialized one. */
  private static double maxResultBytes(TrainingData data) {
    long limit = data.blocks().context().conf().getSizeAsBytes("spark.driver.maxResultSize", "1g");
    return Math.min(
        limit == 0 ? Double.MAX_VALUE : limit, (double) Runtime.getRuntime().maxMemory() / 3);
  }

  private static void checkMemory(ColumnPlan plan, TrainingData data, ColumnPartitions columns) {
    SparkContext spark = data.blocks().context();
    int numExecutors = spark.isLocal() ? 1 : Math.max(1, spark.getExecutorIds().size());
    // About half of the estimate is temporary vectors.
    double bytes = (double) plan.whole().heapBytes(maxWeights(plan, columns)) / 2;
    HeapLimit.check(
        spark,
        "model parallelism",
        data.numFeatures(),
        0,
        bytes * Math.ceil((double) data.numWorkers() / numExecutors));
  }

  /** Cuts up what the driver knows of each feature, so that no task receives all of it. */
  private static List<Shared<ColumnPlan.Slice>> slices(
      Objective objective, SyncSettings settings, ColumnPartitions columns) {
    InitialWeights start = objective.initialWeights(settings.run().seed());
    List<Shared<ColumnPlan.Slice>> slices = new ArrayList<>();
    if (!start.areZero() || objective.isOfScaledFeatures()) {
      for (int[] features : columns.features().collect()) {
        slices.add(
            new Shared<>(
                columns.features().context(),
                ColumnPlan.Slice.of(objective, start, features, slices.size()),
                objective.model().numFeatures()));
      }
    }
    return slices;
  }
}
