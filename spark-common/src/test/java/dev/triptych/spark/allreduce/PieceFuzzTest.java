package dev.triptych.spark.allreduce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.spark.transport.RequestHandler;
import dev.triptych.spark.transport.ValuesSink;
import dev.triptych.testing.FuzzTarget;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.stream.Stream;

/** An upload to node 1 of a ring of three: the header's length in one byte, header and body. */
class PieceFuzzTest extends FuzzTarget {
  @Override
  protected List<byte[]> seeds() {
    return Stream.of(
            new PieceHeader("run", 0, 0, 0, 1, 6, (byte) 8),
            new PieceHeader("run", 1, 1, 0, 3, 7, (byte) 4))
        .map(
            header -> {
              ByteBuffer bytes = PieceHeader.CODEC.encode(header);
              return ByteBuffer.allocate(1 + bytes.limit() + 2 * header.valueBytes())
                  .put((byte) bytes.limit())
                  .put(bytes)
                  .array();
            })
        .toList();
  }

  @Override
  protected boolean accepts(byte[] input) {
    if (input.length == 0 || (input[0] & 0xff) >= input.length) {
      return false;
    }
    int bodyStart = 1 + (input[0] & 0xff);
    ByteBuffer header = ByteBuffer.wrap(input, 1, bodyStart - 1);
    RequestHandler[] node = new RequestHandler[1];
    var unused =
        new RingAllReduce(
            "run",
            3,
            1,
            Duration.ZERO,
            new HashMap<>(),
            handler -> {
              node[0] = handler;
              return null;
            });
    try {
      ValuesSink sink = node[0].upload(header);
      // Portions that end inside values.
      for (int at = bodyStart; at < input.length; at += 11) {
        sink.take(ByteBuffer.wrap(input, at, Math.min(11, input.length - at)));
      }
      sink.complete();
    } catch (IllegalArgumentException e) {
      return false;
    } catch (Exception e) {
      throw new AssertionError(e);
    }
    PieceHeader piece = PieceHeader.CODEC.decode(header);
    assertThat(PieceHeader.CODEC.encode(piece)).isEqualTo(header);
    assertThat((input.length - bodyStart) / piece.valueBytes()).isBetween(1, piece.length());
    return true;
  }
}
