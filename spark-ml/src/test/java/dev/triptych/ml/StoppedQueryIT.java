package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.THROWABLE;
import static org.awaitility.Awaitility.await;

import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkException;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerJobStart;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Stops a streaming query during a fit that would never end. */
@Tag("slow")
class StoppedQueryIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);

  private final SparkContext spark = SparkSessions.local().sparkContext();

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  @Sampled(2)
  void theQueryEndsWithoutAnErrorAndLearnsTheBatchAfterARestart(String mode, @TempDir Path folder)
      throws Exception {
    Set<Thread> before = trainingThreads();
    IncrementalLearner<?> learner = learner(mode, 1e6, folder);
    StreamingQuery query = startTraining(folder, learner);

    query.stop();

    assertThat(query.exception().isEmpty()).as("%s", query.exception()).isTrue();
    await().atMost(MAX_WAIT).until(() -> spark.statusTracker().getActiveJobIds().length == 0);
    await().atMost(MAX_WAIT).until(() -> before.containsAll(trainingThreads()));
    assertThat(learner.history().count()).isZero();
    assertThat(
            Batches.stream(folder, learner(mode, 1, folder)).awaitTermination(MAX_WAIT.toMillis()))
        .isTrue();
    assertThat(learner.history().count()).isEqualTo(1);
  }

  /** Stopping cancels the jobs first, so the fit can fail before its thread is interrupted. */
  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  @Sampled({1, 3})
  void aCancellationReachesSparkUnwrapped(String mode, @TempDir Path folder) throws Exception {
    StreamingQuery query = startTraining(folder, learner(mode, 1e6, folder));

    await()
        .atMost(MAX_WAIT)
        .until(
            () -> {
              spark.cancelJobGroup(query.runId().toString());
              return !query.isActive();
            });

    assertThat(ExceptionUtils.getThrowableList(query.exception().get().cause()))
        .allMatch(SparkException.class::isInstance)
        .last(THROWABLE)
        .hasMessageContainingAll("cancelled", query.runId().toString());
  }

  private static IncrementalLearner<?> learner(String mode, double epochs, Path folder) {
    LogisticRegression estimator =
        new LogisticRegression().setMode(mode).setNumWorkers(2).setEpochs(epochs);
    if (mode.equals("sync")) {
      estimator.setSyncAlgorithm("sgd").setAggregation("all-reduce");
    }
    return estimator.incremental(folder + "/model");
  }

  /** Returns the query once it has submitted the job of the workers. */
  private StreamingQuery startTraining(Path folder, IncrementalLearner<?> learner)
      throws Exception {
    Batches.clicks(500, 100, 10, 1, 1).write().parquet(folder + "/in");
    CountDownLatch started = new CountDownLatch(1);
    SparkListener listener =
        new SparkListener() {
          @Override
          public void onJobStart(SparkListenerJobStart job) {
            if (job.properties().getProperty("spark.job.tags", "").contains("triptych-gang")) {
              started.countDown();
            }
          }
        };
    spark.addSparkListener(listener);
    try {
      StreamingQuery query = Batches.stream(folder, learner);
      assertThat(started.await(MAX_WAIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      return query;
    } finally {
      spark.removeSparkListener(listener);
    }
  }

  private static Set<Thread> trainingThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(
            thread -> thread.getName().matches("triptych-(job|worker|boss|shard|leases|gossip).*"))
        .collect(Collectors.toSet());
  }
}
