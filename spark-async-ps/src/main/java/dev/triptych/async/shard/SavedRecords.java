package dev.triptych.async.shard;

import dev.triptych.async.protocol.Message;
import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Writes records into a saved state, each as its length and its bytes. Internal. */
public final class SavedRecords {
  private SavedRecords() {}

  /**
   * @throws DamagedStateException unless what was read can be
   */
  static void require(boolean condition, String otherwise) throws DamagedStateException {
    if (!condition) {
      throw new DamagedStateException(otherwise);
    }
  }

  public static void write(Record record, StateWriter out) throws IOException {
    out.putBytes(Message.<Record>codecOf(record.getClass()).encode(record).array());
  }

  public static <R> R read(Class<R> type, StateReader in) throws IOException {
    try {
      return Message.<R>codecOf(type).decode(ByteBuffer.wrap(in.readBytes(Integer.MAX_VALUE)));
    } catch (IllegalArgumentException e) {
      throw new DamagedStateException(String.valueOf(e.getMessage()));
    }
  }

  public static void writeAll(Collection<? extends Record> records, StateWriter out)
      throws IOException {
    out.putInt(records.size());
    for (Record record : records) {
      write(record, out);
    }
  }

  /**
   * @param most more are refused
   */
  static <R> List<R> readAll(Class<R> type, StateReader in, int most) throws IOException {
    List<R> records = new ArrayList<>();
    for (int left = in.readCount(most); left > 0; left--) {
      records.add(read(type, in));
    }
    return records;
  }
}
