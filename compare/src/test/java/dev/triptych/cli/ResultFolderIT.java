package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import dev.triptych.testing.SharedCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.spark.SparkConf;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** {@code --out} on other file systems. Hadoop's ViewFs mounts a temporary folder under a URL. */
@Timeout(180)
class ResultFolderIT {
  private static final String[] TRAIN = {
    "train", "--data", "synthetic:clicklog,rows=200,features=20,nonzeros=4", "--epochs", "2"
  };

  @TempDir Path folder;

  @Test
  @Tag("slow")
  void reportAndModelsGoToAHadoopUrl() {
    String[] out = {
      "--out",
      "viewfs://results/mount/run 1",
      "--conf",
      "spark.hadoop.fs.viewfs.mounttable.results.link./mount=" + folder.toUri()
    };
    CommandLineRun run = CommandLineRun.of(TRAIN, out);
    assertThat(run.status()).as(run.err()).isZero();
    assertThat(run.out()).contains("viewfs://results/mount/run 1/report.html");
    for (String file :
        List.of(
            "runs.json",
            "trace.csv",
            "report.html",
            "weights/sync/data/_SUCCESS",
            "pipeline/sync/input.json")) {
      assertThat(folder.resolve("run 1").resolve(file)).exists();
    }
    assertThat(Path.of("viewfs:")).doesNotExist();
    assertThat(CommandLineRun.of(TRAIN, out).err()).contains("exists and is not empty");
  }

  @Test
  void anUnknownSchemeIsRejected() {
    CommandLineRun run = CommandLineRun.of(TRAIN, "--out", "nofs:///model");
    assertThat(run.status()).isEqualTo(ExitStatus.BAD_INPUT);
    assertThat(run.err()).hasLineCount(1).contains("--out", "nofs");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  @Tag("cluster")
  void aFolderThatExecutorsDoNotShareIsRejected() throws IOException {
    SparkSession spark = SharedCluster.session();
    Duration maxWait = Duration.ofMinutes(2);
    SharedFolderCheck.run(
        spark.sparkContext(), Location.of("--out", folder.toString(), new SparkConf()), maxWait);
    assertThat(folder).isEmptyDirectory();
    // Each process resolves this path in its own working directory.
    Location unshared = Location.of("--out", "/proc/self/cwd/target", new SparkConf());
    assertThatThrownBy(() -> SharedFolderCheck.run(spark.sparkContext(), unshared, maxWait))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("is a different place on executor");
  }
}
