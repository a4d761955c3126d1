package dev.triptych.core.plan;

/** Creates resources with Spark's default limit on results and a link that was not measured. */
final class Machines {
  private Machines() {}

  /** Describes one executor with the driver's heap. */
  static Resources single(boolean isLocal, boolean ownsSlots, int numSlots, long heapBytes) {
    return cluster(
        isLocal, ownsSlots, numSlots, heapBytes, 1, numSlots, heapBytes, Resources.DEFAULT_LINK);
  }

  static Resources cluster(
      boolean isLocal,
      boolean ownsSlots,
      int numSlots,
      long driverHeapBytes,
      int numExecutors,
      int slotsPerExecutor,
      long executorHeapBytes,
      double linkBytesPerSecond) {
    return new Resources(
        isLocal,
        ownsSlots,
        numSlots,
        driverHeapBytes,
        numExecutors,
        slotsPerExecutor,
        executorHeapBytes,
        linkBytesPerSecond,
        1L << 30,
        false,
        ExecutorSpeeds.EQUAL);
  }
}
