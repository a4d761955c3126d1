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

  @Override
  public ByteBuffer nioByteBuffer() {
    ByteBuffer all = ByteBuffer.allocate(Math.toIntExact(size()));
    vector.write(begin, all);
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
      ByteBuffer piece = PIECE.get().limit(0);
      transferred = position;
      while (!piece.hasRemaining() && transferred < Math.min(size(), position + TURN_BYTES)) {
        // A socket can have stopped inside a value, whose first bytes are then skipped.
        int skipped = (int) (transferred % vector.valueBytes());
        long first = transferred - skipped;
        piece.clear().limit((int) Math.min(size() - first, PIECE_BYTES));
        vector.write(begin + (int) (first / vector.valueBytes()), piece);
        transferred += target.write(piece.flip().position(skipped));
      }
      return transferred - position;
    }

    @Override
    public AbstractFileRegion touch(Object hint) {
      return this;
    }

    @Override
    protected void deallocate() {}
  }
}
