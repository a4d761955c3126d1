package dev.triptych.spark.evaluate;

import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.LabelSums;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.Validation;
import dev.triptych.core.metrics.ValidationSums;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.ValidationPlan;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.rdd.Broadcasts;
import dev.triptych.spark.rdd.GroupedRdd;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;

/** Validation rows in the variables of a run: on the driver, or cached by Spark. */
public final class ValidationRows {
  private static final long SUMS_BYTES = 1 << 17;

  /** Evaluating a block may copy the weights, so only small ones use all cores of the driver. */
  static final int MAX_WEIGHTS_PER_CORE = 1 << 19;

  private final JavaRDD<ExampleBlock> cached;
  private final ValidationPlan.Size size;
  private final @Nullable List<ExampleBlock> local;

  private ValidationRows(
      JavaRDD<ExampleBlock> cached, ValidationPlan.Size size, @Nullable List<ExampleBlock> local) {
    this.cached = cached;
    this.size = size;
    this.local = local;
  }

  /**
   * Counts cached rows, and collects them if they fit the driver. One Spark job does both, unless
   * the partitions are uneven.
   */
  public static ValidationRows of(JavaRDD<ExampleBlock> cached) {
    int numParts = cached.getNumPartitions();
    List<Part> parts =
        Collect.toList(
            GroupedRdd.mapPartitions(
                cached, (index, blocks) -> List.of(new Part(blocks, numParts)).iterator()));
    ValidationPlan.Size size =
        new ValidationPlan.Size(
            parts.stream().mapToLong(part -> part.numRows).sum(),
            parts.stream().mapToLong(part -> part.numStored).sum());
    if (!size.fitsDriver()) {
      return new ValidationRows(cached, size, null);
    }
    return new ValidationRows(
        cached,
        size,
        parts.stream().allMatch(part -> part.isSent)
            ? parts.stream().flatMap(part -> part.blocks.stream()).toList()
            : Collect.toList(cached));
  }

  /** Evaluates weights on rows that are not kept; a Spark job. */
  public static Validation evaluate(Model model, double[] weights, JavaRDD<ExampleBlock> rows) {
    return new ValidationRows(rows, new ValidationPlan.Size(0, 0), null).evaluate(model, weights);
  }

  /** Ranks the held-out items by their number of users in the training rows; Spark jobs. */
  public static Validation ofPopular(
      Model model, JavaRDD<ExampleBlock> training, JavaRDD<ExampleBlock> heldOut) {
    double[] counts =
        SnapshotEvaluator.total(training.map(ValidationRows::numUsers), model.numFeatures());
    return evaluate(Objects.requireNonNull(ModelFamily.of(model).popularity()), counts, heldOut);
  }

  private static double[] numUsers(ExampleBlock block) {
    double[] counts = new double[block.numFeatures()];
    for (int row = 0; row < block.numRows(); row++) {
      for (int k = 0; k < block.rowLength(row); k++) {
        counts[block.columnAt(row, k)] += block.valueAt(row, k) > 0 ? 1 : 0;
      }
    }
    return counts;
  }

  public ValidationPlan.Size size() {
    return size;
  }

  public JavaRDD<ExampleBlock> blocks() {
    return cached;
  }

  /** Evaluates weights; a Spark job unless the rows are on the driver. */
  public Validation evaluate(Model model, double[] weights) {
    if (local != null) {
      Metric kind = ModelFamily.metricOf(model);
      Term term = (sums, block) -> add(sums, model, block, weights);
      // Merged in the order of the blocks, so that the same weights give the same bits.
      return onCores(local, weights)
          .map(block -> sum(kind, term, List.of(block).iterator()))
          .toList()
          .stream()
          .reduce(new ValidationSums(kind), ValidationSums::merge)
          .result();
    }
    Broadcast<double[]> shared = Broadcasts.of(cached.context(), weights);
    return Broadcasts.destroyAfter(
        shared, () -> sum(model, null, (sums, block) -> add(sums, model, block, shared.value())));
  }

