package dev.triptych.spark.rdd;

import java.io.Serializable;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.network.BlockTransferService;
import org.apache.spark.network.buffer.ManagedBuffer;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerBlockUpdated;
import org.apache.spark.storage.BlockManager;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.storage.BlockManagerManagedBuffer;
import org.apache.spark.storage.BlockResult;
import org.apache.spark.storage.ByteBufferBlockData;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.StorageLevel;
import org.apache.spark.util.io.ChunkedByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;
import scala.reflect.ClassTag;

/**
 * Numbered values on local disks, readable from any process of the application. They must not
 * contain records, which Kryo cannot serialize.
 *
 * <p>They are blocks of an RDD that is never computed. Spark therefore encrypts and migrates them
 * like cached data, but never reruns training to replace one. If {@link Decommissioning} would drop
 * them, each has a replica on another executor.
 *
 * @param driver the driver's block manager
 * @param isOnDriver whether new values go to the driver's disk rather than the task's
 */
public record BlockStore(int rddId, BlockManagerId driver, boolean isOnDriver)
    implements Serializable {
  private static final Logger log = LoggerFactory.getLogger(BlockStore.class);
  private static final ClassTag<Object> ANY = ClassTag.apply(Object.class);

  /** Creates an empty store; call on the driver. */
  public static BlockStore create(SparkContext spark) {
    return new BlockStore(spark.newRddId(), spark.env().blockManager().blockManagerId(), false);
  }

  /** Returns a view of this store that puts new values on the driver's disk. */
  public BlockStore onDriver() {
    return new BlockStore(rddId, driver, true);
  }

  /** Stores a value in this process, or on the driver if this executor refuses new blocks. */
  public void put(int index, Object value) {
    RDDBlockId id = new RDDBlockId(rddId, index);
    BlockManager blocks = SparkEnv.get().blockManager();
    if (isOnDriver && !blocks.blockManagerId().isDriver()) {
      upload(blocks, id, value);
      return;
    }
    StorageLevel level =
        Decommissioning.dropsBlocks(blocks.conf()) && !blocks.blockManagerId().isDriver()
            ? StorageLevel.DISK_ONLY_2()
            : StorageLevel.DISK_ONLY();
    try {
      write(blocks, id, value, level);
    } catch (Exception e) { // Scala throws checked exceptions without declaring them
      if (!Decommissioning.isRefusal(e)) {
        throw e;
      }
      upload(blocks, id, value);
    }
  }

  /** Stores a task's result on the driver, and returns its index for {@link #receive}. */
  public int send(Object result) {
    int index = (int) (TaskContext.get().taskAttemptId() % Integer.MAX_VALUE);
    onDriver().put(index, result);
    return index;
  }

  /** Reads a task's result on the driver. */
  public Object receive(int index) {
    return Objects.requireNonNull(
        get(index, Object.class), "a task's result is missing in spark.local.dir");
  }

  /**
   * Stores a value for {@link #take} or {@link #copy}; the caller must not use it afterward. In
   * local mode, the object itself stays in Spark's storage memory if it fits.
   */
  public void handOver(int index, Object value) {
    BlockManager blocks = SparkEnv.get().blockManager();
    if (!blocks.blockManagerId().isDriver()) {
      put(index, value);
    } else {
      write(blocks, new RDDBlockId(rddId, index), value, StorageLevel.MEMORY_AND_DISK());
    }
  }

  private static void write(BlockManager blocks, RDDBlockId id, Object value, StorageLevel level) {
    if (!blocks.putSingle(id, value, level, true, ANY)) {
      throw new IllegalStateException("could not write block " + id + " to spark.local.dir");
    }
  }

  /**
   * Returns a value that the caller may modify, or null if it is lost. A second call may find it
   * lost, but never modified.
   */
  public <T> @Nullable T take(int index, Class<T> type) {
    T value = get(index, type);
    if (isInMemory(index)) {
      SparkEnv.get().blockManager().removeBlock(new RDDBlockId(rddId, index), true);
    }
    return value;
  }

  /** Returns a value that the caller may modify, as often as it asks, or null if it is lost. */
  public <T> @Nullable T copy(int index, Class<T> type, UnaryOperator<T> copier) {
    T value = get(index, type);
    return value != null && isInMemory(index) ? copier.apply(value) : value;
  }

  /** Returns true if this process may hold the object itself, and not only its bytes. */
  private boolean isInMemory(int index) {
    return SparkEnv.get()
        .blockManager()
        .getStatus(new RDDBlockId(rddId, index))
        .exists(status -> status.storageLevel().deserialized());
  }

  /** Sends a block the way Spark sends a replica. Spark's network timeout bounds the wait. */
  private void upload(BlockManager blocks, RDDBlockId id, Object value) {
    ChunkedByteBuffer bytes =
        blocks
            .serializerManager()
            .dataSerialize(id, CollectionConverters.asScala(List.of(value).iterator()), ANY);
    ManagedBuffer buffer =
        new BlockManagerManagedBuffer(
            blocks.blockInfoManager(), id, new ByteBufferBlockData(bytes, false), false, false);
    List<Object> arguments =
        new ArrayList<>(
            List.of(
                driver.host(),
                driver.port(),
                driver.executorId(),
                id,
                buffer,
                StorageLevel.DISK_ONLY(),
                ANY));
    // Spark 4.3 has optional parameters that 4.0 lacks.
    BlockTransferService service = blocks.blockTransferService();
    Method upload =
        Arrays.stream(BlockTransferService.class.getMethods())
            .filter(method -> method.getName().equals("uploadBlockSync"))
            .findFirst()
            .orElseThrow();
    try {
      while (arguments.size() < upload.getParameterCount()) {
        String nextDefault = "uploadBlockSync$default$" + (arguments.size() + 1);
        arguments.add(BlockTransferService.class.getMethod(nextDefault).invoke(service));
      }
      upload.invoke(service, arguments.toArray());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(
          "could not send block %s to the driver at %s".formatted(id, driver.hostPort()), e);
    }
  }

  /**
   * Returns a copy of a value from {@link #put}, or null if it is lost. Spark's network timeout
   * bounds the wait.
   */
  public <T> @Nullable T get(int index, Class<T> type) {
    RDDBlockId id = new RDDBlockId(rddId, index);
    List<BlockManagerId> tried = new ArrayList<>();
    // A block that migrates during the fetch is missed, and then has a new location.
    for (List<BlockManagerId> holders = holders(id);
        !tried.containsAll(holders);
        holders = holders(id)) {
      tried.addAll(holders);
      Object value = fetch(id);
      if (value != null) {
        return type.cast(value);
      }
    }
    return null;
  }

  private static List<BlockManagerId> holders(RDDBlockId id) {
    return CollectionConverters.asJava(SparkEnv.get().blockManager().master().getLocations(id));
  }

  private static @Nullable Object fetch(RDDBlockId id) {
    try {
      Option<BlockResult> block = SparkEnv.get().blockManager().get(id, ANY);
      // Only an exhausted iterator releases the block's read lock.
      return block.isEmpty() ? null : block.get().data().toList().head();
    } catch (Exception e) { // Scala throws checked exceptions without declaring them
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while reading block " + id, e);
      }
      log.warn("block {} is unreadable", id, e);
      return null;
    }
  }

  /** Removes all values asynchronously, including those that arrive later. */
  public void remove(SparkContext spark) {
    if (!spark.isStopped()) {
      LateBlocks.of(spark).reject(rddId);
      spark.unpersistRDD(rddId, false);
    }
  }

  /**
   * Removes the blocks that cancelled tasks write to a {@link BlockStore} after its removal.
   * Spark's cleaner never would, because no RDD owns them. Thread-safe.
   */
  private static final class LateBlocks extends SparkListener {
    private final SparkContext spark;
    private final BitSet removed = new BitSet();

    private LateBlocks(SparkContext spark) {
      this.spark = spark;
    }

    /** Returns the only instance of this context. */
    static synchronized LateBlocks of(SparkContext spark) {
      var found =
          spark.listenerBus().<LateBlocks>findListenersByClass(ClassTag.apply(LateBlocks.class));
      if (found.nonEmpty()) {
        return found.head();
      }
      LateBlocks listener = new LateBlocks(spark);
      spark.addSparkListener(listener);
      return listener;
    }

    synchronized void reject(int rddId) {
      removed.set(rddId);
    }

    private synchronized boolean isRejected(int rddId) {
      return removed.get(rddId);
    }

    @Override
    public void onBlockUpdated(SparkListenerBlockUpdated event) {
      if (event.blockUpdatedInfo().blockId() instanceof RDDBlockId block
          && event.blockUpdatedInfo().storageLevel().isValid()
          && isRejected(block.rddId())
          && !spark.isStopped()) {
        spark.unpersistRDD(block.rddId(), false);
      }
    }
  }
}
