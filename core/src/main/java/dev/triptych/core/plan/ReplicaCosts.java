package dev.triptych.core.plan;

import dev.triptych.core.training.FactorCopy;
import dev.triptych.core.training.ModelReplica;
import dev.triptych.core.training.WeightTable;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the time of an epoch of replicas, from which their number, cores, mini-batch and
 * exchanges follow. Times are in nanoseconds on one core of a current server.
 *
 * @param numHiddenWeights see {@link ModelFamily#numHiddenWeights}
 * @param perValue the gradient of one stored value
 * @param perPart what each core adds to a step, whatever its share of the mini-batch
 * @param cacheBytes of all rows
 * @param hasSparseGradients whether the loss of a row depends on few of the weights
 * @param hasTable whether a replica is expected to keep a {@link WeightTable}
 * @param touched null if a round may change every weight
 */
public record ReplicaCosts(
    Method.Family family,
    long numRows,
    long numStored,
    int numFeatures,
    int width,
    long numHiddenWeights,
    double perValue,
    double perPart,
    Resources resources,
    long cacheBytes,
    boolean hasSparseGradients,
    boolean hasTable,
    @Nullable TouchedFeatures touched) {
  /** Waking a core twice, and the imbalance between the cores. */
  public static final double BARRIERS = 1.5e5;

  /** Rounding, summing or copying one weight. */
  private static final double PER_WEIGHT = 1.5;

  /** A row's three products with one hidden weight, and its share of the activations. */
  private static final double PER_HIDDEN_WEIGHT = 0.25;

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

  /** The same beyond four replicas. */
  private static final double EPOCHS_WITH_MOMENTUM = 0.05;

  private static final double HEAP_SHARE = 0.75;

  /** Per weight: a table, and float64 weights to evaluate. */
  private static final double TABLE_WITH_WEIGHTS = 16;

  /** Per weight of a message: its keys and values in two rounds, and the server's answer. */
  private static final double LOCAL_MESSAGE_BYTES = 36;

  /** The same where it is also reordered, rounded and encoded. */
  private static final double MESSAGE_BYTES = 80;

  /** The traffic of servers on executors, with their backups, relative to one in the driver. */
  private static final double SPREAD_TRAFFIC = 1.25;

  /** Waiting for the backups in each message. */
  private static final double BACKUP_LATENCY = 5e5;

  /** In each epoch with servers on executors, for validating in Spark jobs. */
  private static final double SPREAD_OVERHEAD = 5e8;

  static ReplicaCosts of(Request request, Layout.Input input, Resources resources) {
    // The objective is not known yet. Only flexible models are sure to have no default penalty.
    boolean mayPenalizeAll =
        !request.validationRequest().canOverfit() || request.validationRequest().isPenaltySet();
    int width = input.weightsPerFeature();
    boolean isDense = !isSparse(input.numRows(), input.numStored(), input.numFeatures());
    return new ReplicaCosts(
        request.method().family(),
        input.numRows(),
        input.numStored(),
        input.numFeatures(),
        width,
        input.numHiddenWeights(),
        width == 1 ? 8 : 40 + width / 5.0,
        BARRIERS
            + PER_WEIGHT
                * ((isDense ? (double) input.numFeatures() * width : 0)
                    + (double) input.numHiddenWeights()),
        resources,
        input.cacheBytes(),
        !isDense,
        !isDense
            && width > 1
            && input.numHiddenWeights() == 0
            && (!mayPenalizeAll || request.validationRequest().weightDecay() != null),
        isDense || mayPenalizeAll ? null : input.touched());
  }

  private ReplicaCosts with(Method.Family mode, Resources cluster) {
    return new ReplicaCosts(
        mode,
        numRows,
        numStored,
        numFeatures,
        width,
        numHiddenWeights,
        perValue,
        perPart,
        cluster,
        cacheBytes,
        hasSparseGradients,
        hasTable,
        touched);
  }

  ReplicaCosts inMode(Method.Family mode) {
    return with(mode, resources);
  }

  public static boolean isSparse(long numRows, long numStored, int numFeatures) {
    return (double) numStored <= CostModel.MAX_SPARSE_DENSITY * (double) numRows * numFeatures;
  }

  double numWeights() {
    return (double) numFeatures * width + (double) numHiddenWeights;
  }

  private double perRow() {
    return perValue * (double) Math.max(1, numStored) / (double) numRows
        + PER_HIDDEN_WEIGHT * (double) numHiddenWeights;
  }

  /** Returns the cores that a replica can keep busy and has the memory for; at least one. */
  int cores(int numReplicas) {
    double step = perRow() * (double) numRows / numReplicas / FlexibleSteps.STEPS_PER_EPOCH;
    double useful = Math.min(step / (MIN_EFFICIENCY * perPart), (double) numRows / numReplicas);
    int granted = resources.slotsPerExecutor() / perExecutor(numReplicas);
    return Math.min(coresInHeap(numReplicas), (int) Math.max(1, Math.min(useful, granted)));
  }

  private int coresInHeap(int numReplicas) {
    if (hasTable) {
      double room =
          HEAP_SHARE * (double) resources.executorHeapBytes() / perExecutor(numReplicas)
              - tableBytes(numReplicas) * numWeights();
      return (int) Math.max(1, room / FactorCopy.bytes(numFeatures, width - 1));
    }
    int gradients = Math.max(1, gradientsInHeap(numReplicas));
    return gradients >= numGradients(Integer.MAX_VALUE) ? Integer.MAX_VALUE : gradients;
  }

  boolean fitsHeap(int numReplicas) {
    return executorBytes(numReplicas, 1, hasTable)
        <= HEAP_SHARE * (double) resources.executorHeapBytes();
  }

  /** Returns the full gradients that a float64 replica has room for. */
  private int gradientsInHeap(int numReplicas) {
    double bytes = HEAP_SHARE * (double) resources.executorHeapBytes() / perExecutor(numReplicas);
    double vectors = bytes / (Double.BYTES * numWeights()) - numVectors(numReplicas);
    return (int) Math.max(0, vectors / vectorsPerGradient());
  }

  /** A core of a dense network also has its weights, their gradient and transposes in float32. */
  private double vectorsPerGradient() {
    return hasSparseGradients || numHiddenWeights == 0
        ? 1
        : 2 + 0.5 * (double) numHiddenWeights / numWeights();
  }

  /** Returns the copies of the weights besides the gradients: state, messages and one snapshot. */
  private double numVectors(int numReplicas) {
    return family.isSync() ? 7 : family.usesServers() ? 4 + 10 * sentShare(numReplicas) : 9;
  }

  private int numGradients(int cores) {
    return ModelReplica.numFullGradients(cores, hasSparseGradients, width);
  }

  /** Returns the fewest executors whose memory holds the rows beside a replica each. */
  int executorsForRows() {
    double heap = (double) resources.executorHeapBytes();
    double free = heap - MemoryPlan.SPARK_BYTES - executorBytes(1, cores(1), hasTable);
    return (int)
        Math.ceil(
            (double) cacheBytes
                / (MemoryPlan.CACHE_SHARE * Math.max(free, (1 - HEAP_SHARE) * heap)));
  }

  boolean areLimitedByHeap(int numReplicas) {
    return cores(numReplicas) == coresInHeap(numReplicas);
  }

  private int perExecutor(int numReplicas) {
    return (numReplicas - 1) / resources.numExecutors() + 1;
  }

  double executorBytes(int numReplicas, int cores, boolean keepsTable) {
    return perExecutor(numReplicas)
        * (keepsTable
            ? tableBytes(numReplicas)
                + cores * FactorCopy.bytes(numFeatures, width - 1) / numWeights()
            : (numVectors(numReplicas) + numGradients(cores) * vectorsPerGradient()) * Double.BYTES)
        * numWeights();
  }

  /** Returns the bytes per weight of a replica that keeps a table. */
  private double tableBytes(int numReplicas) {
    double velocity = numReplicas > FlexibleSteps.MAX_AVERAGED ? Double.BYTES : 0;
    if (!family.usesServers()) {
      return numReplicas == 1 ? TABLE_WITH_WEIGHTS : WeightTable.REPLICA_BYTES + velocity;
    }
    double messages =
        resources.isLocal()
            ? LOCAL_MESSAGE_BYTES * sentShare(numReplicas)
            : Float.BYTES + MESSAGE_BYTES * sentShare(numReplicas);
    return Math.max(TABLE_WITH_WEIGHTS, 2 * Float.BYTES + messages) + velocity;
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
            cores(numReplicas),
            MIN_EXCHANGES,
            copiesSent(numReplicas)
                / numReplicas
                * Float.BYTES
                * numWeights()
                * sentShare(numReplicas));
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

  /** Returns true if the size of a message depends on {@link #touched}. */
  public boolean sendsTouchedOnly() {
    return touched != null && !family.isAdaptiveGossip();
  }

  /**
   * Returns the share of the weights in the largest message. A ring sends those of all replicas.
   */
  private double sentShare(int numReplicas) {
    double rows = 1 / MIN_EXCHANGES / (family.isSync() ? 1 : numReplicas);
    return touched != null && sendsTouchedOnly() ? touched.share(rows, numStored, numFeatures) : 1;
  }

  /** Returns what an epoch of so many replicas could gain from free links and every executor. */
  double gainFromFreeLinks(int numReplicas) {
    ReplicaCosts free = with(family, resources.withMeasuredLink(1e15));
    return epoch(numReplicas)
        - Math.min(free.epoch(numReplicas), free.epoch(resources.numExecutors()));
  }

  private double exchange(int numReplicas) {
    double onBusiestLink =
        copiesSent(numReplicas)
            * sentShare(numReplicas)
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

  /** Returns the exchanges in an epoch that cost little time. A model may need more. */
  double affordableExchanges(int numReplicas, int cores) {
    double affordable = COMMUNICATION_SHARE * computing(numReplicas, cores) / exchange(numReplicas);
    return Math.rint(Math.min(MAX_EXCHANGES, affordable));
  }

  /** The model is not known yet, but on dense rows only a network has weights enough to matter. */
  private double requiredExchanges(int numReplicas) {
    return numReplicas > FlexibleSteps.MAX_AVERAGED
            && width > 1
            && !isSparse(numRows, numStored, numFeatures)
        ? FlexibleSteps.exchangesWithMomentum(family, numReplicas)
        : MIN_EXCHANGES;
  }

  /** Returns the time for the progress that one replica makes in an epoch. */
  double epoch(int numReplicas) {
    return epoch(numReplicas, ExecutorSpeeds.EQUAL);
  }

  /** The same if the replicas work in proportion to these speeds. */
  double epoch(int numReplicas, ExecutorSpeeds speeds) {
    double meanSpeed =
        Arrays.stream(speeds.ofReplicas(numReplicas, resources.numExecutors())).average().orElse(1);
    int cores = cores(numReplicas);
    double doublings = Math.log(numReplicas) / Math.log(2);
    return (1
            + EPOCHS_PER_DOUBLING * Math.min(2, doublings)
            + EPOCHS_WITH_MOMENTUM * Math.max(0, doublings - 2))
        * (computing(numReplicas, cores) / meanSpeed
            + Math.max(affordableExchanges(numReplicas, cores), requiredExchanges(numReplicas))
                * exchange(numReplicas)
            + (spreadsServers(numReplicas) ? SPREAD_OVERHEAD : 0)
            + PER_REPLICA * Math.sqrt(numReplicas));
  }

  /**
   * How many distinct features occur in samples of the rows, and so in sparse messages.
   *
   * @param counts in one of 8 rows, one of 64, and so on; empty if nothing was counted
   */
  public record TouchedFeatures(List<Integer> counts) {
    /** Between the sizes of successive samples. */
    public static final int RATIO = 8;

    public static final int NUM_SAMPLES = 4;

    public static final TouchedFeatures UNKNOWN = new TouchedFeatures(List.of());

    /** Returns the share of the features that occur in a share of the rows. */
    double share(double shareOfRows, long numStored, int numFeatures) {
      // Equally frequent features are the worst case.
      double most = -Math.expm1(-shareOfRows * (double) numStored / numFeatures);
      if (counts.isEmpty()) {
        return most;
      }
      // Between two samples, the count grows as a power of the rows (Heaps' law).
      double position = -Math.log(shareOfRows) / Math.log(RATIO) - 1;
      int sample = (int) Math.max(0, Math.min(counts.size() - 2, position));
      double larger = Math.max(1, counts.get(sample));
      double smaller = Math.max(1, counts.get(sample + 1));
      return Math.min(most, larger * Math.pow(smaller / larger, position - sample) / numFeatures);
    }
  }
}
