package dev.triptych.async.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.protocol.Message.ShardRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class MessageTest {

  @Test
  void everyTypeHasASampleAndEverySampleSurvivesTheRoundTrip() {
    Set<Class<?>> seen = new HashSet<>();
    for (Message message : samples()) {
      Message decoded = Message.decode(Message.encode(message));
      assertThat(decoded)
          .usingRecursiveComparison()
          .withEqualsForType(Selection::equals, Selection.class)
          .isEqualTo(message);
      assertThat(Message.encode(decoded)).isEqualTo(Message.encode(message));
      seen.add(
          decoded instanceof ShardRequest asked ? asked.request().getClass() : decoded.getClass());
    }
    assertThat(seen).containsAll(records(Request.class)).containsAll(records(Answer.class));
  }

  private static List<Class<?>> records(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses())
            .flatMap(permitted -> records(permitted).stream())
            .toList()
        : List.of(type);
  }

  @Test
  void everyTruncationAndEveryExtraByteIsRefused() {
    for (Message message : samples()) {
      ByteBuffer bytes = Message.encode(message);
      for (int length = 0; length < bytes.limit(); length++) {
        ByteBuffer cut = bytes.duplicate().limit(length);
        assertThatThrownBy(() -> Message.decode(cut))
            .as("%s cut to %d", message, length)
            .isInstanceOf(IllegalArgumentException.class);
      }
      ByteBuffer longer = ByteBuffer.allocate(bytes.limit() + 1).put(bytes.duplicate()).rewind();
      assertThatThrownBy(() -> Message.decode(longer)).isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void anotherProtocolVersionIsRefusedByName() {
    ByteBuffer bytes = Message.encode(new Answer.Done());
    bytes.put(0, (byte) 9);
    assertThatThrownBy(() -> Message.decode(bytes))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("protocol version 9, expected " + Message.VERSION);
  }

  private static List<Message> samples() {
    List<Message> samples = new ArrayList<>(Samples.requests());
    samples.addAll(Samples.answers());
    return samples;
  }
}
