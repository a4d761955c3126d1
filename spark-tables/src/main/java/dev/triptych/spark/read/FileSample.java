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
 * @param invalidLine number of the first line that is not in the encoding, or 0
 */
record FileSample(String magic, Charset encoding, String text, long invalidLine) {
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
    Charset encoding = requested == null ? StandardCharsets.UTF_8 : requested;
    String text = new String(bytes, encoding).replace("\r\n", "\n").replace('\r', '\n');
    int end = isComplete || text.lastIndexOf('\n') <= 0 ? text.length() : text.lastIndexOf('\n');
    // UTF-16 without a byte-order mark can be valid UTF-8.
    boolean looksWide = magic.matches("([^\0]\0){4}|(\0[^\0]){4}");
    return new FileSample(
        magic,
        encoding,
        text.substring(text.startsWith("\ufeff") ? 1 : 0, end),
        looksWide && !isWide(encoding) ? 1 : invalidLine(bytes, encoding, isComplete));
  }

  /** Opens a file by URI and decompresses it according to its extension, as Spark does. */
  static InputStream open(String file, Configuration hadoop) throws IOException {
    return CodecStreams.createInputStream(hadoop, new Path(URI.create(file)));
  }

  private static long invalidLine(byte[] bytes, Charset encoding, boolean isComplete) {
    CharBuffer valid = CharBuffer.allocate(bytes.length);
    return encoding.newDecoder().decode(ByteBuffer.wrap(bytes), valid, isComplete).isError()
        ? (valid.flip() + ".").lines().count()
        : 0;
  }

  /** Returns whether the file is neither in this encoding nor in a columnar format. */
  boolean isOtherText() {
    return invalidLine > 0 && !magic.startsWith("PAR1") && !magic.startsWith("ORC");
  }

  /** Rejects a text file whose sample is not in the encoding. */
  void requireValidText(String file) {
    InvalidInputException.require(
        invalidLine == 0,
        "%s: line %d: %s",
        DataFiles.shown(URI.create(file)),
        invalidLine,
        SplitEncoding.expected(encoding.name()));
  }

  /** Returns whether a line break takes several bytes, which Spark's line reader cannot handle. */
  boolean hasWideEncoding() {
    return isWide(encoding);
  }

  static boolean isWide(Charset encoding) {
    return "\n".getBytes(encoding).length > 1;
  }
}
