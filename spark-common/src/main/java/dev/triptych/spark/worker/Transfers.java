package dev.triptych.spark.worker;

import dev.triptych.core.stealing.WorkScheduler.Chunk;
import dev.triptych.spark.rdd.BlockCopies;
import dev.triptych.spark.transport.LinkMeter;
import java.util.Collection;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import org.apache.spark.SparkEnv;
import org.apache.spark.storage.BlockManager;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.StorageLevel;
import org.apache.spark.util.ThreadUtils;
import org.apache.spark.util.io.ChunkedByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.reflect.ClassTag;

/**
 * Copies cached blocks from other executors into this one's block manager.
 *
 * <p>Tasks read stolen ones through {@link BlockCopies}. The driver does not learn of such a copy,
 * or it would start the owner's next task here. Nothing is ever recomputed, so a lost executor
 * cannot fail its helpers. Thread-safe.
 */
final class Transfers {
  private static final Logger LOG = LoggerFactory.getLogger(Transfers.class);

  // Shared by the JVM, because a transfer can outlast the task that started it.
  private static final ExecutorService THREADS =
      ThreadUtils.newDaemonCachedThreadPool("triptych-transfer");
  private static final Map<Key, CompletableFuture<OptionalLong>> STARTED =
      new ConcurrentHashMap<>();

  // The run that made each copy.
  private static final Map<RDDBlockId, String> COPIES = new ConcurrentHashMap<>();

  private record Key(String runId, Chunk chunk) {}

  private Transfers() {}

  /** Starts to fetch a chunk, unless that is under way. Spark's network timeout bounds it. */
  static void start(String runId, Chunk chunk, Map<RDDBlockId, StorageLevel> blocks) {
    STARTED
        .entrySet()
        .removeIf(each -> !each.getKey().runId.equals(runId) && each.getValue().isDone());
    BlockManager manager = SparkEnv.get().blockManager();
    var unused =
        STARTED.computeIfAbsent(
            new Key(runId, chunk),
            key -> CompletableFuture.supplyAsync(() -> copy(runId, manager, blocks), THREADS));
  }

  /**
   * Returns the bytes of a chunk that has arrived, once. A failed transfer can be started again.
   */
  static OptionalLong take(String runId, Chunk chunk) {
    Key key = new Key(runId, chunk);
    CompletableFuture<OptionalLong> transfer = STARTED.get(key);
    return transfer != null && transfer.isDone() && STARTED.remove(key, transfer)
        ? transfer.join()
        : OptionalLong.empty();
  }

  private static OptionalLong copy(
      String runId, BlockManager manager, Map<RDDBlockId, StorageLevel> blocks) {
    COPIES.keySet().removeIf(id -> manager.getStatus(id).isEmpty());
    long numBytes = 0;
    try {
      for (Map.Entry<RDDBlockId, StorageLevel> block : blocks.entrySet()) {
        RDDBlockId id = block.getKey();
        RDDBlockId copy = BlockCopies.idOf(id);
        // Another run's copy is sent again, so that all runs of a comparison pay for their
        // transfers.
        if (manager.getStatus(id).isDefined() || runId.equals(COPIES.get(copy))) {
          continue;
        }
        Option<ChunkedByteBuffer> bytes = manager.getRemoteBytes(id);
        if (bytes.isEmpty()) {
          return OptionalLong.empty();
        }
        long size = bytes.get().size();
        numBytes += size;
        if (manager.getStatus(copy).isEmpty()
            && !store(manager, copy, bytes.get(), block.getValue(), false)) {
          return OptionalLong.empty();
        }
        COPIES.put(copy, runId);
        scala.collection.Seq<BlockManagerId> holders = manager.master().getLocations(id);
        if (holders.isEmpty()) { // Its RDD was released meanwhile.
          manager.removeBlock(copy, false);
          return OptionalLong.empty();
        }
        LinkMeter.count(holders.head().host(), manager.blockManagerId().host(), size);
      }
    } catch (Exception e) { // Scala throws checked exceptions without declaring them.
      LOG.debug("could not copy the blocks {}", blocks.keySet(), e);
      return OptionalLong.empty();
    }
    return OptionalLong.of(numBytes);
  }

  /** Makes this executor a holder of the blocks themselves, if it has that ID. */
  static void adopt(String executor, Map<RDDBlockId, StorageLevel> blocks) {
    BlockManager manager = SparkEnv.get().blockManager();
    if (!manager.blockManagerId().executorId().equals(executor)) {
      return;
    }
    blocks.forEach(
        (id, level) -> {
          Option<ChunkedByteBuffer> bytes = manager.getRemoteBytes(id);
          if (bytes.isDefined()) {
            store(manager, id, bytes.get(), level, true);
          }
        });
  }

  /** Drops those of the blocks that another executor holds too, if this one has that ID. */
  static void giveUp(String executor, Collection<RDDBlockId> blocks) {
    BlockManager manager = SparkEnv.get().blockManager();
    if (!manager.blockManagerId().executorId().equals(executor)) {
      return;
    }
    for (RDDBlockId id : blocks) {
      if (manager.getStatus(id).isDefined() && manager.master().getLocations(id).size() > 1) {
        manager.removeBlock(id, true);
      }
    }
  }

  private static boolean store(
      BlockManager manager,
      RDDBlockId id,
      ChunkedByteBuffer bytes,
      StorageLevel level,
      boolean tellsDriver) {
    ClassTag<Object> any = ClassTag.apply(Object.class);
    return manager.putIterator(
        id,
        manager.serializerManager().dataDeserializeStream(id, bytes.toInputStream(true), any),
        level,
        tellsDriver,
        any);
  }
}
