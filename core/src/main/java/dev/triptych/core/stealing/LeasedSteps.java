package dev.triptych.core.stealing;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.core.stealing.WorkScheduler.Chunk;
import dev.triptych.core.training.RunSettings;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A worker's steps on the rows that a {@link WorkScheduler} leases to it. Not thread-safe.
 *
 * @param <T> the work of one step
 */
public final class LeasedSteps<T> implements LongFunction<T> {
  /** Each open share holds one block and its features. */
  private static final int MAX_OPEN_SHARES = 3;

  private final Scheduler scheduler;
  private final IntFunction<Rows<T>> shares;
  private final int batchSize;
  private final long seed;
  private final Map<Integer, Open<T>> open = new LinkedHashMap<>(8, 0.75f, true);
  private @Nullable Lease lease;
  private @Nullable Supplier<Lease> next;

  /** Makes the work of a step from the mini-batches at a position, which counts steps too. */
  public interface Maker<T> {
    T make(BatchStream batches, long position, long step);

    /** Returns the steps of a worker that has only these mini-batches. */
    default LongFunction<T> over(BatchStream batches) {
      return step -> make(batches, step, step);
    }
  }

  /** The way to the {@link WorkScheduler} and to other executors. No method blocks. */
  public interface Scheduler {
    /**
     * Asks for the lease of a step; the result waits for it.
     *
     * @param wanted is reported if it has arrived
     */
    Supplier<Lease> request(long step, @Nullable Chunk wanted);

    /** Starts to fetch a chunk, unless that is under way. */
    void fetch(Chunk chunk);
  }

  /** The rows of one worker, and how to train on them. */
  public record Rows<T>(BlockSource blocks, Maker<T> maker) {}

  private record Open<T>(Rows<T> rows, Chunk chunk, BatchStream batches) {}

  /** Creates the steps; {@code shares} opens a worker's rows. */
  public LeasedSteps(RunSettings run, Scheduler scheduler, IntFunction<Rows<T>> shares) {
    this.scheduler = scheduler;
    this.shares = shares;
    this.batchSize = run.steps().inner().batchSize();
    this.seed = run.seed();
  }

  @Override
  public T apply(long step) {
    Lease.Part part = leaseOf(step).at(step);
    Open<T> share = open(part.chunk());
    return share.rows.maker.make(share.batches, part.position(), step);
  }

  /** Asks for the next lease halfway through the current one. */
  private Lease leaseOf(long step) {
    Lease current = lease;
    if (current == null || !current.contains(step)) {
      boolean isRequested = current != null && current.endStep() == step;
      current =
          (isRequested && next != null
                  ? next
                  : scheduler.request(step, current == null ? null : current.wanted()))
              .get();
      lease = current;
      next = null;
      Chunk wanted = current.wanted();
      if (wanted != null) {
        scheduler.fetch(wanted);
      }
    }
    if (next == null && 2 * (step - current.firstStep()) >= current.size()) {
      next = scheduler.request(current.endStep(), current.wanted());
    }
    return current;
  }

  private Open<T> open(Chunk chunk) {
    Open<T> share = open.get(chunk.owner());
    if (share == null || !share.chunk.equals(chunk)) {
      Rows<T> rows = share != null ? share.rows : shares.apply(chunk.owner());
      BlockSource blocks =
          BlockSource.of(
              Arrays.copyOfRange(rows.blocks.rowsPerBlock(), chunk.firstBlock(), chunk.endBlock()),
              index -> rows.blocks.block(chunk.firstBlock() + index));
      // mix(0) is 0, so a share of one chunk has the mini-batches of a worker with pinned rows.
      share =
          new Open<>(
              rows,
              chunk,
              new BatchStream(
                  blocks,
                  batchSize,
                  seed + IndexPermutation.mix(chunk.firstBlock()),
                  chunk.owner()));
      open.put(chunk.owner(), share);
      if (open.size() > MAX_OPEN_SHARES) {
        open.remove(open.keySet().iterator().next());
      }
    }
    return share;
  }
}
