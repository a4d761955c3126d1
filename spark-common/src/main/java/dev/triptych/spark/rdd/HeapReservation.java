package dev.triptych.spark.rdd;

import java.util.UUID;
import org.apache.spark.SparkEnv;
import org.apache.spark.memory.MemoryManager;
import org.apache.spark.memory.MemoryMode;
import org.apache.spark.storage.TempLocalBlockId;

/**
 * Tells Spark about heap that weights and optimizer state occupy in this JVM, so that it spills
 * cached blocks to make room. Best effort.
 */
public final class HeapReservation implements AutoCloseable {
  /** Spark leaves enough unmanaged heap for smaller amounts. */
  private static final long MIN_BYTES = 32L << 20;

  /** Broadcasts, results and shuffles keep the rest of Spark's memory. */
  private static final double MAX_SHARE = 0.8;

  private static long totalBytes;

  private final MemoryManager memory = SparkEnv.get().memoryManager();
  private final long numBytes;

  public HeapReservation(long wantedBytes) {
    synchronized (HeapReservation.class) {
      long bytes =
          Math.min(
              wantedBytes,
              (long) (MAX_SHARE * (double) memory.maxOnHeapStorageMemory()) - totalBytes);
      numBytes =
          bytes >= MIN_BYTES
                  && memory.acquireStorageMemory(
                      new TempLocalBlockId(UUID.randomUUID()), bytes, MemoryMode.ON_HEAP)
              ? bytes
              : 0;
      count(numBytes);
    }
  }

  private static synchronized void count(long bytes) {
    totalBytes += bytes;
  }

  @Override
  public void close() {
    memory.releaseStorageMemory(numBytes, MemoryMode.ON_HEAP);
    count(-numBytes);
  }
}
