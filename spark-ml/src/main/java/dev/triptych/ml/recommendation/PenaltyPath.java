package dev.triptych.ml.recommendation;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.ratings.HeldOutRanking;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.spark.data.RatingMatrix;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.spark.rdd.Broadcasts;
import dev.triptych.sync.AlternatingLeastSquares;
import dev.triptych.sync.AlternatingTrainer;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.function.DoubleUnaryOperator;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;

/** Scores penalties of implicit feedback by NDCG. Each continues from the factors of the last. */
final class PenaltyPath implements DoubleUnaryOperator {
  private static final int ITERATIONS = 4;
  private static final long MAX_HELD_OUT = 20_000;
  private static final int MIN_USERS = 20;

  private final RatingProblem problem;
  private float[] items = {};

  PenaltyPath(RatingProblem problem) {
    this.problem = problem;
  }

  /** Runs Spark jobs. Returns NaN for very few users, or more than the driver can hold. */
  @Override
  public double applyAsDouble(double regParam) {
    AlternatingTrainer.Rows rows =
        problem.split(Math.min(MAX_HELD_OUT, problem.table.numRatings() / 10));
    JavaRDD<ExampleBlock> byItem = rows.byItem();
    JavaRDD<ExampleBlock> heldOut = rows.validation();
    if (byItem == null || heldOut == null) {
      return Double.NaN;
    }
    RatingLoss loss = RatingLoss.ofMllib(true, problem.als.getAlpha(), regParam);
    ItemFactors model = problem.itemFactors(loss, problem.als.getRank());
    int iterations = ITERATIONS;
    if (items.length == 0) {
      items =
          AlternatingLeastSquares.floats(
              new SplittableRandom(problem.als.getSeed())
                  .doubles(model.numParameters(), -0.1, 0.1)
                  .toArray());
      iterations *= 2;
    }
    AlternatingLeastSquares solver = new AlternatingLeastSquares(loss, model.rank());
    for (int k = 0; k < iterations; k++) {
      items = solver.solve(byItem, solver.solve(rows.byUser(), items));
    }
    return ndcg(model, RatingMatrix.withContext(rows.byUser(), heldOut));
  }

  private double ndcg(ItemFactors model, JavaRDD<ExampleBlock> users) {
    Broadcast<double[]> shared =
        JavaSparkContext.fromSparkContext(users.context())
            .broadcast(AlternatingLeastSquares.doubles(items));
    JavaRDD<double[]> parts =
        users.map(
            block -> {
              double[] each =
                  block.numRows() == 0
                      ? new double[0]
                      : HeldOutRanking.ndcg(model, block, shared.value());
              return new double[] {Arrays.stream(each).sum(), each.length};
            });
    double[] sums = Broadcasts.destroyAfter(shared, () -> SnapshotEvaluator.total(parts, 2));
    return sums[1] < MIN_USERS ? Double.NaN : sums[0] / sums[1];
  }
}
