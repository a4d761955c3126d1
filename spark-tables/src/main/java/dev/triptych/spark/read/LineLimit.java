package dev.triptych.spark.read;

import static dev.triptych.core.InvalidInputException.require;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.Serializable;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.compress.CompressionCodec;
import org.apache.hadoop.io.compress.CompressionCodecFactory;

/**
 * Rejects overlong lines before Spark's line reader buffers them and runs out of memory. Hadoop's
 * own limit is not used because it skips such lines silently.
 *
 * <p>Each window of {@link #MAX_BYTES} is read only up to its first line break. So lines within the
 * limit always pass, and lines of twice the limit never do. Compressed files cannot seek: {@link
 * LineLimitCodecs} checks them while Spark reads them, and those of other codecs take a pass.
 */
final class LineLimit {
  static final int MAX_BYTES = 16 << 20;

  private static final long WINDOW = MAX_BYTES + 1L;
  private static final long PART = 16 * WINDOW;
  private static final int MAX_PARTS_ON_DRIVER = 4;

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
    Set<Class<?>> guarded = LineLimitCodecs.install(data.spark, hadoop, codecs);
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
  static String tooLong(String file, String line) {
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
}
