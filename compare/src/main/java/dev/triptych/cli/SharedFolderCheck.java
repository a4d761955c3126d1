package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.files.HadoopConf;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.util.SerializableConfiguration;

/**
 * Verifies that the driver sees what executors write to a folder. Otherwise Spark would report
 * success and leave the parts of a model scattered over the hosts.
 */
final class SharedFolderCheck {
  private SharedFolderCheck() {}

  /** Runs one small task per slot. Does nothing in local mode. */
  static void run(SparkContext spark, Location folder, Duration maxWait) throws IOException {
    if (spark.isLocal()) {
      return;
    }
    JavaSparkContext context = JavaSparkContext.fromSparkContext(spark);
    SerializableConfiguration hadoop = new SerializableConfiguration(HadoopConf.of(spark));
    Location probe = folder.resolve(".probe-" + UUID.randomUUID());
    String url = probe.url();
    int numTasks = context.defaultParallelism();
    try {
      probe.files().mkdirs(probe.path());
      List<String> failures =
          WatchedJob.run(
              context,
              "checking --out",
              maxWait,
              () ->
                  context
                      .parallelize(IntStream.range(0, numTasks).boxed().toList(), numTasks)
                      .map(task -> writeProbe(new Path(url), task, hadoop))
                      .collect());
      String failure = failures.stream().filter(text -> !text.isEmpty()).findFirst().orElse("");
      require(
          failure.isEmpty(),
          "--out: expected a folder that the driver and all executors share, but %s %s; use a URL such as hdfs:///... or a shared mount",
          folder,
          failure);
    } finally {
      probe.files().delete(probe.path(), true);
    }
  }

  /** Returns what went wrong, or an empty string. */
  private static String writeProbe(Path probe, int task, SerializableConfiguration hadoop) {
    String executor = "executor " + SparkEnv.get().executorId();
    try {
      FileSystem files = probe.getFileSystem(hadoop.value());
      if (!files.exists(probe)) {
        return "is a different place on " + executor;
      }
      files.create(new Path(probe, String.valueOf(task))).close();
      return "";
    } catch (IOException e) {
      return "is not writable on " + executor + " (" + InvalidInputException.firstLine(e) + ")";
    }
  }
}
