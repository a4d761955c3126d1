package dev.triptych.spark.read;

import dev.triptych.core.InvalidInputException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.compress.BZip2Codec;
import org.apache.hadoop.io.compress.CompressionCodecFactory;
import org.apache.hadoop.io.compress.CompressionInputStream;
import org.apache.hadoop.io.compress.Decompressor;
import org.apache.hadoop.io.compress.GzipCodec;
import org.apache.hadoop.io.compress.SplitCompressionInputStream;
import org.apache.spark.rdd.InputFileBlockHolder;
import org.apache.spark.sql.SparkSession;

/** Hadoop's gzip and bzip2 codecs, with streams that enforce the {@link LineLimit}. */
final class LineLimitCodecs {
  private static final String CODECS = "io.compression.codecs";

  private LineLimitCodecs() {}

  /** Replaces Hadoop's codecs, but not a user's own, in a session. Returns the replaced classes. */
  static Set<Class<?>> install(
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
        } else if (++length > 2 * LineLimit.MAX_BYTES) {
          throw new InvalidInputException(
              LineLimit.tooLong(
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
