package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@link IncrementalDrillIT} repeats this kill at random moments. */
@Tag("cluster")
@Timeout(300)
class KilledLearnerIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(2);
  private static final int KILLED = 137;

  @TempDir Path folder;

  /** Dies without shutdown hooks after it has learned batch 1, before Spark commits that batch. */
  public static final class Driver {
    private Driver() {}

    public static void main(String[] arguments) throws Exception {
      Path home = Path.of(arguments[0]);
      SparkSessions.local();
      IncrementalLearner<?> learner = learner(home);
      Batches.stream(
              home,
              (batch, id) -> {
                learner.update(batch, id);
                if (id == 1) {
                  Runtime.getRuntime().halt(KILLED);
                }
              })
          .awaitTermination(MAX_WAIT.toMillis());
    }
  }

  private static IncrementalLearner<LogisticRegressionModel> learner(Path home) {
    return new LogisticRegression().incremental(home.resolve("model").toString());
  }

  @Test
  void aRestartedQueryLearnsEachBatchOnce() throws Exception {
    List<Dataset<Row>> batches =
        IntStream.range(0, 4)
            .mapToObj(id -> Batches.clicks(300 + id, 1 << 20, 3000, 1, id))
            .toList();
    batches.forEach(batch -> batch.write().mode("append").parquet(folder + "/in"));
    try (JavaProcess driver =
        JavaProcess.of("stream", Driver.class.getName())
            .umask("077")
            .arguments(folder.toString())
            .start()) {
      assertThat(driver.awaitExit(MAX_WAIT)).as(driver.output()).isEqualTo(KILLED);
    }
    assertThat(Files.getPosixFilePermissions(folder.resolve("model/version-0000000002")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    IncrementalLearner<LogisticRegressionModel> restarted = learner(folder);
    assertThat(restarted.history().collectAsList()).hasSize(2);
    assertThat(folder.resolve("offsets/commits/0")).exists();
    assertThat(folder.resolve("offsets/commits/1")).doesNotExist();

    assertThat(Batches.stream(folder, restarted).awaitTermination(MAX_WAIT.toMillis())).isTrue();

    assertThat(restarted.history().collectAsList())
        .extracting(row -> row.getLong(1))
        .containsExactly(300L, 301L, 302L, 303L);
    LogisticRegressionModel expected =
        Batches.learn(new LogisticRegression(), folder.resolve("undisturbed"), batches);
    assertThat(restarted.model().coefficients()).isEqualTo(expected.coefficients());
    assertThat(restarted.model().intercept()).isEqualTo(expected.intercept());
  }
}
