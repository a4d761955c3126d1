package dev.triptych.gossip.train;

import static dev.triptych.gossip.train.GossipProblems.SEED;
import static dev.triptych.gossip.train.GossipProblems.logistic;
import static dev.triptych.gossip.train.GossipProblems.on;
import static dev.triptych.gossip.train.GossipProblems.settings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.testing.GeneratedData;
import dev.triptych.testing.ProblemLog;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerJobStart;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The driver stops waiting for a run whose tasks have not been killed yet. */
@Tag("slow")
@Timeout(120)
class CancelledRunIT {
  private static final int MAX_JOBS = 5;

  @Test
  void cancellingAsAnyJobStartsLeavesItsBroadcastsUsable() throws Exception {
    SparkContext spark = SparkSessions.localContext().sc();
    TrainingData data =
        DataLoader.fromBlocks(SparkSessions.localContext(), GeneratedData.logistic(4, 60, 5, SEED));
    GossipSettings settings = on(settings(4, 1_000_000, 5, 0.2, new Sgd(), -1.0), "ring", "dpsgd");
    try (ProblemLog log = new ProblemLog()) {
      for (int numJobs = 1; numJobs <= MAX_JOBS; numJobs++) {
        FutureTask<TrainingRun> run =
            new FutureTask<>(
                () ->
                    new GossipTrainer()
                        .train(logistic(5), data, settings, ProgressListener.SILENT));
        Thread driver = new Thread(run);
        SparkListener cancel = interruptAtJob(numJobs, driver);
        spark.addSparkListener(cancel);
        driver.start();
        driver.join();
        spark.removeSparkListener(cancel);

        assertThatThrownBy(run::get).hasRootCauseInstanceOf(InterruptedException.class);
        Awaitility.await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> spark.statusTracker().getExecutorInfos()[0].numRunningTasks() == 0);
      }
      // Not every error: Spark logs a task that loses its driver before the kill arrives.
      assertThat(log.lines())
          .doesNotContain("ERROR Exception encountered")
          .noneMatch(line -> line.startsWith("WARN") && line.contains("gossip"));
    } finally {
      data.blocks().unpersist();
    }
  }

  private static SparkListener interruptAtJob(int number, Thread driver) {
    AtomicInteger numStarted = new AtomicInteger();
    return new SparkListener() {
      @Override
      public void onJobStart(SparkListenerJobStart start) {
        if (numStarted.incrementAndGet() == number) {
          driver.interrupt();
        }
      }
    };
  }
}
