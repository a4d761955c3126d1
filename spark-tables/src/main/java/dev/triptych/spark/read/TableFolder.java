package dev.triptych.spark.read;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.read.RawTable.Notation;
import java.io.File;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.net.URI;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.RemoteIterator;
import org.apache.spark.SparkThrowable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the folders of Delta, Iceberg and Hudi tables. Their data files also hold deleted and
 * overwritten rows, so only the format's connector may read them.
 */
public final class TableFolder {
  private static final int MAX_FOLDERS_ON_DRIVER = 32;

  private enum Format {
    DELTA(
        "Delta",
        " io.delta:delta-spark_2.13:VERSION"
            + " --conf spark.sql.extensions=io.delta.sql.DeltaSparkSessionExtension"
            + " --conf spark.sql.catalog.spark_catalog=org.apache.spark.sql.delta.catalog.DeltaCatalog"),
    ICEBERG("Iceberg", " org.apache.iceberg:iceberg-spark-runtime-SPARK_2.13:VERSION"),
    HUDI("Hudi", " org.apache.hudi:hudi-sparkSPARK-bundle_2.13:VERSION");

    private final String title;
    private final String setup;

    Format(String title, String setup) {
      this.title = title;
      this.setup = setup;
    }
  }

  private TableFolder() {}

  /**
   * Opens the current version of a table, or returns null if the path is not a table's root folder.
   *
   * @throws InvalidInputException if the connector is absent or fails
   */
  public static @Nullable RawTable open(SparkSession spark, String name) {
    if (new File(name).isFile()) {
      return null;
    }
    Configuration hadoop = spark.sessionState().newHadoopConf();
    Path root = DataFiles.reading(name, () -> folder(name, hadoop)).orElse(null);
    Format format = root == null ? null : formatOf(root, hadoop);
    if (root == null || format == null) {
      return null;
    }
    require(
        format != Format.ICEBERG
            || hasMetadata(root, hadoop, file -> file.matches("v\\d+\\..*metadata\\.json.*")),
        "%s: only its catalog knows the current version of this Iceberg table; use table:NAME",
        name);
    return RawTable.of(name, load(spark, name, format, root))
        .described(format.title + " table", Notation.USUAL);
  }

  private static Optional<Path> folder(String name, Configuration hadoop) throws IOException {
    Path path = new Path(name);
    try {
      return Optional.of(path.getFileSystem(hadoop).getFileStatus(path))
          .filter(FileStatus::isDirectory)
          .map(FileStatus::getPath);
    } catch (FileNotFoundException e) {
      return Optional.empty();
    }
  }

  private static Dataset<Row> load(SparkSession spark, String name, Format format, Path root) {
    try {
      Dataset<Row> rows =
          spark.read().format(format.title.toLowerCase(Locale.ROOT)).load(root.toString());
      String[] bookkeeping =
          Arrays.stream(rows.columns())
              .filter(column -> format == Format.HUDI && column.startsWith("_hoodie_"))
              .toArray(String[]::new);
      // One plan for all passes, which would otherwise each see the latest commit.
      return InternalRows.planned(rows.drop(bookkeeping));
    } catch (Exception | LinkageError e) { // A connector for another Spark version does not link.
      boolean isAbsent =
          e instanceof SparkThrowable known && "DATA_SOURCE_NOT_FOUND".equals(known.getCondition());
      throw InvalidInputException.of(
          e,
          "%s: expected a working connector for this %s table, got %s; use spark-submit --packages %s, or export the table to Parquet",
          name,
          format.title,
          isAbsent ? "none" : '"' + InvalidInputException.firstLine(e) + '"',
          format.setup);
    }
  }

  /** Refuses data files that are anywhere below the root folder of a table. */
  static void requireOutside(DataFiles data) {
    Set<String> folders = new LinkedHashSet<>();
    for (String file : data.files) {
      Path folder =
          file.matches(".*\\.(parquet|orc)") ? new Path(URI.create(file)).getParent() : null;
      while (folder != null && folders.add(folder.toUri().toString())) {
        folder = folder.getParent();
      }
    }
    String table =
        data.firstProblem(
            List.copyOf(folders),
            folders.size() <= MAX_FOLDERS_ON_DRIVER,
            (folder, settings) -> {
              URI root = URI.create(folder);
              Format format = formatOf(new Path(root), settings);
              return format == null ? "" : format.title + " table " + DataFiles.shown(root);
            });
    require(
        table.isEmpty(),
        "%s: expected plain data files, got files of the %s, which may hold deleted rows; name that folder alone, or select rows in a view and use table:NAME",
        data.name(),
        table);
  }

  private static @Nullable Format formatOf(Path folder, Configuration hadoop) {
    if (isFolder(new Path(folder, "_delta_log"), hadoop)) {
      return Format.DELTA;
    }
    if (isFolder(new Path(folder, ".hoodie"), hadoop)) {
      return Format.HUDI;
    }
    return hasMetadata(folder, hadoop, file -> file.contains(".metadata.json"))
        ? Format.ICEBERG
        : null;
  }

  private static boolean isFolder(Path path, Configuration hadoop) {
    try {
      return path.getFileSystem(hadoop).getFileStatus(path).isDirectory();
    } catch (IOException e) {
      // Absent, or above the folders that this user may list.
      return false;
    }
  }

  private static boolean hasMetadata(Path root, Configuration hadoop, Predicate<String> wanted) {
    Path metadata = new Path(root, "metadata");
    try {
      FileSystem system = metadata.getFileSystem(hadoop);
      if (system.getFileStatus(metadata).isDirectory()) {
        for (RemoteIterator<FileStatus> files = system.listStatusIterator(metadata);
            files.hasNext(); ) {
          if (wanted.test(files.next().getPath().getName())) {
            return true;
          }
        }
      }
      return false;
    } catch (IOException e) {
      return false;
    }
  }
}
