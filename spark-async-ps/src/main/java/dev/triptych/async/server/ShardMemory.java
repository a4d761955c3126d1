package dev.triptych.async.server;

import java.util.concurrent.atomic.AtomicLong;

/** The memory that all shards of a process share. Thread-safe. */
final class ShardMemory {
  private final long maxBytes;
  private final AtomicLong allocatedBytes = new AtomicLong();

  ShardMemory(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Whether so many bytes more would be too many. */
  boolean isTooMuch(long bytes) {
    return allocatedBytes.get() + bytes > maxBytes;
  }

  /** One line for whoever is refused. */
  String refusal(Object whom) {
    return "%s needs more memory than this server allows: %d MB are used, at most %d MB"
        .formatted(whom, allocatedBytes.get() >> 20, maxBytes >> 20);
  }

  /** What one shard has of it. Used by one thread at a time. */
  final class Share {
    private long bytes;

    long bytes() {
      return bytes;
    }

    void set(long newBytes) {
      allocatedBytes.addAndGet(newBytes - bytes);
      bytes = newBytes;
    }
  }
}
