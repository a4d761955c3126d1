package dev.triptych.spark.model;

import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.read.InternalRows;
import java.util.Arrays;
import java.util.Collections;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeArrayData;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;

/** Makes MLlib's model of a matrix factorization. Internal; public for the estimator. */
public final class AlsModels {
  private static final int WEIGHTS_PER_PARTITION = 1 << 22;

  /** The users or the items, with the same number of weights for each ID. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Side(int[] ids, float[] weights) {}

  private AlsModels() {}

  /** MLlib's model has no biases, so these become two more factors: (p, μ + b_u, 1)·(q, 1, b_i). */
  public static ALSModel of(
      String uid, RatingLoss loss, Side users, Side items, SparkSession spark) {
    return of(uid, loss, factors(spark, loss, users, true), items, spark);
  }

  /** The same for cached blocks of users, each with its IDs and weights. */
  public static ALSModel of(
      String uid,
      RatingLoss loss,
      JavaPairRDD<int[], float[]> users,
      Side items,
      SparkSession spark) {

    JavaRDD<InternalRow> rows =
        users.flatMap(
            block ->
                IteratorUtils.transformedIterator(
                    IntStream.range(0, block._1().length).iterator(),
                    k -> row(block._1(), block._2(), k, loss, true)));
    return of(uid, loss, rows, items, spark);
  }

  private static ALSModel of(
      String uid, RatingLoss loss, JavaRDD<InternalRow> users, Side items, SparkSession spark) {
    int width = items.weights.length / items.ids.length;
    StructType schema =
        new StructType()
            .add("id", DataTypes.IntegerType, false)
            .add("features", DataTypes.createArrayType(DataTypes.FloatType, false), true);
    return new ALSModel(
        uid,
        loss.hasBiases() ? width + 1 : width,
        InternalRows.toTable(spark, users, schema),
        InternalRows.toTable(spark, factors(spark, loss, items, false), schema));
  }

  private static JavaRDD<InternalRow> factors(
      SparkSession spark, RatingLoss loss, Side side, boolean areUsers) {
    JavaSparkContext context = JavaSparkContext.fromSparkContext(spark.sparkContext());
    // The context cleaner frees them with the model.
    Broadcast<int[]> ids = context.broadcast(side.ids);
    Broadcast<float[]> weights = context.broadcast(side.weights);

    int numPartitions =
        Math.max(context.defaultParallelism(), side.weights.length / WEIGHTS_PER_PARTITION);
    long count = side.ids.length;
    return GroupedRdd.mapPartitions(
        context.parallelize(Collections.nCopies(numPartitions, 0), numPartitions),
        (p, unused) ->
            IteratorUtils.transformedIterator(
                IntStream.range(
                        (int) (count * p / numPartitions), (int) (count * (p + 1) / numPartitions))
                    .iterator(),
                k -> row(ids.value(), weights.value(), k, loss, areUsers)));
  }

  private static InternalRow row(
      int[] ids, float[] weights, int k, RatingLoss loss, boolean isUser) {
    int width = weights.length / ids.length;
    float[] own = Arrays.copyOfRange(weights, k * width, (k + 1) * width);
    for (int f = 0; !loss.hasBiases() && f < width; f++) {
      own[f] *= (float) Math.sqrt(loss.unit());
    }
    return new GenericInternalRow(
        new Object[] {
          ids[k],
          UnsafeArrayData.fromPrimitiveArray(loss.hasBiases() ? withBias(own, loss, isUser) : own)
        });
  }

  private static float[] withBias(float[] weights, RatingLoss loss, boolean isUser) {
    int rank = weights.length - 1;
    float[] factors = new float[rank + 2];
    for (int f = 0; f < rank; f++) {
      factors[f] = (float) (Math.sqrt(loss.unit()) * weights[f]);
    }
    double bias = loss.unit() * weights[rank];
    factors[rank] = isUser ? (float) (loss.mean() + bias) : 1;
    factors[rank + 1] = isUser ? 1 : (float) bias;
    return factors;
  }
}
