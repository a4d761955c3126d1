package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.ml.classification.EmbeddingClassificationModel;
import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A daily job on IDs that undoes a bad batch every day, and is killed at random moments. */
@Tag("extended")
@Tag("cluster")
class RollbackDrillIT {
  private static final int NUM_DAYS = 12;
  private static final long BAD = 100;

  @TempDir Path folder;

  /** Continues the learner in the folder that is its argument. */
  public static final class Driver {
    private Driver() {}

    public static void main(String[] arguments) {
      IncrementalLearner<EmbeddingClassificationModel> learner = learner(arguments[0]);
      for (int day = (int) ids(learner).stream().filter(id -> id < BAD).count();
          day < NUM_DAYS;
          day++) {
        if (day > 0) {
          learner.update(EmbeddingLearnerIT.day(50, 300), BAD);
          learner.rollback(day - 1);
        }
        learner.update(EmbeddingLearnerIT.day(day, 300), day);
      }
      System.exit(0);
    }
  }

  private static IncrementalLearner<EmbeddingClassificationModel> learner(String folder) {
    SparkSessions.local();
    return EmbeddingLearnerIT.classifier().incremental(folder).setExpireAfter(3);
  }

  private static List<Long> ids(IncrementalLearner<?> learner) {
    return learner.history().collectAsList().stream().map(row -> row.getLong(0)).toList();
  }

  @Test
  void theResultEqualsThatOfARunWithoutKillsAndBadBatches() throws Exception {
    String killed = folder + "/killed";
    IncrementalLearner<EmbeddingClassificationModel> reader = learner(killed);
    JavaProcess.Builder driver = JavaProcess.of("daily", Driver.class.getName()).arguments(killed);
    Random random = new Random(1);

    for (int kill = 0; kill < 5; kill++) {
      List<Long> before = ids(reader);
      try (JavaProcess process = driver.start()) {
        Awaitility.await()
            .atMost(Duration.ofMinutes(2))
            .pollInterval(Duration.ofMillis(5))
            .until(() -> !ids(reader).equals(before));
        // A rollback follows a saved batch within milliseconds, and an update takes a second.
        Thread.sleep(random.nextInt(kill % 2 == 0 ? 1000 : 20));
        assertThat(process.isAlive()).isTrue();
      }
    }
    try (JavaProcess process = driver.start()) {
      assertThat(process.awaitExit(Duration.ofMinutes(5))).as(process.output()).isZero();
    }

    IncrementalLearner<EmbeddingClassificationModel> clean = learner(folder + "/clean");
    IntStream.range(0, NUM_DAYS)
        .forEach(day -> clean.update(EmbeddingLearnerIT.day(day, 300), day));
    assertThat(ids(reader)).isEqualTo(ids(clean));
    assertThat(EmbeddingLearnerIT.entries(reader)).isEqualTo(EmbeddingLearnerIT.entries(clean));
  }
}
