package dev.triptych.async.server;

import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Message.ShardId;
import java.util.concurrent.atomic.AtomicLong;

/** The memory that all shards of a process share. Thread-safe. */
final class ShardMemory {
  private final long maxBytes;
  private final AtomicLong allocatedBytes = new AtomicLong();

  ShardMemory(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  Share shareOf(ShardId shard) {
    return new Share(shard);
  }

  /** What one shard has of it. Used by one thread at a time. */
  final class Share {
    private final ShardId shard;
    private long bytes;

    private Share(ShardId shard) {
      this.shard = shard;
    }

    void set(long newBytes) {
      allocatedBytes.addAndGet(newBytes - bytes);
      bytes = newBytes;
    }

    /** Whether the process has no room for so many more bytes. */
    boolean lacks(long moreBytes) {
      return allocatedBytes.get() + moreBytes > maxBytes;
    }

    Rejected refusal() {
      return Rejected.invalid(
          "%s needs more memory than this server allows: %d MB are used, at most %d MB"
              .formatted(shard, allocatedBytes.get() >> 20, maxBytes >> 20));
    }
  }
}
