package dev.triptych.spark.read;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import java.io.IOException;
import java.io.Serializable;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.io.LongWritable;
import org.apache.hadoop.io.Text;
import org.apache.hadoop.mapred.FileSplit;
import org.apache.hadoop.mapred.LineRecordReader;
import org.apache.spark.rdd.InputFileBlockHolder;
import org.apache.spark.util.SerializableConfiguration;

/**
 * Checks the bytes of the split that a task is reading. Spark's CSV reader turns invalid bytes into
 * U+FFFD, which valid text can also contain, so only a split with that character needs the check.
 */
record SplitEncoding(String charset, SerializableConfiguration hadoop) implements Serializable {
  /** Returns the message for bytes that are not in this encoding. */
  static String expected(String charset) {
    return "expected %s text, got other bytes; set %s to the file's, such as windows-1252 or UTF-16, or save it as UTF-8"
        .formatted(charset, Setting.ENCODING);
  }

  /** Reads the split again. */
  boolean isValid() {
    if (FileSample.isWide(Charset.forName(charset))) {
      return true; // Hadoop cannot find its lines. The sample has been checked.
    }
    Path file = new Path(URI.create(InputFileBlockHolder.getInputFilePath().toString()));
    FileSplit split =
        new FileSplit(
            file,
            InputFileBlockHolder.getStartOffset(),
            InputFileBlockHolder.getLength(),
            new String[0]);
    CharsetDecoder strict = Charset.forName(charset).newDecoder();
    LongWritable offset = new LongWritable();
    Text line = new Text();
    try (LineRecordReader lines = new LineRecordReader(hadoop.value(), split)) {
      while (lines.next(offset, line)) {
        strict.decode(ByteBuffer.wrap(line.getBytes(), 0, line.getLength()));
      }
      return true;
    } catch (CharacterCodingException e) {
      return false;
    } catch (IOException e) {
      throw InvalidInputException.because(DataFiles.shown(file.toUri()) + ": cannot be read", e);
    }
  }
}
