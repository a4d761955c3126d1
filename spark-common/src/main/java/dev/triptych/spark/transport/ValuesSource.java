package dev.triptych.spark.transport;

import io.netty.buffer.Unpooled;
import io.netty.util.concurrent.FastThreadLocal;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import org.apache.spark.network.buffer.ManagedBuffer;
import org.apache.spark.network.util.AbstractFileRegion;

/**
 * Values of a vector as the body of an upload. They are read from the array in small pieces when
 * the socket takes them, so that no second copy is ever in memory, except with TLS. They must not
 * change before the upload's future is done.
 */
public final class ValuesSource extends ManagedBuffer {
  // What fits into a core's own cache with room to spare.
  private static final int PIECE_BYTES = 64 << 10;
  // What one system call after the other may take before other connections get their turn.
  private static final int TURN_BYTES = 256 << 10;
  private static final FastThreadLocal<ByteBuffer> PIECE =
      new FastThreadLocal<>() {
        @Override
        protected ByteBuffer initialValue() {
          return ByteBuffer.allocateDirect(PIECE_BYTES);
        }
      };

  private final Values vector;
  private final int begin;
  private final int end;

  /** Takes the values from {@code begin} to {@code end}, exclusive. */
  public ValuesSource(Values vector, int begin, int end) {
    this.vector = vector;
    this.begin = begin;
    this.end = end;
  }

  @Override
  public long size() {
    return (long) (end - begin) * vector.valueBytes();
  }

  /** Fills {@code out} with the bytes from {@code position} on. */
  void write(long position, ByteBuffer out) {
    int valueBytes = vector.valueBytes();
    int value = begin + (int) (position / valueBytes);
    int skip = (int) (position % valueBytes);
    if (skip == 0 && out.remaining() % valueBytes == 0) {
      vector.write(value, out);
      return;
    }
    // A socket has stopped inside a value.
    int numValues = (skip + out.remaining() + valueBytes - 1) / valueBytes;
    ByteBuffer whole = ByteBuffer.allocate(numValues * valueBytes);
    vector.write(value, whole);
    out.put(whole.flip().position(skip).limit(skip + out.remaining()));
  }

  @Override
  public ByteBuffer nioByteBuffer() {
    ByteBuffer all = ByteBuffer.allocate(Math.toIntExact(size()));
    write(0, all);
    return all.flip();
  }

  @Override
  public InputStream createInputStream() {
    return new ByteArrayInputStream(nioByteBuffer().array());
  }

  @Override
  public ManagedBuffer retain() {
    return this;
  }

  @Override
  public ManagedBuffer release() {
    return this;
  }

  @Override
  public Object convertToNetty() {
    return new Region();
  }

  @Override
  public Object convertToNettyForSsl() {
    return Unpooled.wrappedBuffer(nioByteBuffer());
  }

  /** Writes the source piece by piece. */
  private final class Region extends AbstractFileRegion {
    private long transferred;

    @Override
    public long position() {
      return 0;
    }

    @Override
    public long count() {
      return size();
    }

    @Override
    public long transferred() {
      return transferred;
    }

    @Override
    public long transferTo(WritableByteChannel target, long position) throws IOException {
      long first = position;
      long last = Math.min(size(), first + TURN_BYTES);
      ByteBuffer piece = PIECE.get();
      while (position < last) {
        // Up to a round number, so that an odd place costs the source no more than one piece.
        long left = Math.min(last - position, PIECE_BYTES - position % PIECE_BYTES);
        piece.clear().limit((int) left);
        write(position, piece);
        piece.flip();
        int written = target.write(piece);
        position += written;
        if (piece.hasRemaining()) {
          break;
        }
      }
      transferred = position;
      return position - first;
    }

    @Override
    public AbstractFileRegion touch(Object hint) {
      return this;
    }

    @Override
    protected void deallocate() {}
  }
}
