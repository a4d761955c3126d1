package dev.triptych.ml;

import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeoutException;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.Trigger;
import org.apache.spark.sql.types.StructType;

/** Generated batches for incremental learners. */
final class Batches {
  static final StructType SCHEMA =
      new StructType().add("label", "double").add("features", SQLDataTypes.VectorType());

  private Batches() {}

  /** Clicks on one of 50 and one of {@code numRare} features, spread over vectors of any size. */
  static Dataset<Row> clicks(int numRows, int size, int numRare, double sign, long seed) {
    return of(clickRows(numRows, size, numRare, sign, seed));
  }

  static List<Row> clickRows(int numRows, int size, int numRare, double sign, long seed) {
    Random random = new Random(seed);
    List<Row> rows = new ArrayList<>();
    for (int i = 0; i < numRows; i++) {
      int common = random.nextInt(50);
      int rare = random.nextInt(numRare);
      double score = sign * (1.5 * Math.sin(common) + Math.cos(rare));
      int[] features = {common, size - 1 - rare * ((size - 50) / numRare)};
      double label = random.nextDouble() < 1 / (1 + Math.exp(-score)) ? 1 : 0;
      rows.add(RowFactory.create(label, Vectors.sparse(size, features, new double[] {1, 1})));
    }
    return rows;
  }

  static Dataset<Row> of(List<Row> rows) {
    return SparkSessions.local().createDataFrame(rows, SCHEMA).coalesce(1);
  }

  /** Cuts rows into consecutive batches. */
  static List<Dataset<Row>> split(Dataset<Row> all, int size) {
    return ListUtils.partition(all.collectAsList(), size).stream()
        .map(
            rows ->
                all.sparkSession().createDataFrame(new ArrayList<>(rows), all.schema()).coalesce(1))
        .toList();
  }

  /** Starts a query that learns one file of the folder {@code in} at a time, until none is left. */
  static StreamingQuery stream(Path folder, IncrementalLearner<?> learner) throws TimeoutException {
    return stream(folder, learner::update);
  }

  static StreamingQuery stream(Path folder, VoidFunction2<Dataset<Row>, Long> sink)
      throws TimeoutException {
    return SparkSessions.local()
        .readStream()
        .schema(SCHEMA)
        .option("maxFilesPerTrigger", 1)
        .parquet(folder + "/in")
        .writeStream()
        .option("checkpointLocation", folder + "/offsets")
        .trigger(Trigger.AvailableNow())
        .foreachBatch(sink)
        .start();
  }

  /** Learns the batches, each in a new learner, as daily jobs do. */
  static <M extends org.apache.spark.ml.Model<M>> M learn(
      Incremental<M> estimator, Path folder, List<Dataset<Row>> batches) {
    for (int id = 0; id < batches.size(); id++) {
      estimator.incremental(folder.toString()).update(batches.get(id), id);
    }
    return IncrementalLearner.<M>load(folder.toString()).model();
  }
}
