package dev.triptych.ml.tuning;

import dev.triptych.ml.tuning.Metric.Scores;
import dev.triptych.ml.tuning.Scoring.Scorer;
import dev.triptych.spark.rdd.LocalClasses;
import dev.triptych.spark.read.InternalRows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalDouble;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.network.util.JavaUtils;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import scala.reflect.ClassTag$;

/** Models that are scored in one pass over the validation rows. */
final class ModelBatch {
  /** Bounds the models that the driver and each task hold, whatever the size of the grid. */
  private static final long MAX_BYTES = 16L << 20;

  private static final int SCORES_PER_BLOCK = 1 << 18;

  /** A candidate's model. */
  static final class Member {
    private final int candidate;
    private final Scoring.Columns columns;
    private final Metric metric;
    private final byte[] scorer;

    Member(int candidate, Scoring scoring) {
      this.candidate = candidate;
      this.columns = scoring.columns();
      this.metric = scoring.metric();
      this.scorer =
          JavaUtils.bufferToArray(
              SparkEnv.get()
                  .closureSerializer()
                  .newInstance()
                  .serialize(scoring.scorer(), ClassTag$.MODULE$.AnyRef()));
    }
  }

  private final List<Member> members = new ArrayList<>();
  private long numBytes;

  /** Returns true if the member reads the same columns as the others. */
  boolean accepts(Member member) {
    return members.isEmpty() || members.get(0).columns.equals(member.columns);
  }

  ModelBatch add(Member member) {
    members.add(member);
    numBytes += member.scorer.length;
    return this;
  }

  boolean isFull() {
    return numBytes >= MAX_BYTES;
  }

  /** Stores the metrics of all members; runs Spark jobs unless the batch is empty. */
  void score(Dataset<Row> validation, FoldResults results) {
    if (members.isEmpty()) {
      return;
    }
    List<OptionalDouble> metrics = metrics(validation);
    for (int k = 0; k < members.size(); k++) {
      results.setMetric(members.get(k).candidate, metrics.get(k));
    }
  }

  private List<OptionalDouble> metrics(Dataset<Row> validation) {
    LocalClasses.requireShared(validation.sparkSession().sparkContext());
    Scoring.Columns columns = members.get(0).columns;
    var rows = InternalRows.of(columns.select(validation));
    if (rows.getNumPartitions() == 0) {
      return Collections.nCopies(members.size(), OptionalDouble.empty());
    }
    Broadcast<byte[][]> scorers =
        JavaSparkContext.fromSparkContext(rows.context())
            .broadcast(members.stream().map(member -> member.scorer).toArray(byte[][]::new));
    try {
      JavaRDD<Scores> scores =
          rows.mapPartitions(
                  partition -> {
                    List<Scorer> own = deserialize(scorers.value());
                    return IteratorUtils.transformedIterator(
                        partition, first -> scoreBlock(first, partition, columns, own));
                  })
              .flatMap(List::iterator);
      return members.get(0).metric.compute(scores, members.size());
    } finally {
      if (!rows.context().isStopped()) {
        scorers.destroy();
      }
    }
  }

  /** Every task needs its own copies, because MLlib's perceptron is not thread-safe. */
  private static List<Scorer> deserialize(byte[][] scorers) {
    var serializer = SparkEnv.get().closureSerializer().newInstance();
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    return Arrays.stream(scorers)
        .map(
            bytes ->
                serializer.deserialize(
                    ByteBuffer.wrap(bytes), loader, ClassTag$.MODULE$.<Scorer>apply(Scorer.class)))
        .toList();
  }

  /** Scores the next rows, which have the layout of {@link Scoring.Columns#select}. */
  private static List<Scores> scoreBlock(
      InternalRow first,
      Iterator<InternalRow> rest,
      Scoring.Columns columns,
      List<Scorer> scorers) {
    int capacity = Math.max(1, SCORES_PER_BLOCK / scorers.size());
    double[] labels = new double[capacity];
    double[] weights = new double[capacity];
    double[][] values = new double[scorers.size()][capacity];
    int numRows = 0;
    for (; numRows == 0 || (numRows < capacity && rest.hasNext()); numRows++) {
      InternalRow row = numRows == 0 ? first : rest.next();
      Vector input = columns.input(row);
      labels[numRows] = columns.label(row);
      weights[numRows] = columns.weight(row);
      for (int k = 0; k < values.length; k++) {
        values[k][numRows] = scorers.get(k).score(input, labels[numRows]);
      }
    }
    labels = Arrays.copyOf(labels, numRows);
    weights = Arrays.copyOf(weights, numRows);
    List<Scores> block = new ArrayList<>();
    for (int k = 0; k < values.length; k++) {
      double[] scores = Arrays.copyOf(values[k], numRows);
      double[] kept = scorers.get(k).dropsNaN() ? withoutNaN(weights, scores) : weights;
      block.add(new Scores(k, scores, labels, kept));
    }
    return block;
  }

  private static double[] withoutNaN(double[] weights, double[] scores) {
    double[] kept = new double[weights.length];
    Arrays.setAll(kept, row -> Double.isNaN(scores[row]) ? 0 : weights[row]);
    return kept;
  }
}
