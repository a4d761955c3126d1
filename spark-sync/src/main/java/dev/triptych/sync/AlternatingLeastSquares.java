package dev.triptych.sync;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.ratings.ItemFactors;
import dev.triptych.core.family.ratings.RatingLoss;
import dev.triptych.core.family.ratings.RatingSolver;
import dev.triptych.core.family.ratings.RatingSolverSetup;
import dev.triptych.core.metrics.Validation;
import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.data.RatingMatrix;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.spark.evaluate.ValidationRows;
import dev.triptych.spark.rdd.Broadcasts;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.worker.HostClock;
import dev.triptych.spark.worker.Pacer;
import java.io.Serializable;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleBinaryOperator;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * The steps of alternating least squares (Zhou et al. 2008; Hu, Koren, Volinsky 2008), on {@link
 * dev.triptych.core.data.RatingRows} with one partition of consecutive rows per worker. Each is one
 * Spark job: it broadcasts the factors of one side, and collects those of the other. The ratings
 * are never shuffled again. Internal; public for the estimator.
 */
public record AlternatingLeastSquares(RatingLoss loss, int rank) implements Serializable {
  /** Beside biases, small factors grow toward the strongest patterns first, which overfits less. */
  private static final double LENGTH_WITH_BIASES = 0.03;

  /** What a worker has solved, and when. A plain class, for Kryo. */
  static final class Part implements Serializable {
    private static final long serialVersionUID = 1L;

    final long arrived = HostClock.nanos();
    final List<float[]> weights = new ArrayList<>();
    double[] sums = {};
    long ready;
    long done;
  }

  /** Returns the best weights of all rows, given those of the columns; a Spark job. */
  public float[] solve(JavaRDD<ExampleBlock> rows, float[] others) {
    return weights(solve(rows, others, Stragglers.none(), 0));
  }

  List<Part> solve(JavaRDD<ExampleBlock> rows, float[] others, Stragglers stragglers, long step) {
    Broadcast<Factors> shared = Factors.broadcast(rows, others);
    JavaRDD<Part> solved =
        GroupedRdd.mapPartitions(
            rows,
            (worker, blocks) -> {
              Part part = new Part();
              RatingSolver solver = shared.value().solver(this);
              part.ready = HostClock.nanos();
              long begin = System.nanoTime();

              blocks.forEachRemaining(block -> part.weights.add(solver.solveAll(block)));
              new Pacer(stragglers, worker, 0.5).finish(step, begin);
              part.sums = solver.sums();
              part.done = HostClock.nanos();
              return List.of(part).iterator();
            });
    return Broadcasts.destroyAfter(
        shared,
        () ->
            WatchedJob.run(
                JavaSparkContext.fromSparkContext(rows.context()),
                "least squares",
                () -> Collect.toList(solved)));
  }

  /** Returns the best weights of each block's users, with the number of its first. Runs no job. */
  public JavaPairRDD<Integer, float[]> solveOnExecutors(
      JavaRDD<ExampleBlock> byUser, float[] items) {
    // The context cleaner frees it with the result.
    Broadcast<Factors> shared = Factors.broadcast(byUser, items);
    return byUser.mapToPair(
        block -> new Tuple2<>((int) block.label(0), shared.value().solver(this).solveAll(block)));
  }

  static float[] weights(List<Part> parts) {
    List<float[]> blocks = parts.stream().flatMap(part -> part.weights.stream()).toList();
    FloatBuffer all = FloatBuffer.allocate(blocks.stream().mapToInt(block -> block.length).sum());
    blocks.forEach(all::put);
    return all.array();
  }

  /** Draws the first factors of a side. */
  float[] draw(InitialFactors side) {
    float[] factors = drawSigned(side);
    for (int j = 0; loss.isNonnegative() && j < factors.length; j++) {
      factors[j] = Math.abs(factors[j]);
    }
    return factors;
  }

  /** Draws them as MLlib does, which ignores a constraint until it solves for the first items. */
  float[] drawSigned(InitialFactors side) {
    return side.draw(loss.width(rank), loss.hasBiases() ? LENGTH_WITH_BIASES : 1);
  }

  /**
   * Redraws the items that had no rating. Zero is a fixed point for an item and a user that have
   * only each other.
   */
  float[] withUnratedDrawn(float[] items, InitialFactors ofItems) {
    int width = loss.width(rank);
    float[] start = draw(ofItems);
    for (int at = 0; at < start.length; at += width) {
      if (IntStream.range(at, at + width).anyMatch(j -> items[j] != 0)) {
        System.arraycopy(items, at, start, at, width);
      }
    }
    return start;
  }

