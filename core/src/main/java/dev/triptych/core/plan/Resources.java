package dev.triptych.core.plan;

/**
 * What the cluster offers a fit.
 *
 * @param ownsSlots whether the tasks of a run can expect to get their slots at once
 * @param numSlots tasks that run at the same time
 * @param linkBytesPerSecond between two executors, in each direction
 * @param maxResultBytes of one job
 * @param speeds as reading the input has shown them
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
    long maxResultBytes,
    boolean isLinkMeasured,
    ExecutorSpeeds speeds) {
  /** 1 Gbit/s. Assuming too slow a link costs little, and too fast a link much. */
  public static final double DEFAULT_LINK = 1.25e8;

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
        ample,
        false,
        ExecutorSpeeds.EQUAL);
  }

  /** Rounds the speed to 0.3, 1, 3, 10 Gbit/s and so on, so that noise seldom changes a plan. */
  public Resources withMeasuredLink(double bytesPerSecond) {
    long halfDecades = Math.round(2 * Math.log10(bytesPerSecond / DEFAULT_LINK));
    double gigabits =
        Math.pow(10, (double) Math.floorDiv(halfDecades, 2)) * (halfDecades % 2 == 0 ? 1 : 3);
    return new Resources(
        isLocal,
        ownsSlots,
        numSlots,
        driverHeapBytes,
        numExecutors,
        slotsPerExecutor,
        executorHeapBytes,
        gigabits / 8e-9,
        maxResultBytes,
        true,
        speeds);
  }

  /** Returns true if this many weight vectors fit in a share of the driver's heap. */
  boolean fits(double numVectors, int numWeights, double share) {
    return numVectors * Double.BYTES * numWeights < share * (double) driverHeapBytes;
  }
}
