package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.datasets.Catalogue.Dataset;
import dev.triptych.datasets.Fetch;
import dev.triptych.spark.data.InputLoader;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.read.RowLimit;
import dev.triptych.spark.table.ColumnOptions;
import dev.triptych.testing.SharedCluster;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Catalog data when the default file system is not the driver's disk; ViewFS stands for HDFS. */
@Timeout(300)
class CatalogOnClustersIT {
  @TempDir Path home;
  @TempDir Path downloads;
  private Path file;

  @BeforeEach
  void download() throws IOException {
    file = Files.writeString(downloads.resolve("a9a.libsvm"), "1 1:1\n-1 2:1\n".repeat(20));
  }

  @Test
  @Tag("slow")
  void localSparkReadsTheDownloadAndFindsOwnDataOnTheDefaultFileSystem() throws IOException {
    try (SparkSession spark = SparkSessions.local(viewFs("local"))) {
      assertThat(load("a9a", spark).numRows()).isEqualTo(40);
      assertThat(home).isEmptyDirectory();

      Files.writeString(home.resolve("clicks"), "1 1:1\n-1 2:1\n".repeat(30));
      assertThat(load("clicks", spark).numRows()).isEqualTo(60);
    }
  }

  @Test
  @Tag("cluster")
  @Tag("extended")
  void executorsReadACopyOnTheDefaultFileSystem() throws IOException {
    try (SparkSession spark = SparkSessions.localCluster(viewFs("cluster"))) {
      String copy = SharedCopies.of(file, spark.sparkContext());
      assertThat(copy).startsWith("viewfs://cluster/user/");
      Files.delete(file);
      assertThat(load("a9a", spark).numRows()).isEqualTo(40);

      org.apache.hadoop.fs.FileSystem.get(spark.sparkContext().hadoopConfiguration()).close();
      assertThat(home).isEmptyDirectory();
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  @Tag("cluster")
  @Tag("extended")
  void withoutSharedStorageTheExecutorsMustSeeTheDownload() throws IOException {
    Path driversOwn = Path.of("/proc/self/cwd/pom.xml");
    assertThat(driversOwn).exists();
    SparkSession spark = SharedCluster.session();
    assertThat(SharedCopies.of(file, spark.sparkContext())).isEqualTo(file.toString());
    assertThatThrownBy(() -> SharedCopies.of(driversOwn, spark.sparkContext()))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContainingAll("the executors cannot see", "TRIPTYCH_DATASETS_DIR");
  }

  /** Hadoop caches file systems by name, so each test needs its own. */
  private Map<String, String> viewFs(String name) {
    return Map.of(
        "spark.hadoop.fs.defaultFS",
        "viewfs://" + name + "/",
        "spark.hadoop.fs.viewfs.mounttable.%s.link./user/%s"
            .formatted(name, System.getProperty("user.name")),
        home.toUri().toString());
  }

  private TrainingData load(String name, SparkSession spark) {
    InputLoader loader =
        new InputLoader(
            spark,
            LoadOptions.of(2, 1, LabelKind.BINARY),
            ReadOptions.DETECT,
            ColumnOptions.ofLabel(null),
            null,
            new InputNotes(),
            RowLimit.NONE);
    return NamedData.of(name, spark.sparkContext().hadoopConfiguration(), new Downloaded(file))
        .load(loader, "a9a:test", null)
        .load();
  }

  private record Downloaded(Path file) implements Progress {
    @Override
    public Step begin(String title, boolean isTimed) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void announce(String line) {}

    @Override
    public Fetch.Fetched fetch(Dataset dataset, String split) {
      return new Fetch.Fetched(file, Map.of(), false);
    }
  }
}
