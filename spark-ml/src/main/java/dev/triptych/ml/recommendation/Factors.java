package dev.triptych.ml.recommendation;

import dev.triptych.core.Arguments;
import dev.triptych.core.family.fm.FactorizationMachine;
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

/** The users and items of a matrix factorization, in the units and the layout of a loss. */
record Factors(RatingLoss loss, Side users, Side items) {
  private static final int WEIGHTS_PER_PARTITION = 1 << 22;

  /** The {@code width} weights of each ID: its factors, followed by any bias. */
  @SuppressWarnings("ArrayRecordComponent")
  record Side(int[] ids, float[] weights, int width) {
    /**
     * Overwrites the usual start of those trained IDs that are among these ascending ones, and
     * returns it. A factor that is 0 for all of them keeps that start, because it could never grow.
     */
    float[] overwrite(int[] trained, float[] start) {
      int[] used =
          IntStream.range(0, width)
              .filter(
                  f -> IntStream.range(0, ids.length).anyMatch(k -> weights[k * width + f] != 0))
              .toArray();
      for (int number = 0; number < trained.length; number++) {
        int k = Arrays.binarySearch(ids, trained[number]);
        for (int u = 0; k >= 0 && u < used.length; u++) {
          start[number * width + used[u]] = weights[k * width + used[u]];
        }
      }
      return start;
    }

    /** Appends those of some ascending IDs that are missing here, because they had no rating. */
    Side plusUnrated(Side known) {
      int[] rated = Arrays.stream(ids).sorted().toArray();
      IntStream unrated = Arrays.stream(known.ids).filter(id -> Arrays.binarySearch(rated, id) < 0);
      int[] all = IntStream.concat(Arrays.stream(ids), unrated).toArray();
      float[] merged = known.overwrite(all, new float[Math.multiplyExact(all.length, width)]);
      System.arraycopy(weights, 0, merged, 0, weights.length);
      return new Side(all, merged, width);
    }
  }

  /** Converts the weights of {@link FactorizationMachine#ofRatings}, whose users come first. */
  static Factors of(FactorizationMachine machine, double[] weights, int[] users, int[] items) {
    Arguments.check(machine.hasLinear() || machine.offset() == 0, "a mean only beside biases");
    return new Factors(
        machine.hasLinear()
            ? RatingLoss.withBiases(machine.offset(), 1, 0)
            : RatingLoss.ofMllib(false, 0, 0),
        side(machine, weights, users, 0),
        side(machine, weights, items, users.length));
  }

  private static Side side(FactorizationMachine machine, double[] weights, int[] ids, int first) {
    int width = machine.parametersPerFeature();
    float[] own = new float[ids.length * width];
    for (int j = 0; j < own.length; j++) {
      own[j] = (float) weights[positionIn(machine, first * width + j)];
    }
    return new Side(ids, own, width);
  }

  /** Translates the position of a weight: in a machine, a bias precedes its factors. */
  static int positionIn(FactorizationMachine machine, int position) {
    int width = machine.parametersPerFeature();
    return machine.hasLinear() ? position - position % width + (position + 1) % width : position;
  }

  /**
   * Returns MLlib's model. It has no biases, so these become factors: (p, μ + b_u, 1)·(q, 1, b_i).
   */
  ALSModel model(String uid, SparkSession spark) {
    return model(uid, loss, rows(spark, loss, users, true), items, spark);
  }

  /** The same for cached blocks of users, each with its IDs and weights. */
  static ALSModel model(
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
    return model(uid, loss, rows, items, spark);
  }

  private static ALSModel model(
      String uid, RatingLoss loss, JavaRDD<InternalRow> users, Side items, SparkSession spark) {
    StructType schema =
        new StructType()
            .add("id", DataTypes.IntegerType, false)
            .add("features", DataTypes.createArrayType(DataTypes.FloatType, false), true);
    return new ALSModel(
        uid,
        loss.hasBiases() ? items.width + 1 : items.width,
        InternalRows.toTable(spark, users, schema),
        InternalRows.toTable(spark, rows(spark, loss, items, false), schema));
  }

  private static JavaRDD<InternalRow> rows(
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
