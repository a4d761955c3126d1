package dev.triptych.async.train;

import dev.triptych.async.client.DriverClient;
import dev.triptych.async.client.RunLocation;
import dev.triptych.async.protocol.SnapshotSummary;
import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.training.TracePoint;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.spark.evaluate.TestMetric;
import dev.triptych.spark.transport.Endpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.FlatMapFunction;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates snapshots where they are: every task asks the servers for the weights of the features
 * that its own blocks store, the servers tell the penalty, and only sums come to the driver. Off
 * the training clock, as {@link dev.triptych.spark.evaluate.SnapshotEvaluator}, which broadcasts
 * whole vectors.
 */
final class ServedEvaluation {
  private ServedEvaluation() {}

  /**
   * Every snapshot with its objective and, where there is a test set, its test metric.
   *
   * @param driver fetches the weights of scaled features, whose penalty the servers' norms miss
   * @param maxWait bound of every call to a server
   */
  static List<TracePoint> trace(
      Objective objective,
      TrainingData data,
      DriverClient driver,
      RunLocation location,
      Duration maxWait,
      List<SnapshotSummary> snapshots)
      throws InterruptedException {
    long[] versions = snapshots.stream().mapToLong(SnapshotSummary::version).toArray();
    Model model = objective.model();
    int count = versions.length;
    double[] losses =
        SnapshotEvaluator.inPasses(
            snapshots,
            Math.min(
                model.numParameters(),
                data.numStored() / data.numWorkers() * model.parametersPerFeature()),
            some -> {
              long[] own = some.stream().mapToLong(SnapshotSummary::version).toArray();
              return SnapshotEvaluator.total(
                  data.compact()
                      .mapPartitions(
                          new Sums(location, objective.lossOf(model), null, own, maxWait)),
                  own.length);
            });
    JavaRDD<ExampleBlock> test = data.test();
    TestMetric metric = TestMetric.of(model.labelKind());
    double[] metrics = new double[0];
    long numTestRows = 0;
    if (test != null) {
      numTestRows = test.map(block -> (long) block.numRows()).reduce(Long::sum);
      Sums ofTest = new Sums(location, objective.lossOf(model), metric, versions, maxWait);
      metrics = SnapshotEvaluator.total(test.map(CompactBlock::of).mapPartitions(ofTest), count);
    }
    List<TracePoint> trace = new ArrayList<>();
    for (int i = 0; i < versions.length; i++) {
      SnapshotSummary s = snapshots.get(i);
      trace.add(
          new TracePoint(
              ServedParameters.progress(s, data),
              objective.isOfScaledFeatures()
                  ? objective.value(losses[i], data.numRows(), driver.weights(s.version()))
                  : objective.valueAt(losses[i], data.numRows(), s.squaredNorm(), s.absoluteNorm()),
              test == null ? null : (Double) metric.value(metrics[i], numTestRows),
              null,
              ServedParameters.maxStaleness(s),
              List.of()));
    }
    return trace;
  }

  /**
   * What a task does: sums the loss over its rows, or a metric, at each snapshot.
   *
   * @param metric null for the loss
   * @param versions of the snapshots
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Sums(
      RunLocation location,
      Objective loss,
      @Nullable TestMetric metric,
      long[] versions,
      Duration maxWait)
      implements FlatMapFunction<Iterator<CompactBlock>, double[]> {
    @Override
    public Iterator<double[]> call(Iterator<CompactBlock> blocks) throws InterruptedException {
      Model model = loss.model();
      double[] sums = new double[versions.length];
      try (Endpoint endpoint = Endpoint.open("evaluation of an asynchronous run")) {
        DriverClient client = new DriverClient(endpoint, location, maxWait);
        int[] features = null;
        double[][] pulled = new double[versions.length][];
        while (blocks.hasNext()) {
          CompactBlock block = blocks.next();
          ExampleBlock rows = block.rows();
          Model ofBlock = model.withNumFeatures(rows.numFeatures());
          if (block.features() != features) { // The training blocks of a worker share this array.
            features = block.features();
            int[] keys = SparseWeights.parameters(model, features);
            for (int i = 0; i < versions.length; i++) {
              pulled[i] = client.weights(versions[i], keys);
            }
          }
          for (int i = 0; i < versions.length; i++) {
            double[] weights = pulled[i];
            sums[i] +=
                metric == null
                    ? loss.lossOf(ofBlock).tracedLossSum(rows, weights)
                    : metric.sum(ofBlock, rows, weights);
          }
        }
      }
      return List.of(sums).iterator();
    }
  }
}
