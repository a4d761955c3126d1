package dev.triptych.async.server;

import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.shard.SavedRecords;
import dev.triptych.async.shard.ShardMachine;
import dev.triptych.async.stored.LegacyShardReader;
import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.model.InitialWeights;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.DoubleBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A shard that another server can go on from.
 *
 * @param nextIndex events taken so far
 * @param now on the primary's clock
 * @param machine as it stood
 */
public record ShardState(
    ShardSettings settings, long nextIndex, long now, ShardMachine<Caller> machine) {

  private record Head(ShardSettings settings, long nextIndex, long now) {}

  /** A new shard. */
  ShardState(ShardSettings settings) {
    this(settings, 0, System.nanoTime(), new ShardMachine<>(settings));
  }

  /** Copies everything. */
  Parts copy() {
    Parts parts = new Parts();
    try {
      OutputStream buffered = new BufferedOutputStream(parts, Parts.LENGTH);
      StateWriter out = new StateWriter(buffered);
      // The machine has the weights; where they started, perhaps at a large vector, is past.
      ShardSettings plain = settings.with(settings.length(), InitialWeights.zero());
      SavedRecords.write(new Head(plain, nextIndex, now), out);
      machine.writeTo(out);
      out.finish();
      buffered.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e); // memory does not fail
    }
    return parts;
  }

  /** Reads what {@link #copy} has written; whoever had asked there is not answered here. */
  static ShardState read(InputStream bytes) throws IOException {
    StateReader in = new StateReader(bytes);
    try {
      if (in.isLegacy()) {
        Parts current = new Parts();
        LegacyShardReader.translate(in, new StateWriter(current));
        return read(current.open());
      }
      Head head = SavedRecords.read(Head.class, in);
      ShardMachine<Caller> machine = ShardMachine.read(head.settings(), Caller.NOBODY, in);
      in.finish();
      return new ShardState(head.settings(), head.nextIndex(), head.now(), machine);
    } catch (IllegalArgumentException e) {
      throw new DamagedStateException(String.valueOf(e.getMessage()));
    }
  }

  /** Returns the weights of a stored shard, as training would return them. */
  public static DoubleBuffer weightsIn(InputStream bytes) throws IOException {
    return read(bytes).machine.weights();
  }

  /** Bytes in parts of a size that travels well; readable by many threads once written. */
  static final class Parts extends OutputStream {
    /** No part is longer. */
    private static final int LENGTH = 1 << 20;

    private final TreeMap<Long, byte[]> parts = new TreeMap<>();
    private long total;

    @Override
    public void write(int value) {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int from, int count) {
      parts.put(total, Arrays.copyOfRange(bytes, from, from + count));
      total += count;
    }

    long total() {
      return total;
    }

    /** Returns all bytes, in order. */
    InputStream open() {
      return new SequenceInputStream(
          Collections.enumeration(parts.values().stream().map(ByteArrayInputStream::new).toList()));
    }

    /** The part that begins at {@code offset}, or null if none does. */
    byte @Nullable [] part(long offset) {
      return parts.get(offset);
    }
  }
}
