package dev.triptych.sync;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.metrics.Validation;
import dev.triptych.core.model.RatingLoss;
import dev.triptych.core.model.RatingSolver;
import dev.triptych.core.training.EarlyStopping;
import dev.triptych.core.training.Progress;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.spark.rdd.Broadcasts;
import dev.triptych.spark.worker.WatchedJob;
import java.io.Serializable;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;

/**
 * Alternating least squares with MLlib's objective (Zhou et al. 2008; Hu, Koren, Volinsky 2008).
 * Each half of an iteration is one Spark job: it broadcasts the factors of one side, and collects
 * those of the other. The ratings are never shuffled again. Internal; public for the estimator.
 */
public record AlternatingLeastSquares(RatingLoss loss, int rank, int maxIterations, long seed) {
  /** Small factors grow toward the strongest patterns first, which overfits less. */
  private static final double INITIAL_SCALE = 0.01;

  private static final double PATIENCE = 3;

  /** The factors of all users and of all items, in the order of their numbers. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Result(float[] users, float[] items) {}

  /**
   * Trains on {@link dev.triptych.core.data.RatingRows} whose partitions hold consecutive rows.
   *
   * @param validation null, or other ratings by user, whose error chooses the result
   */
  public Result train(
      JavaRDD<ExampleBlock> byUser,
      JavaRDD<ExampleBlock> byItem,
      int numUsers,
      int numItems,
      @Nullable JavaRDD<ExampleBlock> validation) {
    Result latest = new Result(start(numUsers, seed), start(numItems, seed + 1));
    Result best = latest;
    double lowest = Double.POSITIVE_INFINITY;
    List<EarlyStopping.Check> checks = new ArrayList<>();
    for (int k = 1; k <= maxIterations && !EarlyStopping.isOver(checks, PATIENCE, 0); k++) {
      float[] items = solve(byItem, loss, rank, latest.users);
      latest = new Result(solve(byUser, loss, rank, items), items);
      double error = validation == null ? 0 : meanSquaredError(validation, latest, rank);
      if (validation != null) {
        checks.add(
            new EarlyStopping.Check(
                new Progress(k, 0, k, 0), new Validation(error / 2, Math.sqrt(error))));
      }
      if (error <= lowest) {
        lowest = error;
        best = latest;
      }
    }
    return best;
  }

  /** The first factor starts at 1, where it finds the mean rating of each item. */
  private float[] start(int count, long ofSide) {
    SplittableRandom random = new SplittableRandom(ofSide);

    float[] factors = new float[Math.multiplyExact(count, rank)];
    for (int j = 0; j < factors.length; j++) {
      factors[j] = j % rank == 0 ? 1 : (float) (INITIAL_SCALE * random.nextGaussian());
    }
    return factors;
  }

  /** Returns the best weights of all rows, given those of the columns; a Spark job. */
  public static float[] solve(
      JavaRDD<ExampleBlock> rows, RatingLoss loss, int rank, float[] others) {
    JavaSparkContext spark = JavaSparkContext.fromSparkContext(rows.context());
    Broadcast<Factors> shared = spark.broadcast(new Factors(others));
    JavaRDD<float[]> solved =
        rows.map(block -> new RatingSolver(loss, rank, shared.value().doubles()).solveAll(block));
    List<float[]> parts =
        Broadcasts.destroyAfter(
            shared, () -> WatchedJob.run(spark, "least squares", solved::collect));
    FloatBuffer all = FloatBuffer.allocate(parts.stream().mapToInt(part -> part.length).sum());
    parts.forEach(all::put);
    return all.array();
  }

  private static double meanSquaredError(JavaRDD<ExampleBlock> byUser, Result model, int rank) {
    Broadcast<float[][]> shared =
        JavaSparkContext.fromSparkContext(byUser.context())
            .broadcast(new float[][] {model.users, model.items});
    JavaRDD<double[]> parts =
        byUser.map(
            block ->
                new double[] {
                  squaredErrors(block, shared.value()[0], shared.value()[1], rank),
                  (double) block.numStored()
                });
    double[] sums = Broadcasts.destroyAfter(shared, () -> SnapshotEvaluator.total(parts, 2));
    require(
        sums[1] > 0,
        "%s: expected ratings of users and items that the training rows have, got none; hold out more ratings",
        Setting.VALIDATION);
    return sums[0] / sums[1];
  }

  private static double squaredErrors(ExampleBlock block, float[] users, float[] items, int rank) {
    double sum = 0;
    for (int row = 0; row < block.numRows(); row++) {
      int user = (int) block.label(row) * rank;
      for (int k = 0; k < block.rowLength(row); k++) {
        double error = -block.valueAt(row, k);
        int item = block.columnAt(row, k) * rank;
        for (int f = 0; f < rank; f++) {
          error += users[user + f] * items[item + f];
        }
        sum += error * error;
      }
    }
    return sum;
  }

  /** Travels as floats, which each executor widens once. */
  private static final class Factors implements Serializable {
    private static final long serialVersionUID = 1L;

    private final float[] values;
    private transient double @Nullable [] doubles;

    Factors(float[] values) {
      this.values = values;
    }

    synchronized double[] doubles() {
      if (doubles == null) {
        doubles = new double[values.length];
        Arrays.setAll(doubles, j -> values[j]);
      }
      return doubles;
    }
  }
}
