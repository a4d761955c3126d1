package dev.triptych.spark.read;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Serializable;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.compress.BZip2Codec;
import org.apache.hadoop.io.compress.CompressionCodec;
import org.apache.hadoop.io.compress.CompressionCodecFactory;
import org.apache.hadoop.io.compress.CompressionInputStream;
import org.apache.hadoop.io.compress.Decompressor;
import org.apache.hadoop.io.compress.GzipCodec;
import org.apache.hadoop.io.compress.SplitCompressionInputStream;
import org.apache.spark.rdd.InputFileBlockHolder;
import org.apache.spark.sql.SparkSession;

/**
 * Rejects overlong lines before Spark's line reader buffers them and runs out of memory. Hadoop's
 * own limit is not used because it skips such lines silently.
 *
 * <p>Each window of {@link #MAX_BYTES} is read only up to its first line break. So lines within the
 * limit always pass, and lines of twice the limit never do. Compressed files cannot seek: a {@link
 * Guard} checks gzip and bzip2 while Spark reads them, and those of other codecs take a pass.
 */
final class LineLimit {
  static final int MAX_BYTES = 16 << 20;

  private static final long WINDOW = MAX_BYTES + 1L;
  private static final long PART = 16 * WINDOW;
  private static final int MAX_PARTS_ON_DRIVER = 4;
  private static final String CODECS = "io.compression.codecs";

  /** The windows from one offset to another. A class, because Kryo cannot serialize records. */
  private static final class Part implements Serializable {
    private static final long serialVersionUID = 1L;

    final String file;
    final long from;
    final long to;

    Part(String file, long from, long to) {
      this.file = file;
      this.from = from;
      this.to = to;
    }
  }

  private LineLimit() {}

  /** Checks files, and makes the session check what can only be seen while reading them. */
  static void check(DataFiles data) {
    Configuration hadoop = data.hadoop;
    CompressionCodecFactory codecs = new CompressionCodecFactory(hadoop);
    Set<Class<?>> guarded = installGuards(data.spark, hadoop, codecs);
    List<Part> parts = new ArrayList<>();
    for (String file : data.files) {
      Path path = new Path(URI.create(file));
      CompressionCodec codec = codecs.getCodec(path);
      if (codec != null && guarded.contains(codec.getClass())) {
        // The first line is parsed before any task runs.
        parts.add(new Part(file, 0, 1));
      } else if (codec != null
          || file.matches("(?i).*\\.(gzip|zstd)")
          || data.files.size() > MAX_PARTS_ON_DRIVER) {
        parts.add(new Part(file, 0, Long.MAX_VALUE));
      } else {
        long length =
            DataFiles.reading(
                DataFiles.shown(path.toUri()),
                () -> path.getFileSystem(hadoop).getFileStatus(path).getLen());
        for (long from = 0; from < length; from += PART) {
          parts.add(new Part(file, from, Math.min(length, from + PART)));
        }
      }
    }
    boolean onDriver =
        parts.size() <= MAX_PARTS_ON_DRIVER
            && parts.stream().allMatch(part -> part.to < Long.MAX_VALUE);
    String problem = data.firstProblem(parts, onDriver, LineLimit::problem);
    require(problem.isEmpty(), "%s", problem);
  }

  /** Returns the message for a line such as "line 7". */
  private static String tooLong(String file, String line) {
    return "%s: %s is too long: expected at most %s MiB; put each row on its own line, or use Parquet"
        .formatted(DataFiles.shown(URI.create(file)), line, MAX_BYTES >> 20);
  }

