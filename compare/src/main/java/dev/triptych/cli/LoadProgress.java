package dev.triptych.cli;

import static dev.triptych.cli.Text.text;

import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.spark.SparkContext;
import org.apache.spark.status.api.v1.StageData;
import org.apache.spark.util.ThreadUtils;
import scala.jdk.javaapi.CollectionConverters;

/** Reports Spark's running stage at intervals while the data loads. Short loads print nothing. */
final class LoadProgress implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(15);

  private final ScheduledExecutorService timer =
      ThreadUtils.newDaemonSingleThreadScheduledExecutor("triptych-load-progress");
  private final long begin = System.nanoTime();

  LoadProgress(SparkContext spark, Duration interval, Consumer<String> out) {
    ScheduledFuture<?> unused =
        timer.scheduleWithFixedDelay(
            () ->
                CollectionConverters.asJava(spark.statusStore().activeStages()).stream()
                    .max(Comparator.comparingInt(StageData::stageId))
                    .map(this::line)
                    .ifPresent(out),
            interval.toMillis(),
            interval.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  static LoadProgress start(SparkContext spark) {
    return new LoadProgress(spark, INTERVAL, System.err::println);
  }

  private String line(StageData stage) {
    return text(
        "loading: stage %d, %d of %d tasks done, %.0f MB read, %.0f s",
        stage.stageId(),
        stage.numCompleteTasks(),
        stage.numTasks(),
        (double) (stage.inputBytes() + stage.shuffleReadBytes()) / 1e6,
        (double) (System.nanoTime() - begin) / 1e9);
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
