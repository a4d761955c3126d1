package dev.triptych.core.plan;

import dev.triptych.core.model.ItemFactors;

/**
 * Estimates the time of an epoch of replicas, from which their number, cores, mini-batch and
 * exchanges follow. Times are in nanoseconds on one core of a current server.
 *
 * @param perValue the gradient of one stored value
 * @param perPart what each core adds to a step, whatever its share of the mini-batch
 */
public record ReplicaCosts(
    Method.Family family,
    long numRows,
    long numStored,
    int numFeatures,
    int width,
    double perValue,
    double perPart,
    Resources resources) {
  /** Waking a core twice, and the imbalance between the cores. */
  private static final double BARRIERS = 1.5e5;

  /** Rounding, summing or copying one weight. */
  private static final double PER_WEIGHT = 1.5;

  /** The round trips of an exchange. */
  private static final double LATENCY = 2e6;

  /** Scheduling and validation in each epoch, which grow with the root of the replicas. */
  private static final double PER_REPLICA = 3e7;

  /** A core's share of a step takes at least this many times its overhead. */
  private static final double MIN_EFFICIENCY = 4;

  /** Exchanges may take this share of the computing time. */
  private static final double COMMUNICATION_SHARE = 0.15;

  /** In each epoch. With fewer, the replicas drift apart and need more epochs. */
  static final double MIN_EXCHANGES = 8;

  private static final double MAX_EXCHANGES = 64;

  /** The further epochs that each doubling of the replicas costs. */
  private static final double EPOCHS_PER_DOUBLING = 0.2;

  /** Copies of the weights besides one gradient per core: state, messages and snapshots. */
  private static final int VECTORS = 14;

  private static final double HEAP_SHARE = 0.75;

  /** The traffic of servers on executors, with their backups, relative to one in the driver. */
  private static final double SPREAD_TRAFFIC = 1.25;

  /** Waiting for the backups in each message. */
  private static final double BACKUP_LATENCY = 5e5;

  /** In each epoch with servers on executors, for validating in Spark jobs. */
  private static final double SPREAD_OVERHEAD = 5e8;

  static ReplicaCosts of(Method.Family family, Layout.Input input, Resources resources) {
    int width = input.weightsPerFeature();
    boolean isDense = !isSparse(input.numRows(), input.numStored(), input.numFeatures());
    return new ReplicaCosts(
        family,
        input.numRows(),
        input.numStored(),
        input.numFeatures(),
        width,
        width == 1 ? 8 : 40 + width / 5.0,
        BARRIERS + (isDense ? PER_WEIGHT * input.numFeatures() * width : 0),
        resources);
  }

  /**
   * Every rating adds to its user's normal equations, and implicit feedback needs a Gram matrix.
   */
  static ReplicaCosts ofRatings(
      Method.Family family,
      ItemFactors model,
      long numUsers,
      long numRatings,
      Resources resources) {
    int width = model.parametersPerFeature();
    return new ReplicaCosts(
        family,
        numUsers,
        numRatings,
        model.numFeatures(),
        width,
        40 + width * (double) width / 2,
        BARRIERS + (model.loss().isImplicit() ? model.numParameters() * (width / 4.0) : 0),
        resources);
  }

  ReplicaCosts inMode(Method.Family other) {
    return new ReplicaCosts(
        other, numRows, numStored, numFeatures, width, perValue, perPart, resources);
  }

  static boolean isSparse(long numRows, long numStored, int numFeatures) {
    return (double) numStored
        <= MachineFamily.MAX_EMBEDDING_DENSITY * (double) numRows * numFeatures;
  }

  double numWeights() {
    return (double) numFeatures * width;
  }

  private double perRow() {
    return perValue * (double) Math.max(1, numStored) / (double) numRows;
  }

  /**
   * Returns the cores that a replica can keep busy and has the memory for; 0 if it does not fit.
   */
  int cores(int numReplicas) {
    double step = perRow() * (double) numRows / numReplicas / FlexibleSteps.STEPS_PER_EPOCH;
    double useful = Math.min(step / (MIN_EFFICIENCY * perPart), (double) numRows / numReplicas);
    int granted = resources.slotsPerExecutor() / perExecutor(numReplicas);
    return Math.min(coresInHeap(numReplicas), (int) Math.max(1, Math.min(useful, granted)));
  }

  private int coresInHeap(int numReplicas) {
    double bytes = HEAP_SHARE * (double) resources.executorHeapBytes() / perExecutor(numReplicas);
    return (int) Math.max(0, bytes / (Double.BYTES * numWeights()) - VECTORS);
  }

  boolean areLimitedByHeap(int numReplicas) {
    return cores(numReplicas) == coresInHeap(numReplicas);
  }

  private int perExecutor(int numReplicas) {
    return (numReplicas - 1) / resources.numExecutors() + 1;
  }

  double executorBytes(int numReplicas, int cores) {
    return perExecutor(numReplicas) * (VECTORS + cores) * Double.BYTES * numWeights();
  }

  /** Returns the mini-batch beyond which the cores would gain little. */
  double ampleBatch(int cores, boolean hasPenalty) {
    return 4
        * MIN_EFFICIENCY
        * (cores * perPart + (hasPenalty ? PER_WEIGHT * numWeights() : 0))
        / perRow();
  }

  /** Returns the float32 copies of the weights that all processes together send in one exchange. */
  double copiesSent(int numReplicas) {
    return resources.isLocal()
        ? 0
        : family.usesServers()
            ? 1.25 * numReplicas
            : family.isSync() ? 2.0 * (numReplicas - 1) : numReplicas;
  }

  /** Returns true if the driver's link would slow these replicas enough to move the servers. */
  boolean spreadsServers(int numReplicas) {
    return family.usesServers()
        && spreadsServers(
            numReplicas,
            Math.max(1, cores(numReplicas)),
            MIN_EXCHANGES,
            copiesSent(numReplicas) / numReplicas * Float.BYTES * numWeights());
  }

  /** The same for senders that each exchange so many messages of this size in an epoch. */
  boolean spreadsServers(int numSenders, int cores, double numMessages, double bytesEach) {
    double onDriver = 1e9 * numSenders * numMessages * bytesEach / resources.linkBytesPerSecond();
    double spread =
        onDriver * SPREAD_TRAFFIC / Math.min(numSenders, resources.numExecutors())
            + BACKUP_LATENCY * numMessages
            + SPREAD_OVERHEAD;
    return onDriver > Math.max(spread, COMMUNICATION_SHARE * computing(numSenders, cores));
  }

  private double exchange(int numReplicas) {
    double onBusiestLink =
        copiesSent(numReplicas)
            / (!family.usesServers()
                ? numReplicas
                : spreadsServers(numReplicas) ? numReplicas / SPREAD_TRAFFIC : 1);
    return LATENCY
        + numWeights()
            * (4 * PER_WEIGHT + 1e9 * onBusiestLink * Float.BYTES / resources.linkBytesPerSecond());
  }

  private double computing(int numReplicas, int cores) {
    return perRow() * (double) numRows / numReplicas / cores;
  }

  double exchangesPerEpoch(int numReplicas, int cores) {
    double affordable = COMMUNICATION_SHARE * computing(numReplicas, cores) / exchange(numReplicas);
    return Math.rint(Math.max(MIN_EXCHANGES, Math.min(MAX_EXCHANGES, affordable)));
  }

  /** Returns the time for the progress that one replica makes in an epoch. */
  double epoch(int numReplicas) {
    int cores = Math.max(1, cores(numReplicas));
    return (1 + EPOCHS_PER_DOUBLING * Math.log(numReplicas) / Math.log(2))
        * (computing(numReplicas, cores)
            + exchangesPerEpoch(numReplicas, cores) * exchange(numReplicas)
            + (spreadsServers(numReplicas) ? SPREAD_OVERHEAD : 0)
            + PER_REPLICA * Math.sqrt(numReplicas));
  }
}
