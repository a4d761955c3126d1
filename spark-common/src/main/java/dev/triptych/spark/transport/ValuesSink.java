package dev.triptych.spark.transport;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Puts the bytes of an upload into a vector as they arrive. Bytes may come in any portions, also
 * cut inside a value. Runs on one event loop and must not block. What it throws fails the upload
 * with that message, and the rest of the body is skipped.
 */
public class ValuesSink {
  private final Values vector;
  private final int end;
  // What came of a value that is cut by the end of a portion.
  private final ByteBuffer cut;
  private int next;

  /**
   * @param begin first value
   * @param end after the last value
   */
  public ValuesSink(Values vector, int begin, int end) {
    this.vector = vector;
    this.next = begin;
    this.end = end;
    this.cut = ByteBuffer.allocate(vector.valueBytes());
  }

  /** Takes the next bytes, which are valid during this call only. */
  public void take(ByteBuffer bytes) {
    if (cut.position() + (long) bytes.remaining() > (end - next) * (long) cut.capacity()) {
      throw new IllegalArgumentException("more bytes than were announced");
    }
    while (cut.position() > 0 && bytes.hasRemaining()) {
      cut.put(bytes.get());
      if (!cut.hasRemaining()) {
        whole(cut.flip());
        cut.clear();
      }
    }
    int limit = bytes.limit();
    int rest = bytes.remaining() % cut.capacity();
    if (bytes.remaining() > rest) {
      bytes.limit(limit - rest);
      whole(bytes);
      bytes.limit(limit);
    }
    cut.put(bytes);
  }

  private void whole(ByteBuffer values) {
    int count = values.remaining() / cut.capacity();
    put(next, values);
    next += count;
  }

  /** Puts all values of a buffer into the vector, from {@code at} on. */
  protected void put(int at, ByteBuffer values) {
    vector.put(at, values);
  }

  /**
   * All bytes have come; what is to be done with the vector then comes after this.
   *
   * @throws IllegalArgumentException if some are missing
   */
  public void complete() {
    if (next != end || cut.position() > 0) {
      throw new IllegalArgumentException("the bytes ended " + (end - next) + " values too early");
    }
  }

  /** Called if the connection ends before all bytes have come. */
  public void failed(@Nullable Throwable cause) {}
}
