package dev.triptych.core.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.codec.RecordCodec.MessagePart;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Map;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.Size;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecordCodecTest {
  private static final RecordCodec<Said> CODEC = RecordCodec.of(Said.class);

  enum Colour {
    RED,
    GREEN
  }

  sealed interface Said {
    record Joined(String run, List<Integer> workers, @Nullable Place place) implements Said {}

    record Sent(int[] keys, long[] ids, double[] values, byte[] rest) implements Said {}

    record Left(boolean well, Colour colour, double share, List<Place> places) implements Said {
      public Left {
        if (share < 0) {
          throw new IllegalArgumentException("a share is not negative, got " + share);
        }
      }
    }
  }

  record Place(String host, int port) {}

  record Odd(StringBuilder text) {}

  @Property(tries = 50, seed = "1")
  void readsWhatWasWritten(
      @ForAll String run,
      @ForAll @Size(max = 5) List<Integer> workers,
      @ForAll double[] values,
      @ForAll Colour colour) {
    Place place = new Place(run, workers.size());
    for (Said said :
        List.of(
            new Said.Joined(run, workers, null),
            new Said.Joined(run, workers, place),
            new Said.Left(true, colour, 0.5, List.of(place, place)))) {
      assertThat(CODEC.decode(CODEC.encode(said))).isEqualTo(said);
    }
    Said.Sent sent = new Said.Sent(new int[] {1, -2}, new long[] {3}, values, new byte[] {4});
    assertThat(CODEC.decode(CODEC.encode(sent))).usingRecursiveComparison().isEqualTo(sent);
  }

  @Test
  void writesComponentsInTheirOrderLittleEndian() {
    ByteBuffer bytes = CODEC.encode(new Said.Joined("ab", List.of(7), null));
    assertThat(bytes.remaining()).isEqualTo(1 + 4 + 2 + 4 + 4 + 1);
    assertThat(bytes.get(0)).isZero();
    assertThat(bytes.order(ByteOrder.LITTLE_ENDIAN).getInt(1)).isEqualTo(2);
    assertThat(bytes.getInt(11)).isEqualTo(7);
  }

  @Test
  void refusesWhatIsNoMessage() {
    ByteBuffer whole = CODEC.encode(new Said.Joined("run", List.of(1, 2, 3), null));
    for (int length = 0; length < whole.remaining(); length++) {
      ByteBuffer cut = whole.duplicate().limit(length);
      assertThatThrownBy(() -> CODEC.decode(cut)).isInstanceOf(IllegalArgumentException.class);
    }
    assertThatThrownBy(
            () ->
                CODEC.decode(
                    ByteBuffer.allocate(whole.remaining() + 9)
                        .put(whole)
                        .flip()
                        .limit(whole.limit() + 1)))
        .hasMessageContaining("1 bytes too many");
    assertThatThrownBy(() -> CODEC.decode(ByteBuffer.wrap(new byte[] {3})))
        .hasMessageContaining("unknown kind 3 of 3");
  }

  @Test
  void believesNoCountBeforeTheBytesAreThere() {
    ByteBuffer bytes = ByteBuffer.allocate(9).order(ByteOrder.LITTLE_ENDIAN);
    bytes.put((byte) 1).putInt(Integer.MAX_VALUE).putInt(0).flip();
    assertThatThrownBy(() -> CODEC.decode(bytes))
        .hasMessageContaining("2147483647 items announced, 4 bytes left");
  }

  @Test
  void passesOnWhatARecordRefuses() {
    ByteBuffer bytes = CODEC.encode(new Said.Left(true, Colour.RED, 1, List.of()));
    bytes.order(ByteOrder.LITTLE_ENDIAN).putDouble(3, -1);
    assertThatThrownBy(() -> CODEC.decode(bytes)).hasMessage("a share is not negative, got -1.0");
  }

  @Test
  void namesAComponentThatCannotBeWritten() {
    assertThatThrownBy(() -> RecordCodec.of(Odd.class)).hasMessageContaining("text");
  }

  @Test
  void takesPartsLaidOutByHand() {
    MessagePart<StringBuilder> length =
        new MessagePart<>() {
          @Override
          public long length(StringBuilder value) {
            return 1;
          }

          @Override
          public void write(StringBuilder value, ByteBuffer out) {
            out.put((byte) value.length());
          }

          @Override
          public StringBuilder read(ByteBuffer in) {
            return new StringBuilder("x".repeat(in.get()));
          }
        };
    RecordCodec<Odd> codec = RecordCodec.of(Odd.class, Map.of(StringBuilder.class, length));
    ByteBuffer bytes = codec.encode(new Odd(new StringBuilder("abc")));
    assertThat(bytes.remaining()).isEqualTo(1);
    assertThat(codec.decode(bytes).text()).hasToString("xxx");
  }
}