  /** Returns the error on other ratings; see {@link #sum}. */
  Validation validate(
      JavaRDD<ExampleBlock> training,
      JavaRDD<ExampleBlock> others,
      float @Nullable [] users,
      float[] items) {
    if (loss.isImplicit()) {
      return ValidationRows.evaluate(
          new ItemFactors(loss, items.length / rank, rank, 1),
          doubles(items),
          RatingMatrix.withContext(training, others));
    }
    double[] sums =
        sum(training, others, users, items, (predicted, rating) -> Math.pow(predicted - rating, 2));
    require(
        sums[1] > 0,
        "%s: expected ratings of users and items that the training rows have, got none; hold out more ratings",
        Setting.VALIDATION);
    return new Validation(sums[0] / sums[1] / 2, Math.sqrt(sums[0] / sums[1]));
  }

  /** A function of a prediction and its rating. */
  public interface Term extends DoubleBinaryOperator, Serializable {}

  /**
   * Returns the sum of a term over other ratings by user, and their number; a Spark job.
   *
   * @param users null to solve for them from the same blocks of the training ratings
   */
  public double[] sum(
      JavaRDD<ExampleBlock> training,
      JavaRDD<ExampleBlock> others,
      float @Nullable [] users,
      float[] items,
      Term term) {
    Broadcast<Factors[]> shared =
        JavaSparkContext.fromSparkContext(others.context())
            .broadcast(
                new Factors[] {
                  new Factors(items), new Factors(users == null ? new float[0] : users)
                });
    JavaRDD<double[]> parts =
        users != null
            ? others.map(block -> sum(null, block, shared.value(), term))
            : training.zip(others).map(both -> sum(both._1(), both._2(), shared.value(), term));
    return Broadcasts.destroyAfter(shared, () -> SnapshotEvaluator.total(parts, 2));
  }

  private double[] sum(
      @Nullable ExampleBlock training, ExampleBlock block, Factors[] sides, Term term) {
    double sum = 0;
    RatingSolver solver = training == null || block.numStored() == 0 ? null : sides[0].solver(this);
    for (int row = 0; row < block.numRows(); row++) {
      boolean solves = solver != null && block.rowLength(row) > 0;
      float[] users =
          solves
              ? floats(Objects.requireNonNull(solver).solve(Objects.requireNonNull(training), row))
              : sides[1].values;
      int user = solves ? 0 : (int) block.label(row);
      for (int k = 0; k < block.rowLength(row); k++) {
        double predicted = loss.predict(users, user, sides[0].values, block.columnAt(row, k), rank);
        sum += term.applyAsDouble(predicted, block.valueAt(row, k));
      }
    }
    return new double[] {sum, (double) block.numStored()};
  }

  public static double[] doubles(float[] values) {
    double[] doubles = new double[values.length];
    Arrays.setAll(doubles, j -> values[j]);
    return doubles;
  }

  public static float[] floats(double[] values) {
    float[] floats = new float[values.length];
    for (int j = 0; j < floats.length; j++) {
      floats[j] = (float) values[j];
    }
    return floats;
  }

  /** Travels as floats, from which each executor computes doubles and the Gram matrix once. */
  static final class Factors implements Serializable {
    private static final long serialVersionUID = 1L;

    private final float[] values;
    private transient @Nullable RatingSolverSetup setup;
    private transient @Nullable List<SharedSteps> stages;

    Factors(float[] values) {
      this.values = values;
    }

    static Broadcast<Factors> broadcast(JavaRDD<?> to, float[] values) {
      return JavaSparkContext.fromSparkContext(to.context()).broadcast(new Factors(values));
    }

    RatingSolver solver(AlternatingLeastSquares als) {
      synchronized (this) {
        if (stages == null) {
          setup = new RatingSolverSetup(als.loss, als.rank, values);
          stages = setup.stages().stream().map(SharedSteps::new).toList();
        }
      }
      stages.forEach(SharedSteps::complete);
      return Objects.requireNonNull(setup).newSolver();
    }
  }

  /** Independent steps that an executor's tasks divide among their own threads. */
  static final class SharedSteps {
    private final List<Step> steps;
    private final AtomicInteger unclaimed;

    SharedSteps(List<Runnable> steps) {
      this.steps = steps.stream().map(Step::new).toList();
      unclaimed = new AtomicInteger(steps.size());
    }

    /** Returns when all steps are done. Repeats those that failed in another task. */
    void complete() {
      for (int k = unclaimed.decrementAndGet(); k >= 0; k = unclaimed.decrementAndGet()) {
        steps.get(k).runOnce();
      }
      steps.forEach(Step::runOnce);
    }

    private static final class Step {
      private final Runnable work;
      private boolean isDone;

      Step(Runnable work) {
        this.work = work;
      }

      synchronized void runOnce() {
        if (!isDone) {
          work.run();
          isDone = true;
        }
      }
    }
  }
}
