package dev.triptych.core.family.words;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.plan.MemoryPlan;
import dev.triptych.core.plan.Method;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Resources;

/**
 * The peak live bytes of a Word2Vec fit. They size the heaps of its plan, and a fit that they leave
 * no room for is refused, because a task that runs out of memory ends its JVM.
 */
record WordMemory(long numWords, int vectorSize, Resources resources) {
  /** The word, its count and sampling tables, and the maps of the loader and of MLlib's model. */
  private static final double BYTES_PER_WORD = 400;

  /** The least heap for Spark itself and the rows in transit. */
  private static final double MIN_SPARK_BYTES = 2e8;

  /** The collector cannot move large arrays, so the gaps between them are lost. */
  private static final double MIN_HEAP_PER_LIVE_BYTE = 1.3;

  // The following are in float64 copies of the weights.

  /** The weights, their average, and the float32 vectors. */
  private static final double ONLY_REPLICA = 2.5;

  /** The same, the replica's change, and the sum of all changes. */
  private static final double SYNC_REPLICA = 4.5;

  private static final double ASYNC_REPLICA = 5;
  private static final double GOSSIP_REPLICA = 9.5;

  /** The weights, their average, snapshots for the trace, and messages. */
  private static final double SERVERS = 7;

  /** Snapshots and sums of an algorithm that runs on the driver, and their messages. */
  private static final double DRIVING = 10;

  /** The result, and MLlib's model. */
  private static final double RESULT = 2;

  /** The best and the latest weights, and those that validation reads. */
  private static final double VALIDATION = 3;

  private static final String SHRINK = "lower vectorSize, or raise minCount";

  /** Refuses a vocabulary that no plan has room for. */
  void checkVocabulary() {
    require(
        2 * numWords * vectorSize <= ExampleBlock.MAX_ENTRIES,
        "%s: expected at most %d values in all; %s",
        size(),
        ExampleBlock.MAX_ENTRIES / 2,
        SHRINK);
    check("driver", resources.isLocal() ? ONLY_REPLICA : RESULT, resources.driverHeapBytes());
  }

  /** Returns the heaps for a plan, and refuses one that has no room. */
  MemoryPlan of(Plan plan, double rowBytes) {
    Method.Family mode = plan.request().method().family();
    int count = plan.numTrainers();
    boolean runsJobs = plan.aggregation() != null && plan.aggregation().value().equals("tree");
    double perReplica =
        mode.usesServers()
            ? ASYNC_REPLICA
            : !mode.isSync() ? GOSSIP_REPLICA : count > 1 || runsJobs ? SYNC_REPLICA : ONLY_REPLICA;
    double onExecutor =
        perReplica * Math.ceil((double) count / resources.numExecutors())
            + (plan.hasServersOnExecutors() ? SERVERS : 0);
    double whileTraining =
        (runsJobs ? DRIVING : mode.usesServers() && !plan.hasServersOnExecutors() ? SERVERS : 0)
            + (plan.validation() == null ? 0 : VALIDATION);
    // In local mode, the result takes the place of the replicas.
    double onDriver = resources.isLocal() ? whileTraining + onExecutor : whileTraining + RESULT;
    check("driver", onDriver, resources.driverHeapBytes());
    if (!resources.isLocal()) {
      check("executor", onExecutor, resources.executorHeapBytes());
    }
    return MemoryPlan.of(
        bytes(onDriver),
        resources.isLocal() ? 0 : bytes(onExecutor),
        rowBytes * MemoryPlan.CACHE_SHARE,
        resources);
  }

  private void check(String process, double numCopies, long heapBytes) {
    double needed = MIN_SPARK_BYTES + MIN_HEAP_PER_LIVE_BYTE * bytes(numCopies);
    require(
        needed <= (double) heapBytes,
        "%s need at least %d MiB of %s memory, got %d MiB; raise spark.%s.memory, or %s",
        size(),
        ((long) needed >> 20) + 1,
        process,
        heapBytes >> 20,
        process,
        SHRINK);
  }

  private double bytes(double numCopies) {
    return (double) numWords * (BYTES_PER_WORD + numCopies * Double.BYTES * 2 * vectorSize);
  }

  private String size() {
    return text("%,d words with vectors of size %,d", numWords, vectorSize);
  }
}
