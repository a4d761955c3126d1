package dev.triptych.async.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.codec.RecordCodec.MessagePart;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.SplittableRandom;
import java.util.TreeSet;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class KeyCodePropertyTest {
  private static final MessagePart<Selection> KEYS = MessageParts.SELECTION;

  @Property(tries = 400, seed = "1")
  void everySetOfKeysComesBackAndIsNotLongerThanPlainInts(
      @ForAll @IntRange(min = 0, max = 400) int count,
      @ForAll @IntRange(min = 0, max = 22) int logSpread,
      @ForAll @IntRange(min = 1, max = 50) int longestRun,
      @ForAll long seed)
      throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    TreeSet<Integer> drawn = new TreeSet<>();
    int next = random.nextInt(1 << logSpread);
    while (drawn.size() < count) {
      for (int run = random.nextInt(1, longestRun + 1); run > 0; run--) {
        drawn.add(next++);
      }
      next += random.nextInt(1 << logSpread);
    }
    int[] keys = drawn.stream().mapToInt(k -> k).toArray();
    Selection selection = Selection.of(keys);
    ByteBuffer bytes = written(selection);
    assertThat(bytes.limit()).isLessThanOrEqualTo(6 + 4 * Math.max(keys.length, 2));
    assertThat(read(bytes).positions()).containsExactly(keys);
    for (int length = 0; length < bytes.limit(); length++) {
      ByteBuffer cut = bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN).limit(length);
      assertThatThrownBy(() -> read(cut))
          .isInstanceOfAny(BufferUnderflowException.class, IllegalArgumentException.class);
    }
  }

  @Example
  void runsAndSmallGapsTakeFewBytes() {
    int header = 1 + 4 + 1;
    assertThat(written(Selection.all()).limit()).isEqualTo(2);
    assertThat(written(Selection.range(7, 1_000_000)).limit()).isEqualTo(header + 1 + 3);
    int[] everyFiftieth = new int[100];
    for (int k = 0; k < 100; k++) {
      everyFiftieth[k] = 50 * k;
    }
    assertThat(written(Selection.of(everyFiftieth)).limit()).isEqualTo(header + 100);
  }

  @Example
  void aRunOfTwoBillionKeysCostsNothingUntilItFits() throws Exception {
    ByteBuffer bytes = written(Selection.range(3, Integer.MAX_VALUE - 3));
    assertThat(bytes.limit()).isLessThan(16);
    Selection selection = read(bytes);
    assertThat(selection.fits(Integer.MAX_VALUE - 1)).isFalse();
    assertThat(selection.fits(Integer.MAX_VALUE)).isTrue();
  }

  @Example
  void keysBeyondThirtyOneBitsAreRefused() {
    byte[] packed = {-2, -1, -1, -1, 15, -2, -1, -1, -1, 15}; // two gaps of 2^31 - 1
    ByteBuffer bytes = ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN);
    bytes.put((byte) 1).putInt(packed.length).put(packed).put((byte) 0);
    assertThatThrownBy(() -> read(bytes.flip()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("beyond");
  }

  private static ByteBuffer written(Selection selection) {
    ByteBuffer bytes =
        ByteBuffer.allocate((int) KEYS.length(selection)).order(ByteOrder.LITTLE_ENDIAN);
    KEYS.write(selection, bytes);
    assertThat(bytes.hasRemaining()).isFalse();
    return bytes.flip();
  }

  private static Selection read(ByteBuffer bytes) {
    ByteBuffer in = bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN);
    Selection selection = KEYS.read(in);
    assertThat(in.hasRemaining()).isFalse();
    return selection;
  }
}
