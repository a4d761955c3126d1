package dev.triptych.gossip.algorithm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.codec.RecordCodec;
import java.nio.ByteBuffer;
import java.util.List;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.DoubleRange;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

class MessagePropertyTest {
  private static final RecordCodec<Message> CODEC = RecordCodec.of(Message.class);

  @Property(tries = 200, seed = "1")
  void everyFormComesBackWithTheSameBitsAndItsAnnouncedBytes(
      @ForAll @Size(max = 150) List<@DoubleRange(min = -1e9, max = 1e9) Double> drawn) {
    double[] vector = drawn.stream().mapToDouble(Double::doubleValue).toArray();
    for (Message message : forms(vector)) {
      Message read = CODEC.decode(CODEC.encode(message));

      assertThat(read).hasSameClassAs(message);
      assertThat(read.payloadBytes()).isEqualTo(message.payloadBytes());
      assertThat(read.values()).containsExactly(message.values());
    }
  }

  @Property(tries = 300, seed = "1")
  void cutBytesAreRefusedAndNothingElseIsThrown(
      @ForAll @Size(min = 1, max = 20) List<@DoubleRange(min = -10, max = 10) Double> drawn,
      @ForAll @IntRange(min = 0, max = 4) int form,
      @ForAll @IntRange(min = 0, max = 200) int cut) {
    double[] vector = drawn.stream().mapToDouble(Double::doubleValue).toArray();
    Message message = forms(vector).get(form);
    ByteBuffer bytes = CODEC.encode(message);
    ByteBuffer part = bytes.slice(0, Math.min(cut, bytes.remaining() - 1));

    assertThatThrownBy(() -> CODEC.decode(part)).isInstanceOf(IllegalArgumentException.class);
  }

  @Property(tries = 300, seed = "1")
  void anyBytesAreAMessageOrRefused(@ForAll @Size(max = 60) byte[] bytes) {
    try {
      assertThat(CODEC.decode(ByteBuffer.wrap(bytes)).length()).isNotNegative();
    } catch (IllegalArgumentException e) {
      assertThat(e)
          .hasMessageMatching("Message: .*|.* (items announced|of signs|of -?\\d+|kind|below) ?.*");
    }
  }

  @Example
  void bytesPerValueAreThoseOfTheForm() {
    double[] vector = new double[1000];
    assertThat(DenseMessage.of(vector).payloadBytes()).isEqualTo(8000);
    assertThat(LossyMessages.rounded(vector).payloadBytes()).isEqualTo(4000);
    assertThat(SignMessage.of(vector).payloadBytes()).isEqualTo(8 + 16 * 8);
    assertThat(QuantizedMessage.of(vector).payloadBytes()).isEqualTo(8 + 1000);
  }

  private static List<Message> forms(double[] vector) {
    int[] indices = new int[(vector.length + 2) / 3];
    double[] values = new double[indices.length];
    for (int k = 0; k < indices.length; k++) {
      indices[k] = 3 * k;
      values[k] = vector[3 * k];
    }
    return List.of(
        DenseMessage.of(vector),
        LossyMessages.rounded(vector),
        new SparseMessage(vector.length, indices, values),
        SignMessage.of(vector),
        QuantizedMessage.of(vector));
  }
}
