package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.files.UrlPasswords;
import java.io.File;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaSparkContext;

/** Makes a catalog file, which only the driver has downloaded, readable for the executors. */
final class SharedCopies {
  /** Where Spark uploads the files of an application, in order of preference. */
  private static final List<String> STAGING_SETTINGS =
      List.of("spark.yarn.stagingDir", "spark.kubernetes.file.upload.path");

  private SharedCopies() {}

  /**
   * Returns the path under which Spark reads the file. On a cluster that is a copy in Spark's
   * staging folder or on the default file system, which is deleted when the driver exits. If both
   * are local, the executors must see the original.
   *
   * @throws InvalidInputException if the executors cannot get the file
   */
  static String of(java.nio.file.Path file, SparkContext spark) {
    String plain = file.toAbsolutePath().toString();
    Path original = new Path("file", null, plain);
    Configuration hadoop = spark.hadoopConfiguration();
    boolean isDefaultLocal = isLocal(new Path(FileSystem.getDefaultUri(hadoop)));
    String inPlace = isDefaultLocal ? plain : original.toString();
    if (spark.isLocal()) {
      return inPlace;
    }
    try {
      Path staging = stagingFolder(spark);
      if (!isLocal(staging)) {
        return copy(original, new Path(staging, ".triptych-" + spark.applicationId()), hadoop);
      }
    } catch (IOException e) {
      throw new InvalidInputException(
          "%s: cannot be copied for the executors: %s; set %s to a writable URL"
              .formatted(
                  plain,
                  UrlPasswords.hidden(InvalidInputException.firstLine(e)),
                  STAGING_SETTINGS.get(spark.master().startsWith("k8s") ? 1 : 0)),
          e);
    }
    require(
        existsOnExecutors(plain, JavaSparkContext.fromSparkContext(spark)),
        "%s: the executors cannot see this catalog file; set TRIPTYCH_DATASETS_DIR to a shared"
            + " mount, or spark.hadoop.fs.defaultFS to a shared file system",
        plain);
    return inPlace;
  }

  private static boolean isLocal(Path qualified) {
    return "file".equals(qualified.toUri().getScheme());
  }

  private static Path stagingFolder(SparkContext spark) throws IOException {
    for (String setting : STAGING_SETTINGS) {
      if (spark.getConf().contains(setting)) {
        Path folder = new Path(spark.getConf().get(setting));
        return folder.getFileSystem(spark.hadoopConfiguration()).makeQualified(folder);
      }
    }
    return FileSystem.get(spark.hadoopConfiguration()).getHomeDirectory();
  }

  /** Keeps an earlier copy, from which Spark may have to recompute cached rows. */
  private static synchronized String copy(Path original, Path folder, Configuration hadoop)
      throws IOException {
    FileSystem files = folder.getFileSystem(hadoop);
    Path copy = new Path(new Path(folder, original.getParent().getName()), original.getName());
    if (!files.exists(copy)) {
      Path partial = copy.suffix(".part");
      files.mkdirs(copy.getParent());
      files.deleteOnExit(folder);
      files.copyFromLocalFile(original, partial);
      if (!files.rename(partial, copy)) {
        throw new IOException("cannot rename " + partial);
      }
    }
    return copy.toString();
  }

  private static boolean existsOnExecutors(String file, JavaSparkContext spark) {
    int numTasks = spark.defaultParallelism();
    return spark
        .parallelize(Collections.nCopies(numTasks, file), numTasks)
        .map(name -> new File(name).isFile())
        .reduce(Boolean::logicalAnd);
  }
}
