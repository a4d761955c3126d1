package dev.triptych.ml.tuning;

import dev.triptych.spark.rdd.LocalClasses;
import dev.triptych.spark.read.InternalRows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.OptionalDouble;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.network.util.JavaUtils;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import scala.reflect.ClassTag$;

/** Models that are scored in one pass over the validation rows. */
final class ModelBatch {
  /** Bounds the models that the driver and each task hold, whatever the size of the grid. */
  private static final long MAX_BYTES = 16L << 20;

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

  void add(Member member) {
    members.add(member);
    numBytes += member.scorer.length;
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
              partition -> new ScoreIterator(partition, columns, deserialize(scorers.value())));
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
}
