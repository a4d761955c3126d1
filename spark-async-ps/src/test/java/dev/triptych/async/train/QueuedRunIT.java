package dev.triptych.async.train;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.api.java.JavaFutureAction;
import org.apache.spark.api.java.JavaSparkContext;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("extended")
@Timeout(300)
class QueuedRunIT {
  /** Longer than the run's timeout and the lease of its shards. */
  private static final Duration QUEUE = Duration.ofSeconds(140);

  @Test
  void aRunOutlastsAQueueBetweenTwoOfItsJobs() {
    JavaSparkContext spark = SparkSessions.local2Context();
    List<ExampleBlock> blocks = Problems.logistic(2, 40);
    TrainingData data =
        TrainingData.of(
            spark.parallelize(blocks, 2), Problems.FEATURES, new long[] {40, 40}, 560, 1);
    // An unreachable target splits the run into several jobs.
    RunSettings run =
        Problems.settings(
            2, 4, 10, 0.1, new Sgd(), -1.0, Stragglers.none(), Duration.ofSeconds(20));
    List<JavaFutureAction<Void>> rival = new ArrayList<>();
    ProgressListener takesAllSlots =
        new ProgressListener() {
          @Override
          public void progressed(double epochsDone, double epochs) {}

          @Override
          public void evaluated(TracePoint latest) {
            if (rival.isEmpty()) {
              rival.add(sleepInAllSlots(spark));
            }
          }
        };

    TrainingRun trained =
        new AsyncTrainer()
            .train(
                new Objective(new LinearModel(new LogisticLoss(), Problems.FEATURES, true), 1e-2),
                data,
                AsyncSettings.of(run, 1, Deployment.DRIVER, Consistency.bsp()),
                takesAllSlots);

    assertThat(rival.get(0)).isDone();
    assertThat(trained.stopReason()).isEqualTo(StopReason.COMPLETED);
    assertThat(trained.updates()).isEqualTo(16);
  }

  private static JavaFutureAction<Void> sleepInAllSlots(JavaSparkContext spark) {
    JavaFutureAction<Void> job =
        spark.parallelize(List.of(1, 2), 2).foreachAsync(x -> Thread.sleep(QUEUE.toMillis()));
    Awaitility.await().until(() -> spark.statusTracker().getActiveStageIds().length > 0);
    return job;
  }
}
