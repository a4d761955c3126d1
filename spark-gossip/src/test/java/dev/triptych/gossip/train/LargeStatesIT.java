package dev.triptych.gossip.train;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.TrainingRun;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerBlockUpdated;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.apache.spark.storage.BlockId;
import org.apache.spark.storage.RDDBlockId;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import scala.jdk.javaapi.CollectionConverters;

/** Runs whose node states stay in the block manager. */
@Timeout(120)
@Tag("slow")
class LargeStatesIT {
  private static final WideProblem PROBLEM = WideProblem.FOUR_NODES;

  private final JavaSparkContext spark = SparkSessions.localContext();
  private final int firstRdd = spark.sc().newRddId();

  @Test
  void resultsAndBroadcastsDoNotGrowWithTheNodes(@TempDir Path folder) throws TimeoutException {
    WideProblem problem = new WideProblem(24, 90_000, 2);
    AtomicLong results = new AtomicLong();
    AtomicLong broadcasts = new AtomicLong();
    SparkListener listener =
        new SparkListener() {
          @Override
          public void onTaskEnd(SparkListenerTaskEnd end) {
            results.addAndGet(end.taskMetrics().resultSize());
          }

          @Override
          public void onBlockUpdated(SparkListenerBlockUpdated update) {
            var block = update.blockUpdatedInfo();
            if (block.blockId().isBroadcast() && block.storageLevel().isValid()) {
              broadcasts.addAndGet(block.memSize() + block.diskSize());
            }
          }
        };
    spark.sc().addSparkListener(listener);
    try {
      TrainingRun run = problem.train(spark, problem.savingHalfway(folder.toString()));
      assertThat(run.trace())
          .as("what a cluster would also broadcast: three means, and no node's weights")
          .hasSize(3)
          .allMatch(point -> point.nodeObjectives().isEmpty());
      spark.sc().listenerBus().waitUntilEmpty(10_000);
    } finally {
      spark.sc().removeSparkListener(listener);
    }
    long vector = 8L * problem.numFeatures();
    assertThat(List.of(results.get() / vector, broadcasts.get() / vector))
        .as("vectors in results and broadcasts: the warm start")
        .containsExactly(0L, 1L);
  }

  @ParameterizedTest
  @CsvSource({"shared, 4", "driver-only, 0"})
  void checkpointsResumeToIdenticalWeights(String name, int partsInTasks, @TempDir Path folder) {
    spark.hadoopConfiguration().set("fs.observed.impl", ObservedFileSystem.class.getName());
    ObservedFileSystem.TASK_WRITES.set(0);
    ObservedFileSystem.TASK_READS.set(0);
    String directory = "observed://" + folder.resolve(name);

    TrainingRun whole = PROBLEM.train(spark, PROBLEM.inOneSegment());
    TrainingRun saved = PROBLEM.train(spark, PROBLEM.savingHalfway(directory));
    TrainingRun resumed = PROBLEM.train(spark, PROBLEM.resuming(directory));

    assertThat(whole.consensusDistance()).as("the nodes differ").isPositive();
    assertThat(saved.weights()).isEqualTo(whole.weights());
    assertThat(resumed.weights()).isEqualTo(whole.weights());
    assertThat(resumed.bytesSent()).isEqualTo(whole.bytesSent());
    assertThat(ObservedFileSystem.TASK_WRITES).hasValue(partsInTasks);
    assertThat(ObservedFileSystem.TASK_READS).hasValue(partsInTasks);
    assertThat(
            folder
                .resolve(name + "/gossip-gradient-tracking/checkpoint-0000000001")
                .toFile()
                .list())
        .containsExactlyInAnyOrder(
            "manifest",
            "part-0.state",
            "part-1.state",
            "part-2.state",
            "part-3.state",
            "part-4.state");
    Awaitility.await().until(() -> storedBlocks().isEmpty());
  }

  @ParameterizedTest
  @ValueSource(strings = {"gradient-tracking", "ad-psgd"})
  void lostStateIsReplacedByANeighborsWeights(String algorithm) {
    GossipSettings settings = new WideProblem(4, PROBLEM.numFeatures(), 2).settings(algorithm, 0.0);
    TrainingRun run = PROBLEM.train(spark, settings, () -> remove(storedBlocks().get(0)));

    assertThat(run.settings().get("membership"))
        .matches(
            "nodes \\[\\d] lost their state after update \\d and take their neighbors' weights");
    // A node that restarted from zero would move the mean by a quarter.
    // The initial weights are uniform in [-1, 1), and the penalty shrinks them only slightly.
    assertThat(Arrays.stream(run.weights()).map(Math::abs).average().orElseThrow())
        .isBetween(0.47, 0.5);
  }

  @Test
  void aRunThatLosesAllStatesStartsAgain(@TempDir Path folder) {
    TrainingRun whole = PROBLEM.train(spark, PROBLEM.inOneSegment());
    AtomicBoolean lost = new AtomicBoolean();

    TrainingRun run =
        PROBLEM.train(
            spark,
            PROBLEM.savingHalfway(folder.toString()),
            () -> {
              if (!lost.getAndSet(true)) {
                storedBlocks().forEach(this::remove);
              }
            });

    assertThat(run.settings()).containsEntry("restarts", "1").containsEntry("checkpoints", "1");
    assertThat(run.weights()).isEqualTo(whole.weights());
  }

  private void remove(BlockId block) {
    SparkEnv.get().blockManager().removeBlock(block, true);
  }

  private List<BlockId> storedBlocks() {
    return CollectionConverters.asJava(
        SparkEnv.get()
            .blockManager()
            .getMatchingBlockIds(
                id ->
                    id instanceof RDDBlockId block
                        && block.rddId() > firstRdd
                        && !spark.getPersistentRDDs().containsKey(block.rddId())));
  }
}
