package dev.triptych.core.plan;

import dev.triptych.core.training.EarlyStopping;

/**
 * How a run is validated; see {@link dev.triptych.core.training.EarlyStopping}.
 *
 * @param isOnDriver whether the driver holds the rows. Otherwise each check is a Spark job, for
 *     which long-running synchronous tasks leave no slot
 * @param patience of the main run, in epochs; infinite if a target or a comparison ends it
 * @param objectiveStride the trace estimates the objective from one row in this many
 */
public record ValidationPlan(
    long numRows, boolean isOnDriver, double patience, int objectiveStride) {
  /** An iteration of L-BFGS gains less than an epoch of mini-batches. */
  public static final double LBFGS_PATIENCE = 10;

  /**
   * Validation rows outside the most common class that can show a model to be useless. With 50, a
   * calibrated model of AUC 0.7 loses to a constant in under 1% of the splits; with 10, in 12%.
   */
  public static final double AMPLE_MINORITY = 50;

  static final double MIN_MINORITY = 10;
  private static final int MAX_STRIDE = 64;
  private static final int MIN_ESTIMATING_ROWS = 2048;

  /** Twice the default's limit, since the held-out rows can be longer than the others. */
  private static final long MAX_DRIVER_VALUES = 1 << 23;

  static final long MAX_DEFAULT_VALUES = MAX_DRIVER_VALUES / 2;

  /** The size of the validation rows. */
  public record Size(long numRows, long numStored) {
    /**
     * Returns true if the driver has room for them, and evaluates them in about a Spark job's time.
     */
    public boolean fitsDriver() {
      return numStored <= MAX_DRIVER_VALUES;
    }
  }

  /** Returns false if the validation loss rests on a few rows of rare classes. */
  public static boolean canRank(double minoritySize, long numRows) {
    return Math.rint(minoritySize) >= Math.min(MIN_MINORITY, (double) numRows / 10);
  }

  static ValidationPlan of(Request request, Workload work, Size size) {
    long pass = work.data().numStored() * work.objective().model().parametersPerFeature();
    double patience =
        request.method().family().drawsMiniBatches()
            ? work.family().patience(CostModel.isLongPass(pass))
            : LBFGS_PATIENCE;

    boolean hasOtherEnd =
        !request.validationRequest().canOverfit()
            && !ModelFamily.metricOf(work.objective().model()).isRanking()
            && (request.output().isScored() || request.validationRequest().target() != null);
    return new ValidationPlan(
        size.numRows,
        size.fitsDriver(),
        hasOtherEnd ? Double.POSITIVE_INFINITY : patience,
        patience <= EarlyStopping.USUAL_PATIENCE && !work.isConvex()
            ? stride(request, work.data().numRows())
            : 1);
  }

  /**
   * Only convex fits act on the objective, and a pass for every point costs up to half an epoch.
   */
  static int stride(Request request, long numRows) {
    return request.limits().target() != null
        ? 1
        : (int) Math.max(1, Math.min(MAX_STRIDE, numRows / MIN_ESTIMATING_ROWS));
  }
}
