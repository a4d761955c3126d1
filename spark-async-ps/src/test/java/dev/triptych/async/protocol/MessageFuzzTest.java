package dev.triptych.async.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.testing.FuzzTarget;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;

/** A message of the parameter server's protocol. */
class MessageFuzzTest extends FuzzTarget {
  @Override
  protected List<byte[]> seeds() {
    return Stream.<Message>concat(Samples.requests().stream(), Samples.answers().stream())
        .map(message -> Message.encode(message).array())
        .toList();
  }

  @Override
  protected boolean accepts(byte[] input) {
    Message message;
    try {
      message = Message.decode(ByteBuffer.wrap(input));
    } catch (IllegalArgumentException e) {
      return false;
    }
    // Encoding rounds quantized values, and once more if that makes them NaN or negligible.
    ByteBuffer rounded = recoded(Message.encode(message));
    assertThat(recoded(rounded)).isEqualTo(rounded);
    assertThat(Message.length(message)).isEqualTo(rounded.remaining());
    return true;
  }

  private static ByteBuffer recoded(ByteBuffer bytes) {
    return Message.encode(Message.decode(bytes));
  }
}
