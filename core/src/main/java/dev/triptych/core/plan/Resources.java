package dev.triptych.core.plan;

/**
 * What the cluster offers a fit.
 *
 * @param ownsSlots whether the tasks of a run can expect to get their slots at once
 * @param numSlots tasks that run at the same time
 * @param linkBytesPerSecond between two executors, in each direction
 * @param maxResultBytes of one job
 */
public record Resources(
    boolean isLocal,
    boolean ownsSlots,
    int numSlots,
    long driverHeapBytes,
    int numExecutors,
    int slotsPerExecutor,
    long executorHeapBytes,
    double linkBytesPerSecond,
    long maxResultBytes) {
  /** 1 Gbit/s. Assuming too slow a link costs little, and too fast a link much. */
  public static final double DEFAULT_LINK = 1.25e8;

  /** Describes a cluster with Spark's default limit on results. */
  public Resources(
      boolean isLocal,
      boolean ownsSlots,
      int numSlots,
      long driverHeapBytes,
      int numExecutors,
      int slotsPerExecutor,
      long executorHeapBytes,
      double linkBytesPerSecond) {
    this(
        isLocal,
        ownsSlots,
        numSlots,
        driverHeapBytes,
        numExecutors,
        slotsPerExecutor,
        executorHeapBytes,
        linkBytesPerSecond,
        1L << 30);
  }

  /** Describes one executor with the driver's heap. */
  public Resources(boolean isLocal, boolean ownsSlots, int numSlots, long driverHeapBytes) {
    this(isLocal, ownsSlots, numSlots, driverHeapBytes, 1, numSlots, driverHeapBytes, DEFAULT_LINK);
  }

  /** Returns a simulated cluster. Its memory is ample, and its links are assumed to be as these. */
  public Resources simulated(int slots, int slotsPerHost) {
    long ample = 1L << 50;
    return new Resources(
        false,
        false,
        slots,
        ample,
        (slots - 1) / slotsPerHost + 1,
        slotsPerHost,
        ample,
        linkBytesPerSecond,
        ample);
  }

  /** Returns true if this many weight vectors fit in a share of the driver's heap. */
  boolean fits(double numVectors, int numWeights, double share) {
    return numVectors * Double.BYTES * numWeights < share * (double) driverHeapBytes;
  }
}
