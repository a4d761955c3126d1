package dev.triptych.spark.transport;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** A float or double array as nodes exchange it; its bytes are little-endian. */
public sealed interface Values permits Values.Doubles, Values.Floats, Values.Narrowed {
  /** Number of values. */
  int length();

  /** 8 or 4. */
  int valueBytes();

  /** Puts values, as many as {@code bytes} holds, from {@code begin} on. */
  void put(int begin, ByteBuffer bytes);

  /** Writes the values from {@code begin} on until {@code out} is full; it holds whole values. */
  void write(int begin, ByteBuffer out);

  /** Values of 8 bytes. */
  record Doubles(double[] values) implements Values {
    @Override
    public int length() {
      return values.length;
    }

    @Override
    public int valueBytes() {
      return Double.BYTES;
    }

    @Override
    public void put(int begin, ByteBuffer bytes) {
      var in = bytes.order(ByteOrder.LITTLE_ENDIAN).asDoubleBuffer();
      in.get(values, begin, in.remaining());
      bytes.position(bytes.limit());
    }

    @Override
    public void write(int begin, ByteBuffer out) {
      out.order(ByteOrder.LITTLE_ENDIAN)
          .asDoubleBuffer()
          .put(values, begin, out.remaining() / Double.BYTES);
      out.position(out.limit());
    }
  }

  /** Values of 4 bytes. */
  record Floats(float[] values) implements Values {
    @Override
    public int length() {
      return values.length;
    }

    @Override
    public int valueBytes() {
      return Float.BYTES;
    }

    @Override
    public void put(int begin, ByteBuffer bytes) {
      var in = bytes.order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
      in.get(values, begin, in.remaining());
      bytes.position(bytes.limit());
    }

    @Override
    public void write(int begin, ByteBuffer out) {
      out.order(ByteOrder.LITTLE_ENDIAN)
          .asFloatBuffer()
          .put(values, begin, out.remaining() / Float.BYTES);
      out.position(out.limit());
    }
  }

  /** Doubles that travel as the nearest floats. */
  @SuppressWarnings("ArrayRecordComponent")
  record Narrowed(double[] values) implements Values {
    @Override
    public int length() {
      return values.length;
    }

    @Override
    public int valueBytes() {
      return Float.BYTES;
    }

    @Override
    public void put(int begin, ByteBuffer bytes) {
      bytes.order(ByteOrder.LITTLE_ENDIAN);
      for (int j = begin; bytes.hasRemaining(); j++) {
        values[j] = bytes.getFloat();
      }
    }

    @Override
    public void write(int begin, ByteBuffer out) {
      out.order(ByteOrder.LITTLE_ENDIAN);
      for (int j = begin; out.hasRemaining(); j++) {
        out.putFloat((float) values[j]);
      }
    }
  }
}