  private static String problem(Part part, Configuration hadoop) {
    try (InputStream raw = FileSample.open(part.file, hadoop)) {
      InputStream in = new BufferedInputStream(raw);
      long position = 0;
      for (long start = part.from; start < part.to; start += WINDOW) {
        // Object stores implement skip by reading.
        if (raw instanceof FSDataInputStream seekable) {
          seekable.seek(start);
          in = new BufferedInputStream(raw);
        } else {
          in.skipNBytes(start - position);
        }
        position = start + 1;
        for (int b = in.read(); b != '\n' && b != '\r'; b = in.read()) {
          if (b < 0) {
            return "";
          }
          if (++position - start > WINDOW) {
            return tooLong(part.file, lineAt(part.file, hadoop, start));
          }
        }
      }
      return "";
    } catch (IOException e) {
      // Either the end of the file, or a read error that the actual reader will report.
      return "";
    }
  }

  private static String lineAt(String file, Configuration hadoop, long offset) throws IOException {
    if (offset > PART) {
      return "the line at byte " + offset;
    }
    try (InputStream in = new BufferedInputStream(FileSample.open(file, hadoop))) {
      long line = 1;
      for (long i = 0; i < offset; i++) {
        line += in.read() == '\n' ? 1 : 0;
      }
      return "line " + line;
    }
  }

  /** Replaces Hadoop's codecs, but not a user's own, in a session. Returns the replaced classes. */
  private static Set<Class<?>> installGuards(
      SparkSession spark, Configuration hadoop, CompressionCodecFactory codecs) {
    List<String> names = new ArrayList<>(hadoop.getTrimmedStringCollection(CODECS));
    Set<Class<?>> replaced = new HashSet<>();
    for (Class<?> guard : List.of(Gzip.class, Bzip2.class)) {
      Path example = new Path(guard == Gzip.class ? "a.gz" : "a.bz2");
      // Hadoop's class loader does not see a jar that was added to a running session.
      if (codecs.getCodec(example).getClass() == guard.getSuperclass()
          && hadoop.getClassByNameOrNull(guard.getName()) != null) {
        names.add(guard.getName());
        replaced.add(guard.getSuperclass());
      }
    }
    spark.conf().set(CODECS, String.join(",", names));
    return replaced;
  }

  static final class Gzip extends GzipCodec {
    @Override
    public CompressionInputStream createInputStream(InputStream in, Decompressor decompressor)
        throws IOException {
      return new Guard(super.createInputStream(in, decompressor), 0, 0);
    }
  }

  static final class Bzip2 extends BZip2Codec {
    @Override
    public CompressionInputStream createInputStream(InputStream in, Decompressor decompressor)
        throws IOException {
      return new Guard(super.createInputStream(in, decompressor), 0, 0);
    }

    @Override
    public SplitCompressionInputStream createInputStream(
        InputStream in, Decompressor decompressor, long start, long end, READ_MODE mode)
        throws IOException {
      SplitCompressionInputStream split =
          super.createInputStream(in, decompressor, start, end, mode);
      return new Guard(split, split.getAdjustedStart(), split.getAdjustedEnd());
    }
  }

  /** Enforces the limit on decompressed bytes. */
  private static final class Guard extends SplitCompressionInputStream {
    private final CompressionInputStream decompressed;
    private long line = 1;
    private int length;

    Guard(CompressionInputStream decompressed, long start, long end) throws IOException {
      super(decompressed, start, end);
      this.decompressed = decompressed;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] buffer, int offset, int capacity) throws IOException {
      int count = decompressed.read(buffer, offset, capacity);
      for (int i = offset; i < offset + count; i++) {
        if (buffer[i] == '\n' || buffer[i] == '\r') {
          line += buffer[i] == '\n' ? 1 : 0;
          length = 0;
        } else if (++length > 2 * MAX_BYTES) {
          throw new InvalidInputException(
              tooLong(
                  InputFileBlockHolder.getInputFilePath().toString(),
                  InputFileBlockHolder.getStartOffset() > 0 ? "a line" : "line " + line));
        }
      }
      return count;
    }

    @Override
    public long getPos() throws IOException {
      return decompressed.getPos();
    }

    @Override
    public void resetState() throws IOException {
      decompressed.resetState();
    }
  }
}
