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
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;

/**
 * Alternating least squares (Zhou et al. 2008; Hu, Koren, Volinsky 2008). Each half of an iteration
 * is one Spark job: it broadcasts the factors of one side, and collects those of the other. The
 * ratings are never shuffled again. Internal; public for the estimator.
 */
public record AlternatingLeastSquares(RatingLoss loss, int rank, int maxIterations)
    implements Serializable {
  /** Beside biases, small factors grow toward the strongest patterns first, which overfits less. */
  private static final double LENGTH_WITH_BIASES = 0.03;

  private static final double PATIENCE = 3;

  /**
   * The weights of all users and of all items, in the order of their numbers.
   *
   * @param error the mean squared validation error; 0 without validation
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Result(RatingLoss loss, float[] users, float[] items, double error) {}

  /**
   * Trains on {@link dev.triptych.core.data.RatingRows} whose partitions hold consecutive rows.
   *
   * @param validation null, or other ratings by user, whose error chooses the result
   */
  public Result train(
      JavaRDD<ExampleBlock> byUser,
      JavaRDD<ExampleBlock> byItem,
      InitialFactors ofUsers,
      InitialFactors ofItems,
      @Nullable JavaRDD<ExampleBlock> validation) {
    double length = initialLength();
    float[] start = ofItems.draw(loss.width(rank), length);
    // Items are solved first, and would lose their known factors to new users with random ones.
    UnaryOperator<float[]> known = ofUsers.known();
    float[] users =
        known == null
            ? ofUsers.draw(loss.width(rank), length)
            : known.apply(solve(byUser, loss, rank, start));
    Result best = new Result(loss, users, start, Double.POSITIVE_INFINITY);
    List<EarlyStopping.Check> checks = new ArrayList<>();
    for (int k = 1; k <= maxIterations && !EarlyStopping.isOver(checks, PATIENCE, 0); k++) {
      float[] items = solve(byItem, loss, rank, users);
      users = solve(byUser, loss, rank, items);
      double error = validation == null ? 0 : meanSquaredError(validation, users, items);
      if (validation != null) {
        checks.add(
            new EarlyStopping.Check(
                new Progress(k, 0, k, 0), new Validation(error / 2, Math.sqrt(error))));
      }
      best = error > best.error ? best : new Result(loss, users, items, error);
    }
    return best;
  }

  /**
   * Makes one more iteration, on ratings that include the held-out ones. Otherwise a user or item
   * whose only rating was held out would have no factors.
   */
  public Result complete(
      Result trained,
      JavaRDD<ExampleBlock> byUser,
      JavaRDD<ExampleBlock> byItem,
      InitialFactors ofItems) {
    // Zero is a fixed point for an item and a user that have only each other.
    int width = loss.width(rank);
    float[] start = ofItems.draw(width, initialLength());
    for (int at = 0; at < start.length; at += width) {
      if (!isZero(trained.items, at, width)) {
        System.arraycopy(trained.items, at, start, at, width);
      }
    }
    float[] items = solve(byItem, loss, rank, solve(byUser, loss, rank, start));
    return new Result(loss, solve(byUser, loss, rank, items), items, trained.error);
  }

  private static boolean isZero(float[] values, int from, int length) {
    return IntStream.range(from, from + length).allMatch(j -> values[j] == 0);
  }

  private double initialLength() {
    return loss.hasBiases() ? LENGTH_WITH_BIASES : 1;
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

  private double meanSquaredError(JavaRDD<ExampleBlock> byUser, float[] users, float[] items) {
    Broadcast<float[][]> shared =
        JavaSparkContext.fromSparkContext(byUser.context()).broadcast(new float[][] {users, items});
    JavaRDD<double[]> parts =
        byUser.map(
            block ->
                new double[] {
                  squaredErrors(block, shared.value()[0], shared.value()[1]),
                  (double) block.numStored()
                });
    double[] sums = Broadcasts.destroyAfter(shared, () -> SnapshotEvaluator.total(parts, 2));
    require(
        sums[1] > 0,
        "%s: expected ratings of users and items that the training rows have, got none; hold out more ratings",
        Setting.VALIDATION);
    return sums[0] / sums[1];
  }

  private double squaredErrors(ExampleBlock block, float[] users, float[] items) {
    double sum = 0;
    for (int row = 0; row < block.numRows(); row++) {
      for (int k = 0; k < block.rowLength(row); k++) {
        double error =
            loss.predict(users, (int) block.label(row), items, block.columnAt(row, k), rank)
                - block.valueAt(row, k);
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
