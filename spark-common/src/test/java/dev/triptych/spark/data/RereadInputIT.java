package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.RawLocalFileSystem;
import org.apache.spark.MapOutputTrackerMaster;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("rows")
class RereadInputIT {
  @TempDir Path folder;

  /** Fails the first two attempts of every task. */
  public static final class FlakyFileSystem extends RawLocalFileSystem {
    @Override
    public URI getUri() {
      return URI.create("flaky:///");
    }

    @Override
    public FSDataInputStream open(org.apache.hadoop.fs.Path path, int bufferSize)
        throws IOException {
      if (TaskContext.get() != null && TaskContext.get().attemptNumber() < 2) {
        throw new IOException("read timed out");
      }
      return super.open(path, bufferSize);
    }
  }

  private static List<Double> labels(TrainingData data) {
    return data.blocks()
        .flatMap(block -> IntStream.range(0, block.numRows()).mapToDouble(block::label).iterator())
        .collect();
  }

  @ParameterizedTest
  @ValueSource(strings = {"1 1:5\n2 1:7\n3 1:4\n", "label,x\n1,5.5\n2,7\n3,4\n"})
  void transientReadErrorsAreRetried(String text) throws IOException {
    SparkSession spark = SparkSessions.local();
    spark
        .sparkContext()
        .hadoopConfiguration()
        .set("fs.flaky.impl", FlakyFileSystem.class.getName());
    Path file = Files.writeString(folder.resolve("rows"), text);
    TrainingData data =
        DataLoader.load(
            spark, DataSource.of("flaky://" + file), LoadOptions.of(2, 1, LabelKind.REAL));
    assertThat(labels(data)).containsExactlyInAnyOrder(1.0, 2.0, 3.0);
    data.unpersist();
  }

  @ParameterizedTest
  @ValueSource(strings = {"2 1:7\n1 1:5\n3 1:4\n", "1 1:5\n2 1:7\n", "1 1:5\n2 1:x\n3 1:4\n"})
  void inputThatChangesBeforeARecomputationFails(String changed) throws IOException {
    Path file = Files.writeString(folder.resolve("rows"), "1 1:5\n2 1:7\n3 1:4\n");
    TrainingData data =
        DataLoader.load(
            SparkSessions.local(),
            DataSource.of(file.toString()),
            LoadOptions.of(2, 1, LabelKind.REAL));
    Files.writeString(file, changed);
    data.blocks().unpersist(true);
    ((MapOutputTrackerMaster) SparkEnv.get().mapOutputTracker()).removeOutputsOnExecutor("driver");
    assertThatThrownBy(() -> labels(data)).hasMessageContaining("the training data changed");
  }
}
