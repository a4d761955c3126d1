package dev.triptych.spark.read;

import static dev.triptych.core.InvalidInputException.require;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.util.SerializableConfiguration;

/**
 * Rejects overlong lines before Spark's line reader buffers them and runs out of memory. Hadoop's
 * own limit is not used because it skips such lines silently.
 *
 * <p>Each window of {@link #MAX_BYTES} is read only up to its first line break. So lines within the
 * limit always pass, and lines of twice the limit never do.
 */
final class LineLimit {
  static final int MAX_BYTES = 16 << 20;

  private static final int MAX_FILES_ON_DRIVER = 4;

  private LineLimit() {}

  static void check(SparkSession spark, List<String> files, Configuration hadoop) {
    SerializableConfiguration shared = new SerializableConfiguration(hadoop);
    JavaSparkContext context = JavaSparkContext.fromSparkContext(spark.sparkContext());
    List<Long> lines =
        files.size() <= MAX_FILES_ON_DRIVER
            ? files.stream().map(file -> overlongLine(file, hadoop)).toList()
            : context
                .parallelize(files, Math.min(files.size(), 4 * context.defaultParallelism()))
                .map(file -> overlongLine(file, shared.value()))
                .collect();
    for (int f = 0; f < files.size(); f++) {
      require(
          lines.get(f) == 0,
          "%s: line %d is too long: expected at most %d MiB; put each row on its own line, or use Parquet",
          DataFiles.shown(URI.create(files.get(f))),
          lines.get(f),
          MAX_BYTES >> 20);
    }
  }

  /** Returns the number of the first overlong line, or 0. */
  private static long overlongLine(String file, Configuration hadoop) {
    try (InputStream in = new BufferedInputStream(FileSample.open(file, hadoop))) {
      for (long start = 0; ; start += MAX_BYTES + 1) {
        int length = 0;
        for (int b = in.read(); b != '\n' && b != '\r'; b = in.read()) {
          if (b < 0) {
            return 0;
          }
          if (++length > MAX_BYTES) {
            return lineAt(file, hadoop, start);
          }
        }
        in.skipNBytes(MAX_BYTES - length);
      }
    } catch (IOException e) {
      // Either the end of the file, or a read error that the actual reader will report.
      return 0;
    }
  }

  private static long lineAt(String file, Configuration hadoop, long offset) throws IOException {
    try (InputStream in = new BufferedInputStream(FileSample.open(file, hadoop))) {
      long line = 1;
      for (long i = 0; i < offset; i++) {
        line += in.read() == '\n' ? 1 : 0;
      }
      return line;
    }
  }
}
