package dev.triptych.spark.allreduce;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.codec.RecordCodec;
import dev.triptych.spark.transport.Values;

/**
 * Which piece it is; goes before its values on the way to another process.
 *
 * @param sequence the all-reduce, counted from 0 in every run
 * @param chunk of the plan
 * @param piece of the chunk
 * @param hop that brings it to the receiver
 * @param length of the whole vector, not negative
 * @param valueBytes 8, or 4 if the values travel in float32
 */
record PieceHeader(
    String runId, long sequence, int chunk, int piece, int hop, int length, byte valueBytes) {
  static final RecordCodec<PieceHeader> CODEC = RecordCodec.of(PieceHeader.class);

  PieceHeader {
    check(
        valueBytes == Float.BYTES || valueBytes == Double.BYTES, "values of %s bytes", valueBytes);
  }

  boolean isRounded() {
    return valueBytes == Float.BYTES;
  }

  /** The same piece at its next hop. */
  PieceHeader next() {
    return new PieceHeader(runId, sequence, chunk, piece, hop + 1, length, valueBytes);
  }

  /** Node that it comes to. */
  int receiver(int numNodes) {
    return Math.floorMod(chunk + hop, numNodes);
  }

  /** Returns an array in the form in which it travels. */
  Values wire(double[] values) {
    return isRounded() ? new Values.Narrowed(values) : new Values.Doubles(values);
  }
}
