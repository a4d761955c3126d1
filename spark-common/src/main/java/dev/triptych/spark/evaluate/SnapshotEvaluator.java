package dev.triptych.spark.evaluate;

import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.training.Snapshot;
import dev.triptych.core.training.TracePoint;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.rdd.Broadcasts;
import dev.triptych.spark.rdd.Shared;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates F(w) and the test metric for many snapshots in one pass over the data each, off the
 * training clock.
 */
public final class SnapshotEvaluator {

  private static final long MAX_WEIGHTS_PER_PASS = 1 << 22;

  private SnapshotEvaluator() {}

  /** F(w) of each weight vector on all examples, in order. */
  public static double[] objectives(
      Objective objective, TrainingData data, List<double[]> weights) {
    Objective loss = objective.lossOf(objective.model());
    double[] sums = sumOverBlocks(data.blocksByCore(), weights, loss::tracedLossSum);
    long numRows = data.numRows();
    double[] values = new double[weights.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = objective.value(sums[i], numRows, weights.get(i));
    }
    return values;
  }

  /** The metric of each weight vector on the given examples, in order. */
  public static double[] metrics(
      TestMetric metric, Model model, JavaRDD<ExampleBlock> blocks, List<double[]> weights) {
    // A last, empty vector counts the rows in the same job.
    List<double[]> counted = Stream.concat(weights.stream(), Stream.of(new double[0])).toList();
    double[] sums =
        sumOverBlocks(
            blocks,
            counted,
            (block, w) -> w.length == 0 ? block.numRows() : metric.sum(model, block, w));
    double numRows = sums[weights.size()];
    double[] values = new double[weights.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = metric.value(sums[i], numRows);
    }
    return values;
  }

  /** The metric of each weight vector on the test set; empty if there is none, or no vector. */
  public static double[] testMetrics(Model model, TrainingData data, List<double[]> weights) {
    JavaRDD<ExampleBlock> test = data.test();
    return test == null || weights.isEmpty()
        ? new double[0]
        : metrics(TestMetric.of(model.labelKind()), model, test, weights);
  }

  /** Returns the test metric of a model that may be too large for a dense vector, or null. */
  public static @Nullable Double testMetric(Model model, TrainingData data, SparseWeights weights) {
    JavaRDD<ExampleBlock> test = data.test();
    if (test == null) {
      return null;
    }
    TestMetric metric = TestMetric.of(model.labelKind());
    Shared<SparseWeights> shared = new Shared<>(test.context(), weights, weights.indices().length);
    JavaRDD<double[]> parts =
        test.map(
            block -> {
              CompactBlock rows = CompactBlock.of(block.withLayout(block.numFeatures(), false));
              double[] used = SparseWeights.restrict(shared.get()::get, rows.features(), model);
              Model compact = model.withNumFeatures(rows.features().length);
              return new double[] {metric.sum(compact, rows.rows(), used), block.numRows()};
            });
    double[] sums = total(parts, 2);
    return metric.value(sums[0], sums[1]);
  }

  /**
   * The trace of a run: every snapshot with its objective, those of the nodes it names, and, where
   * there is a test set, its test metric.
   */
  public static List<TracePoint> trace(
      Objective objective, TrainingData data, List<Snapshot> snapshots) {
    List<double[]> weights = snapshots.stream().map(Snapshot::weights).toList();
    List<double[]> nodeWeights =
        snapshots.stream().flatMap(snapshot -> snapshot.nodeWeights().stream()).toList();
    double[] all =
        objectives(objective, data, Stream.concat(weights.stream(), nodeWeights.stream()).toList());
    int nextNode = weights.size();
    double[] metrics = testMetrics(objective.model(), data, weights);
    List<TracePoint> trace = new ArrayList<>();
    for (int i = 0; i < snapshots.size(); i++) {
      Snapshot s = snapshots.get(i);
      List<Double> nodes = new ArrayList<>();
      for (int node = 0; node < s.nodeWeights().size(); node++) {
        nodes.add(all[nextNode++]);
      }
      trace.add(
          new TracePoint(
              s.progress(),
              all[i],
              metrics.length == 0 ? null : (Double) metrics[i],
              s.consensusDistance(),
              s.maxStaleness(),
              nodes));
    }
    return trace;
  }

  private static double[] sumOverBlocks(
      JavaRDD<ExampleBlock> blocks, List<double[]> weights, BlockSum blockSum) {
    return inPasses(
        weights,
        weights.isEmpty() ? 1 : weights.get(0).length,
        some -> sumInOnePass(blocks, some, blockSum));
  }

  /** Evaluates snapshots in as many passes as keep the weights of a task below 32 MB. */
  public static <S> double[] inPasses(
      List<S> snapshots, long numWeights, Function<List<S>, double[]> pass) {
    int perPass = (int) Math.max(1, MAX_WEIGHTS_PER_PASS / Math.max(1, numWeights));
    return ListUtils.partition(snapshots, perPass).stream()
        .map(pass)
        .flatMapToDouble(Arrays::stream)
        .toArray();
  }

  private static double[] sumInOnePass(
      JavaRDD<ExampleBlock> blocks, List<double[]> weights, BlockSum blockSum) {
    Broadcast<double[][]> shared =
        Broadcasts.of(blocks.context(), weights.toArray(new double[0][]));
    return Broadcasts.destroyAfter(
        shared,
        () ->
            total(
                blocks.mapPartitions(
                    partition -> {
                      double[][] vectors = shared.value();
                      double[] sums = new double[vectors.length];
                      partition.forEachRemaining(
                          block ->
                              Arrays.setAll(sums, i -> sums[i] + blockSum.of(block, vectors[i])));
                      return List.of(sums).iterator();
                    }),
                weights.size()));
  }

  /**
   * Adds up what parts of the data say about each of some snapshots; a Spark job. In the order of
   * the parts, so that the same weights give the same bits.
   */
  public static double[] total(JavaRDD<double[]> parts, int numSnapshots) {
    return WatchedJob.run(
        JavaSparkContext.fromSparkContext(parts.context()),
        "evaluation of " + numSnapshots + " snapshots",
        () -> {
          double[] total = new double[numSnapshots];
          Collect.forEach(parts, sums -> Arrays.setAll(total, i -> total[i] + sums[i]));
          return total;
        });
  }

  @FunctionalInterface
  private interface BlockSum extends Serializable {
    double of(ExampleBlock block, double[] weights);
  }
}
