package dev.triptych.core.plan;

/**
 * What the cluster offers a fit.
 *
 * @param ownsSlots whether no other job can take a slot between the tasks of one run
 * @param numSlots tasks that run at the same time
 */
public record Resources(boolean isLocal, boolean ownsSlots, int numSlots, long driverHeapBytes) {
  /** Returns true if this many weight vectors fit in a share of the driver's heap. */
  boolean fits(double numVectors, int numWeights, double share) {
    return numVectors * Double.BYTES * numWeights < share * (double) driverHeapBytes;
  }
}
