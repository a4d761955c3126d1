package dev.triptych.spark.read;

import dev.triptych.core.InvalidInputException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.Path;
import org.apache.spark.sql.execution.datasources.CodecStreams;
import org.jspecify.annotations.Nullable;

/**
 * The beginning of a file, decompressed and decoded.
 *
 * @param magic the first bytes, one character each
 * @param text whole lines, except that a line beyond {@link LineLimit#MAX_BYTES} is cut off
 */
record FileSample(String magic, Charset encoding, String text) {
  private static final int MIN_LINES = 5;

  /** Reads about {@code numBytes} bytes, or more if the lines are long. */
  static FileSample read(
      String file, Configuration hadoop, @Nullable Charset requested, int numBytes) {
    ByteArrayOutputStream head = new ByteArrayOutputStream();
    boolean isComplete = false;
    try (InputStream in = open(file, hadoop)) {
      int numLineEnds = 0;
      while (!isComplete && numLineEnds < MIN_LINES && head.size() <= LineLimit.MAX_BYTES) {
        byte[] chunk = in.readNBytes(numBytes);
        head.write(chunk);
        isComplete = chunk.length < numBytes;
        for (byte b : chunk) {
          numLineEnds += b == '\n' || b == '\r' ? 1 : 0;
        }
      }
    } catch (IOException e) {
      throw InvalidInputException.because(
          DataFiles.shown(URI.create(file)) + ": cannot be read", e);
    }
    byte[] bytes = head.toByteArray();
    String magic = new String(bytes, 0, Math.min(8, bytes.length), StandardCharsets.ISO_8859_1);
    Charset encoding = requested == null ? detectEncoding(magic, bytes) : requested;
    String text = new String(bytes, encoding).replace("\r\n", "\n").replace('\r', '\n');
    int end = isComplete || text.lastIndexOf('\n') <= 0 ? text.length() : text.lastIndexOf('\n');
    return new FileSample(magic, encoding, text.substring(text.startsWith("\ufeff") ? 1 : 0, end));
  }

  /** Opens a file by URI and decompresses it according to its extension, as Spark does. */
  static InputStream open(String file, Configuration hadoop) throws IOException {
    return CodecStreams.createInputStream(hadoop, new Path(URI.create(file)));
  }

  private static Charset detectEncoding(String magic, byte[] bytes) {
    if (magic.startsWith("ÿþ\0\0") || magic.startsWith("\0\0þÿ")) {
      return Charset.forName("UTF-32");
    }
    if (magic.startsWith("ÿþ") || magic.startsWith("þÿ")) {
      return StandardCharsets.UTF_16;
    }
    if (magic.matches("([^\0]\0){4}")) {
      return StandardCharsets.UTF_16LE;
    }
    if (magic.matches("(\0[^\0]){4}")) {
      return StandardCharsets.UTF_16BE;
    }
    boolean isUtf8 =
        !StandardCharsets.UTF_8
            .newDecoder()
            .decode(ByteBuffer.wrap(bytes), CharBuffer.allocate(bytes.length), false)
            .isError();
    return isUtf8 ? StandardCharsets.UTF_8 : Charset.forName("windows-1252");
  }

  /** Returns whether a line break takes several bytes, which Spark's line reader cannot handle. */
  boolean hasWideEncoding() {
    return "\n".getBytes(encoding).length > 1;
  }
}
