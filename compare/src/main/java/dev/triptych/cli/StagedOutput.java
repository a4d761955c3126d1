package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.spark.files.HadoopConf;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import org.apache.hadoop.io.NullWritable;
import org.apache.hadoop.io.compress.GzipCodec;
import org.apache.hadoop.mapred.FileOutputFormat;
import org.apache.hadoop.mapred.JobConf;
import org.apache.hadoop.mapred.TextOutputFormat;
import org.apache.spark.api.java.JavaRDD;
import scala.Tuple2;

/**
 * A new file or folder that appears complete or not at all. Spark writes its parts into a hidden
 * folder beside it, which {@link #close} deletes.
 */
final class StagedOutput implements AutoCloseable {
  private final String option;
  private final Location target;
  private final Location staging;
  private final Location parts;

  /** Rejects a target that exists or cannot be written, naming the option. */
  StagedOutput(String option, Location target) throws IOException {
    this.option = option;
    this.target = target;
    target.requireNew(option);
    staging = target.parent().resolve(".unfinished-" + UUID.randomUUID());
    parts = staging.resolve("parts");
    require(
        target.files().mkdirs(staging.path()), "%s: cannot write to %s", option, target.parent());
    target.files().deleteOnExit(staging.path());
  }

  /** Returns the path for Spark's writer. */
  String url() {
    return parts.url();
  }

  /** Writes a part per partition. Unlike a DataFrame's writer, it takes no seconds to start. */
  void saveText(JavaRDD<String> lines, boolean isCompressed) {
    JobConf job = new JobConf(HadoopConf.of(lines.context()));
    FileOutputFormat.setOutputCompressorClass(job, GzipCodec.class);
    FileOutputFormat.setCompressOutput(job, isCompressed);
    lines
        .mapToPair(line -> new Tuple2<>(NullWritable.get(), line))
        .saveAsHadoopFile(url(), NullWritable.class, String.class, TextOutputFormat.class, job);
  }

  /** Returns the files that Spark has written, in the order of their partitions. */
  List<Location> parts() throws IOException {
    return parts.list().stream()
        .filter(name -> name.startsWith("part-"))
        .sorted(Comparator.comparingInt(String::length))
        .map(parts::resolve)
        .toList();
  }

  /** Publishes Spark's folder as it is. */
  void publish() throws IOException {
    publish(parts);
  }

  /** Publishes a folder that has only the parts, named {@code part-00000} and this suffix. */
  void publishParts(String suffix) throws IOException {
    Location folder = staging.resolve("renamed");
    target.files().mkdirs(folder.path());
    int number = 0;
    for (Location part : parts()) {
      part.renameTo(folder.resolve(String.format(Locale.ROOT, "part-%05d%s", number++, suffix)));
    }
    publish(folder);
  }

  /** Publishes one file. Compressed parts can be joined too (RFC 1952, section 2.2). */
  void publishJoined(String header) throws IOException {
    Location file = staging.resolve("joined");
    try (OutputStream out = target.files().create(file.path())) {
      out.write(header.getBytes(StandardCharsets.UTF_8));
      for (Location part : parts()) {
        try (InputStream in = target.files().open(part.path())) {
          in.transferTo(out);
        }
        target.files().delete(part.path(), false);
      }
    }
    publish(file);
  }

  private void publish(Location result) throws IOException {
    target.requireNew(option);
    result.renameTo(target);
  }

  @Override
  public void close() throws IOException {
    target.files().delete(staging.path(), true);
  }
}