  /**
   * Reads only the weights of the features that each block stores; on a cluster, in a Spark job.
   */
  Validation evaluate(Model model, WeightSource weights) {
    if (ModelFamily.metricOf(model).isRanking()) { // A list depends on all items.
      return sum(
          model,
          local,
          (sums, block) ->
              add(
                  sums,
                  model,
                  block,
                  weights.read(IntStream.range(0, model.numParameters()).toArray())));
    }
    return sum(
        model,
        cached.context().isLocal() ? local : null,
        (sums, block) -> {
          for (Iterator<CompactBlock> parts =
                  CompactBlock.parts(block, model.parametersPerFeature());
              parts.hasNext(); ) {
            CompactBlock rows = parts.next();
            add(
                sums,
                model.withNumFeatures(rows.features().length),
                rows.rows(),
                weights.read(SparseWeights.parameters(model, rows.features())));
          }
        });
  }

  /** Sums the labels; a Spark job unless the rows are on the driver. */
  public LabelSums labels(LabelKind kind) {
    return local == null ? labels(cached, kind) : LabelSums.of(local, kind);
  }

  /** Sums the labels of any rows; a Spark job. */
  public static LabelSums labels(JavaRDD<ExampleBlock> blocks, LabelKind kind) {
    return blocks.aggregate(new LabelSums(kind), LabelSums::add, LabelSums::merge);
  }

  private static Stream<ExampleBlock> onCores(List<ExampleBlock> blocks, double[] weights) {
    return weights.length <= MAX_WEIGHTS_PER_CORE ? blocks.parallelStream() : blocks.stream();
  }

  private static void add(ValidationSums sums, Model model, ExampleBlock rows, double[] weights) {
    ModelFamily.of(model).validate(model, rows, weights, sums);
  }

  private Validation sum(Model model, @Nullable List<ExampleBlock> onDriver, Term term) {
    Metric kind = ModelFamily.metricOf(model);
    if (onDriver != null) {
      return sum(kind, term, onDriver.iterator()).result();
    }
    JavaRDD<ValidationSums> parts =
        cached.mapPartitions(blocks -> List.of(sum(kind, term, blocks)).iterator());
    return WatchedJob.run(
            JavaSparkContext.fromSparkContext(cached.context()),
            "validation",
            () ->
                TreeReduction.reduce(
                    parts, ValidationSums::merge, SUMS_BYTES, TreeReduction.DEFAULT_DEPTH))
        .result();
  }

  private static ValidationSums sum(Metric kind, Term term, Iterator<ExampleBlock> blocks) {
    ValidationSums sums = new ValidationSums(kind);
    try {
      while (blocks.hasNext()) {
        term.addTo(sums, blocks.next());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while reading weights for validation", e);
    }
    return sums;
  }

  /**
   * The size of a partition, and its blocks if all partitions of that size would fit the driver.
   */
  private static final class Part implements Serializable {
    private static final long serialVersionUID = 1L;

    final List<ExampleBlock> blocks = new ArrayList<>();
    long numRows;
    long numStored;
    boolean isSent = true;

    Part(Iterator<ExampleBlock> all, int numParts) {
      while (all.hasNext()) {
        ExampleBlock block = all.next();
        numRows += IntStream.range(0, block.numRows()).filter(r -> block.weight(r) > 0).count();
        numStored += block.numStored();
        isSent = new ValidationPlan.Size(numRows, numParts * numStored).fitsDriver();
        blocks.add(block);
        if (!isSent) {
          blocks.clear();
        }
      }
    }
  }

  @FunctionalInterface
  private interface Term extends Serializable {
    void addTo(ValidationSums sums, ExampleBlock block) throws InterruptedException;
  }

  /** Weights that may be too many for one array, such as those on parameter servers. */
  @FunctionalInterface
  public interface WeightSource extends Serializable {
    /** Returns the weights of ascending parameter numbers; also called in tasks. */
    double[] read(int[] parameters) throws InterruptedException;
  }
}
