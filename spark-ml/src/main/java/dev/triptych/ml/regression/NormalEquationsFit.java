package dev.triptych.ml.regression;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.model.LeastSquaresSums;
import dev.triptych.ml.DatasetRows;
import dev.triptych.spark.rdd.HeapReservation;
import dev.triptych.spark.rdd.TreeReduction;
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.feature.Instance;
import org.apache.spark.ml.linalg.DenseVector;
import org.apache.spark.ml.optim.WeightedLeastSquares;
import org.apache.spark.ml.optim.WeightedLeastSquaresModel;
import org.apache.spark.ml.util.OptionalInstrumentation;
import org.apache.spark.rdd.EmptyRDD;
import scala.Function2;
import scala.reflect.ClassTag;
import scala.reflect.ClassTag$;

/**
 * Sums the normal equations over cached blocks, and hands them to MLlib's solver. Penalties,
 * singular equations and standard errors are therefore exactly MLlib's.
 *
 * @param hasOffsets whether the last feature of the rows is an offset
 */
record NormalEquationsFit(DatasetRows rows, boolean hasOffsets, int aggregationDepth) {

  /** Counts them in the rows, because a column's metadata can be wrong. */
  int numFeatures() {
    return Math.max(0, rows.statisticsOfAny().numFeatures() - (hasOffsets ? 1 : 0));
  }

  /** Gives each row of a block its target and weight. */
  interface Responses extends Serializable {
    void add(ExampleBlock block, LeastSquaresSums sums);
  }

  /** Fits the rows' own labels; a Spark job. */
  WeightedLeastSquaresModel solve(WeightedLeastSquares solver) {
    return solve(
        solver,
        (block, sums) -> {
          for (int row = 0; row < block.numRows(); row++) {
            sums.add(block, row, block.label(row), block.weight(row));
          }
        });
  }

  /** Fits other responses; a Spark job. */
  WeightedLeastSquaresModel solve(WeightedLeastSquares solver, Responses responses) {
    long numRows = rows.statisticsOfAny().numRows();
    JavaRDD<ExampleBlock> blocks = rows.blocks();
    int width = numFeatures();
    long bytes = (long) Double.BYTES * LeastSquaresSums.startOf(width + 2);
    double[] total =
        numRows == 0
            ? new LeastSquaresSums(width).finish()
            : TreeReduction.reduce(
                blocks.mapPartitions(
                    each -> {
                      try (HeapReservation unused = new HeapReservation(3 * bytes)) {
                        LeastSquaresSums sums = new LeastSquaresSums(width);
                        each.forEachRemaining(block -> responses.add(block, sums));
                        return List.of(sums.finish()).iterator();
                      }
                    }),
                (sum, other) -> {
                  Kernels.axpy(1, other, 0, sum, 0, sum.length);
                  return sum;
                },
                bytes,
                aggregationDepth);
    return solver.fit(
        new Aggregated(blocks.context(), fields(total, numRows)),
        OptionalInstrumentation.create(NormalEquationsFit.class),
        aggregationDepth);
  }

  /** Returns the fields of the solver's private aggregator. */
  private Map<String, Object> fields(double[] sums, long numRows) {
    int numFeatures = numFeatures();
    int ones = LeastSquaresSums.startOf(numFeatures);
    int targets = LeastSquaresSums.startOf(numFeatures + 1);
    return Map.of(
        "initialized",
        true,
        "k",
        numFeatures,
        "count",
        numRows,
        "triK",
        ones,
        "aaSum",
        new DenseVector(Arrays.copyOf(sums, ones)),
        "aSum",
        new DenseVector(Arrays.copyOfRange(sums, ones, ones + numFeatures)),
        "wSum",
        sums[ones + numFeatures],
        "abSum",
        new DenseVector(Arrays.copyOfRange(sums, targets, targets + numFeatures)),
        "bSum",
        sums[targets + numFeatures],
        "bbSum",
        sums[targets + numFeatures + 1]);
  }

  /** Rows whose aggregate is known. Every overload of {@code treeAggregate} ends in this one. */
  private static final class Aggregated extends EmptyRDD<Instance> {
    private static final long serialVersionUID = 1L;

    private final Map<String, Object> fields;

    Aggregated(SparkContext spark, Map<String, Object> fields) {
      super(spark, ClassTag$.MODULE$.apply(Instance.class));
      this.fields = fields;
    }

    @Override
    public <U> U treeAggregate(
        U zero,
        Function2<U, Instance, U> add,
        Function2<U, U, U> merge,
        int depth,
        boolean endsOnExecutor,
        ClassTag<U> type) {
      try {
        for (Map.Entry<String, Object> field : fields.entrySet()) {
          FieldUtils.writeDeclaredField(zero, field.getKey(), field.getValue(), true);
        }
      } catch (IllegalAccessException | IllegalArgumentException e) {
        throw new IllegalStateException(
            "this version of Spark has an incompatible least-squares solver", e);
      }
      return zero;
    }
  }
}
