package dev.triptych.async.shard;

import dev.triptych.async.protocol.Message;
import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.core.codec.RecordCodec;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Writes records into a saved state, each as its length and its bytes. */
final class SavedRecords<R> {
  private final RecordCodec<R> codec;

  private SavedRecords(RecordCodec<R> codec) {
    this.codec = codec;
  }

  static <R> SavedRecords<R> of(Class<R> type) {
    return new SavedRecords<>(Message.codecOf(type));
  }

  /**
   * @throws DamagedStateException unless what was read can be
   */
  static void require(boolean condition, String otherwise) throws DamagedStateException {
    if (!condition) {
      throw new DamagedStateException(otherwise);
    }
  }

  void write(R record, StateWriter out) throws IOException {
    out.putBytes(codec.encode(record).array());
  }

  R read(StateReader in) throws IOException {
    try {
      return codec.decode(ByteBuffer.wrap(in.readBytes(Integer.MAX_VALUE)));
    } catch (IllegalArgumentException e) {
      throw new DamagedStateException(String.valueOf(e.getMessage()));
    }
  }

  void writeAll(Collection<R> records, StateWriter out) throws IOException {
    out.putInt(records.size());
    for (R record : records) {
      write(record, out);
    }
  }

  /**
   * @param most more are refused
   */
  List<R> readAll(StateReader in, int most) throws IOException {
    List<R> records = new ArrayList<>();
    for (int left = in.readCount(most); left > 0; left--) {
      records.add(read(in));
    }
    return records;
  }
}
