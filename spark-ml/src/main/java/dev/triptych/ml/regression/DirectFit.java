package dev.triptych.ml.regression;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.family.linear.GramPlan;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.ml.DatasetRows;
import dev.triptych.ml.DatasetStatistics;
import dev.triptych.ml.Fit;
import dev.triptych.spark.rdd.Broadcasts;
import dev.triptych.spark.rdd.HeapReservation;
import java.util.function.Function;
import org.apache.spark.SparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.ml.param.shared.HasFitIntercept;
import org.apache.spark.ml.param.shared.HasRegParam;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a direct solver on the driver, with one Spark job over the cached rows for each pass. */
final class DirectFit {
  private static final Logger LOG = LoggerFactory.getLogger(DirectFit.class);

  private DirectFit() {}

  /**
   * Returns the solver's estimate, and logs its warning.
   *
   * @param hasOffsets whether the last feature of the rows is an offset
   */
  static <E extends HasFitIntercept & HasRegParam> Estimate run(
      E params, DatasetRows rows, boolean hasOffsets, Function<RegressionRows, Estimate> solver) {
    DatasetStatistics statistics = rows.orEmpty().statistics();
    InvalidInputException.require(
        statistics.numRows() > 0,
        "%s: Sum of weights cannot be zero; expected at least one row with a positive weight",
        params.uid());
    // Counted in the rows, because a column's metadata can be wrong.
    int numFeatures = statistics.numFeatures() - (hasOffsets ? 1 : 0);
    if (!params.getFitIntercept() && params.getRegParam() > 0) {
      Fit.warnOfConstantFeatures(params.uid(), statistics.features(), numFeatures);
    }
    GramPlan plan = rows.gramPlan();
    SparkContext spark = rows.blocks().context();
    Estimate estimate;
    try (HeapReservation unused = new HeapReservation(plan.solverBytes())) {
      estimate =
          solver.apply(
              new RegressionRows(
                  numFeatures,
                  statistics.features(),
                  statistics.labels(),
                  plan.numBands().value(),
                  (derived, pass, length) -> sum(spark, rows, derived, pass, length)));
    }
    if (estimate.warning() != null) {
      LOG.warn("{}: {}", params.uid(), estimate.warning());
    }
    return estimate;
  }

  private static double[] sum(
      SparkContext spark,
      DatasetRows rows,
      DerivedColumns derived,
      RegressionRows.Pass pass,
      int length) {
    long bytes = (long) Double.BYTES * length;
    int[] positions = derived.positions();
    double[] constants = derived.constants();
    Broadcast<double[][]> coefficients = Broadcasts.of(spark, derived.coefficients());
    return Broadcasts.destroyAfter(
        coefficients,
        () ->
            rows.summarize(
                blocks -> {
                  // A square Gram matrix takes more than the two results that are reserved anyway.
                  try (HeapReservation unused = new HeapReservation(bytes)) {
                    return pass.over(
                        new DerivedColumns(positions, coefficients.value(), constants), blocks);
                  }
                },
                (sum, other) -> {
                  Kernels.axpy(1, other, 0, sum, 0, sum.length);
                  return sum;
                },
                bytes));
  }
}
