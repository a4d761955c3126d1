package dev.triptych.spark.checkpoint;

import dev.triptych.spark.files.UrlPasswords;
import java.io.IOException;
import java.io.InputStream;
import java.io.Serializable;
import java.util.UUID;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSError;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.spark.util.SerializableConfiguration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A task's access to the parts of one checkpoint.
 *
 * <p>On an executor the path may be missing, or name a different local directory. A marker file
 * with the driver's modification time shows that it is the same one. Failures return null, so that
 * the driver can transfer the part instead. They are not thrown because Spark would log the path,
 * which may contain a password.
 */
public final class SharedParts implements Serializable {
  private static final long serialVersionUID = 1L;
  private static final Logger LOG = LoggerFactory.getLogger(SharedParts.class);

  private final SerializableConfiguration conf;
  private final Path marker;
  private final long markerTime;
  private final String part;

  SharedParts(Configuration conf, Path marker, String part) throws IOException {
    FileSystem files = marker.getFileSystem(conf);
    this.conf = new SerializableConfiguration(conf);
    this.marker = files.makeQualified(marker);
    this.markerTime = files.getFileStatus(marker).getModificationTime();
    this.part = part;
  }

  /** Decodes and validates a part. */
  public interface PartReader<T> {
    T read(InputStream in) throws IOException;
  }

  /** Reads a part of a saved checkpoint, or returns null if this process cannot. */
  public <T> @Nullable T read(int index, PartReader<T> reader) {
    try (InputStream in =
        files().open(CheckpointDirectory.partFile(marker.getParent(), part, index))) {
      return reader.read(in);
    } catch (IOException | RuntimeException | FSError e) {
      LOG.info("the driver will read checkpoint part {}: {}", index, UrlPasswords.hidden(e));
      return null;
    }
  }

  /** Writes a part of a new checkpoint, or returns null if this process cannot. */
  public @Nullable StagedPart write(int index, CheckpointDirectory.StateSource source)
      throws InterruptedException {
    String name = UUID.randomUUID().toString(); // attempts of one task must not share a file
    try {
      Path file = new Path(marker.getParent(), name);
      return new StagedPart(
          index, name, CheckpointDirectory.writePart(files(), file, index, source));
    } catch (IOException | RuntimeException | FSError e) {
      LOG.info("the driver will write checkpoint part {}: {}", index, UrlPasswords.hidden(e));
      return null;
    }
  }

  private FileSystem files() throws IOException {
    FileSystem files = marker.getFileSystem(conf.value());
    if (files.getFileStatus(marker).getModificationTime() != markerTime) {
      throw new IOException(marker + " differs from the driver's file");
    }
    return files;
  }

  /** A checkpoint part written by a task and not yet committed. Not a record, because of Kryo. */
  public static final class StagedPart implements Serializable {
    private static final long serialVersionUID = 1L;

    final int index;
    final String fileName;
    final long bytes;
    final long checksum;

    StagedPart(int index, String fileName, Manifest.Part contents) {
      this.index = index;
      this.fileName = fileName;
      this.bytes = contents.bytes();
      this.checksum = contents.checksum();
    }
  }
}
