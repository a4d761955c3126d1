package dev.triptych.testing;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * A parser under test. For any input it must return a valid result or throw its documented
 * exception, without hanging or allocating much. As a unit test, a subclass checks its seeds, the
 * inputs saved in {@code src/test/fuzz/CLASS} and seeded mutations of both; {@code bin/fuzz} runs
 * it under Jazzer.
 */
public abstract class FuzzTarget {
  private static final int NUM_MUTATIONS = 1000;
  private static final long MAX_ALLOCATED_BYTES = 32 << 20;
  private static final int[] EDGE_VALUES = {0, 1, -1, Integer.MAX_VALUE, Integer.MIN_VALUE};
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  /** Returns valid inputs. */
  protected abstract List<byte[]> seeds() throws IOException;

  /**
   * Parses an input and checks the result.
   *
   * @return false if the parser threw its documented exception
   */
  protected abstract boolean accepts(byte[] input) throws IOException;

  /** Runs {@link #accepts} and bounds what it allocates. */
  final boolean check(byte[] input) throws IOException {
    long before = THREADS.getCurrentThreadAllocatedBytes();
    boolean accepted = accepts(input);
    long between = THREADS.getCurrentThreadAllocatedBytes();
    if (between - before > MAX_ALLOCATED_BYTES) {
      // The first run may have loaded classes.
      accepted = accepts(input);
      assertThat(THREADS.getCurrentThreadAllocatedBytes() - between)
          .as("bytes allocated")
          .isLessThan(MAX_ALLOCATED_BYTES);
    }
    return accepted;
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  protected final void everyInputIsParsedOrRejected() throws IOException {
    List<byte[]> corpus = new ArrayList<>(seeds());
    assertThat(corpus).isNotEmpty().allMatch(this::checkAndName, "is accepted");
    corpus.addAll(savedInputs());
    corpus.forEach(this::checkAndName);

    Random random = new Random(1);
    int numRejected = 0;
    for (int k = 0; k < NUM_MUTATIONS; k++) {
      numRejected += checkAndName(mutated(corpus.get(k % corpus.size()), random)) ? 0 : 1;
    }
    assertThat(numRejected).isBetween(1, NUM_MUTATIONS - 1);
  }

  private boolean checkAndName(byte[] input) {
    try {
      return check(input);
    } catch (IOException | RuntimeException | AssertionError | OutOfMemoryError e) {
      throw new AssertionError("input " + HexFormat.of().formatHex(input) + ": " + e, e);
    }
  }

  private List<byte[]> savedInputs() throws IOException {
    Path folder = Path.of("src", "test", "fuzz", getClass().getSimpleName());
    List<byte[]> inputs = new ArrayList<>();
    if (Files.isDirectory(folder)) {
      try (Stream<Path> files = Files.list(folder)) {
        for (Path file : files.sorted().toList()) {
          inputs.add(Files.readAllBytes(file));
        }
      }
    }
    return inputs;
  }

  private static byte[] mutated(byte[] input, Random random) {
    byte[] bytes = Arrays.copyOf(input, Math.max(input.length, Integer.BYTES));
    int at = random.nextInt(bytes.length - Integer.BYTES + 1);
    switch (random.nextInt(4)) {
      case 0 -> bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length));
      case 1 -> bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
      case 2 -> bytes[at] = bytes[random.nextInt(bytes.length)];
      default ->
          ByteBuffer.wrap(bytes)
              .order(ByteOrder.LITTLE_ENDIAN)
              .putInt(at, EDGE_VALUES[random.nextInt(EDGE_VALUES.length)]);
    }
    return bytes;
  }

  /** Replaces the last four bytes by a state's checksum, which a fuzzer could not guess. */
  protected static byte[] withStateChecksum(byte[] state) {
    int end = Math.max(0, state.length - Integer.BYTES);
    CRC32C checksum = new CRC32C();
    checksum.update(state, 0, end);
    return ByteBuffer.allocate(end + Integer.BYTES)
        .order(ByteOrder.LITTLE_ENDIAN)
        .put(state, 0, end)
        .putInt((int) checksum.getValue())
        .array();
  }
}
