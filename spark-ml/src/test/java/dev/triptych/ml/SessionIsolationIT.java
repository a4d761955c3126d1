package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.spark.JobArtifactSet;
import org.apache.spark.JobArtifactState;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkFiles;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import scala.Option;

/** Fits with session artifacts, as a Spark Connect server runs them. */
@Tag("slow")
@Timeout(300)
class SessionIsolationIT {
  @TempDir Path folder;

  private static <T> T inSession(String id, Supplier<T> action) {
    return JobArtifactSet.withActiveJobArtifactState(
        new JobArtifactState(id, Option.empty()), action::get);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  void noJobOfAFitReceivesTheFilesOfAnotherSession(String mode) throws IOException {
    Path file = Files.writeString(folder.resolve("helpers.py"), "FACTOR = 2");
    try (SparkSession spark = SparkSessions.local(Map.of())) {
      SparkContext context = spark.sparkContext();

      inSession(
          "other",
          () -> {
            context.addFile(file.toString());
            return file;
          });

      inSession(
          "own",
          () ->
              PairwiseClicks.machine(mode).setMaxIter(1).fit(PairwiseClicks.rows(spark, 2000, 1)));

      assertThat(Path.of(SparkFiles.getRootDirectory(), "helpers.py")).doesNotExist();
    }
  }
}
