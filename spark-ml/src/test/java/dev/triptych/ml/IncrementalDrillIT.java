package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.SparkSessions;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.apache.commons.io.FileUtils;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A learner under crashes, and over a long time. */
@Tag("extended")
class IncrementalDrillIT {
  private static final int NUM_FILES = 20;

  @TempDir Path folder;

  /** A streaming job, whose arguments are its folder and its mode. */
  public static final class Driver {
    private Driver() {}

    public static void main(String[] arguments) throws Exception {
      SparkSessions.local();
      Path home = Path.of(arguments[0]);
      StreamingQuery query = Batches.stream(home, learner(home.resolve("model"), arguments[1]));
      System.exit(query.awaitTermination(300_000) ? 0 : 1);
    }
  }

  private static IncrementalLearner<LogisticRegressionModel> learner(Path folder, String mode) {
    return new LogisticRegression()
        .setMode(mode)
        .setSeed(1)
        .incremental(folder.toString())
        .setHalfLife(20);
  }

  /** Each file has its own number of rows. */
  @ParameterizedTest
  @ValueSource(strings = {"sync", "async"})
  @Tag("cluster")
  void aDriverThatIsKilledThreeTimesLearnsEachBatchOnce(String mode) throws Exception {
    for (int file = 0; file < NUM_FILES; file++) {
      Batches.clicks(300 + file, 1 << 20, 3000, 1, file)
          .write()
          .mode("append")
          .parquet(folder + "/in");
    }
    IncrementalLearner<LogisticRegressionModel> reader = learner(folder.resolve("model"), mode);
    JavaProcess.Builder driver =
        JavaProcess.of("stream", Driver.class.getName()).arguments(folder.toString(), mode);
    Random random = new Random(1);

    for (int kill = 0; kill < 3; kill++) {
      long learned = reader.history().collectAsList().size();
      try (JavaProcess process = driver.start()) {
        Awaitility.await()
            .atMost(Duration.ofMinutes(2))
            .pollInterval(Duration.ofMillis(20))
            .until(() -> reader.history().collectAsList().size() > learned);
        Thread.sleep(kill == 0 ? 0 : random.nextInt(600)); // 0 is before Spark's own commit.
        assertThat(process.isAlive()).isTrue();
      }
    }
    try (JavaProcess process = driver.start()) {
      assertThat(process.awaitExit(Duration.ofMinutes(5))).as(process.output()).isZero();
    }

    List<Dataset<Row>> batches = plannedBatches();
    assertThat(batches.stream().mapToLong(Dataset::count).sum())
        .isEqualTo(LongStream.range(300, 300 + NUM_FILES).sum());
    assertThat(reader.history().collectAsList())
        .extracting(row -> List.of(row.getLong(0), row.getLong(1)))
        .containsExactlyElementsOf(
            LongStream.range(0, batches.size())
                .mapToObj(id -> List.of(id, batches.get((int) id).count()))
                .toList());
    if (mode.equals("sync")) {
      IncrementalLearner<LogisticRegressionModel> undisturbed =
          learner(folder.resolve("undisturbed"), mode);
      for (int id = 0; id < batches.size(); id++) {
        undisturbed.update(batches.get(id), id);
      }
      assertThat(reader.model().coefficients()).isEqualTo(undisturbed.model().coefficients());
      assertThat(reader.model().intercept()).isEqualTo(undisturbed.model().intercept());
    }
  }

  /**
   * The batches in Spark's offset log. If the driver dies after it has chosen a file but before it
   * has logged the offset, the next batch has two files.
   */
  private List<Dataset<Row>> plannedBatches() throws IOException {
    String[] files =
        FileUtils.listFiles(folder.resolve("in").toFile(), new String[] {"parquet"}, false).stream()
            .sorted(Comparator.comparingLong(File::lastModified))
            .map(File::toString)
            .toArray(String[]::new);
    List<Dataset<Row>> batches = new ArrayList<>();
    int begin = 0;
    while (begin < files.length) {
      List<String> log = Files.readAllLines(folder.resolve("offsets/offsets/" + batches.size()));
      int end =
          new ObjectMapper().readTree(log.get(log.size() - 1)).required("logOffset").asInt() + 1;
      batches.add(
          SparkSessions.local()
              .read()
              .schema(Batches.SCHEMA)
              .parquet(Arrays.copyOfRange(files, begin, end)));
      begin = end;
    }
    return batches;
  }

  @Test
  void heapThreadsAndDiskStayFlatOverHundredsOfBatches() throws Exception {
    // Spark's own record of jobs would otherwise grow for a while.
    Map<String, String> forgetful =
        Map.of(
            "spark.ui.retainedJobs",
            "10",
            "spark.ui.retainedStages",
            "10",
            "spark.sql.ui.retainedExecutions",
            "10");
    try (SparkSession spark = SparkSessions.local(forgetful)) {
      IncrementalLearner<LogisticRegressionModel> learner = learner(folder, "async");
      File scratch = spark.sparkContext().env().blockManager().diskBlockManager().localDirs()[0];
      long[][] usage = new long[5][3];
      for (int id = 0; id < 250; id++) {
        learner.update(
            spark.createDataFrame(Batches.clickRows(1000, 1 << 24, 20_000, 1, id), Batches.SCHEMA),
            id);
        long[] period = usage[id / 50];
        period[0] = Math.max(period[0], FileUtils.sizeOfDirectory(folder.toFile()));
        if (id % 50 == 49) {
          for (int k = 0; k < 3; k++) {
            System.gc();
            Thread.sleep(1000); // Spark's cleaner follows a collection.
          }
          period[0] += FileUtils.sizeOfDirectory(scratch);
          System.gc(); // Otherwise the allocation buffers of the last second would count.
          period[1] = ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
          period[2] = ManagementFactory.getThreadMXBean().getThreadCount();
        }
      }

      String shown = Arrays.deepToString(usage);
      assertThat((double) usage[4][0])
          .as("disk in " + shown)
          .isLessThan(1.2 * (double) usage[1][0]);
      assertThat(usage[4][1]).as("heap in " + shown).isLessThan(usage[1][1] + 5_000_000);
      assertThat(usage[4][2]).as("threads in " + shown).isLessThan(usage[1][2] + 10);
    }
  }
}
