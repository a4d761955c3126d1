package dev.triptych.core.stealing;

import dev.triptych.core.stealing.Share.Cursor;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Leases rows to asynchronous workers so that all rows get about the same number of passes,
 * whatever the workers' speeds (after FlexRR; Harlap et al., SoCC 2016).
 *
 * <p>A worker trains on its own rows until another worker's lag behind them, measured in passes. It
 * then spends a part of its steps on those, in proportion to the lag. It only gets rows that its
 * executor has, so no worker waits for a transfer. Not thread-safe.
 */
public final class WorkScheduler {
  private static final double LEASES_PER_PASS = 16;

  /** Amortizes the request of a lease. */
  private static final double MIN_BATCHES_PER_LEASE = 8;

  /** Limits the rows that do not fill a chunk's last mini-batch. */
  private static final int MIN_BATCHES_PER_CHUNK = 16;

  /** The lag that is left alone, and the lag that justifies a first transfer to an executor. */
  private static final double TOLERATED_LAG = 1.0 / 16;

  private static final double TRANSFER_LAG = 0.5;

  /** The further lag at which a worker steals all of its steps. */
  private static final double FULL_LAG = 0.25;

  /**
   * A greater lag, as after a lost executor, is not made up for. Steps on the lagging rows alone
   * would bias the model toward them, because it soon forgets the others.
   */
  private static final double MAX_LAG = 1;

  /** More transfers would only divide the owner's link. */
  private static final int MAX_TRANSFERS_PER_OWNER = 4;

  /** A worker asks for these before the others have started. */
  private static final int FIRST_LEASES = 2;

  /** A new task continues within the leases of its predecessor. */
  private static final int KEPT_LEASES = 4;

  private final List<Member> members = new ArrayList<>();
  private final int batchesPerStep;
  private long numStolen;
  private long movedBytes;

  /**
   * What has been leased, including a few steps that the workers have not taken yet.
   *
   * @param stepsByOwner the steps on each worker's rows
   * @param numStolen the steps on another worker's rows
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Tally(long[] stepsByOwner, long numStolen, long movedBytes) {
    /** Returns the counters of a run. */
    public Map<String, Long> counters() {
      return new TreeMap<>(Map.of("stolenSteps", numStolen, "movedBytes", movedBytes));
    }
  }

  private static final class Member {
    final int index;
    final Share share;
    final Deque<Lease> leases = new ArrayDeque<>();
    // The executors that have fetched some of its rows.
    final Set<String> helpers = new HashSet<>();
    String executor = "";
    @Nullable Cursor wanted;

    Member(int index, Share share) {
      this.index = index;
      this.share = share;
    }
  }

  /**
   * Creates the scheduler of a run.
   *
   * @param rowsPerBlock by worker
   * @param pushEvery mini-batches behind each gradient
   * @param epochs that a resumed run has already done
   */
  public static WorkScheduler of(
      RunSettings run, long[][] rowsPerBlock, int pushEvery, double epochs) {

    return new WorkScheduler(
        rowsPerBlock,
        run.steps().inner().batchSize(),
        pushEvery * run.steps().local().count(),
        epochs,
        run.seed());
  }

  /** Returns true if the rows may move, and every worker's fill a mini-batch. */
  public static boolean applies(RunSettings run, long[] rowsPerWorker) {
    return !run.steps().pinsRows()
        && rowsPerWorker.length > 1
        && fills(run.steps(), Arrays.stream(rowsPerWorker).min().orElse(0));
  }

  /** Returns true if mini-batches of this many rows have the same size as any other worker's. */
  public static boolean fills(Steps steps, long numRows) {
    int batchSize = steps.inner().batchSize();
    return batchSize > 0 && batchSize <= numRows;
  }

  WorkScheduler(
      long[][] rowsPerBlock, int batchSize, int batchesPerStep, double epochs, long seed) {
    this.batchesPerStep = batchesPerStep;
    long minRows = (long) batchSize * MIN_BATCHES_PER_CHUNK;
    double rowsPerStep = (double) batchSize * batchesPerStep;
    for (int worker = 0; worker < rowsPerBlock.length; worker++) {
      members.add(
          new Member(
              worker,
              new Share(
                  worker, rowsPerBlock[worker], minRows, rowsPerStep, epochs, seed + worker)));
    }
  }

  /** Returns the lease that contains the requested step; the same one if asked again. */
  public Lease lease(Lease.Request request) {
    Member worker = members.get(request.worker());
    if (!worker.executor.equals(request.executor())) {
      worker.executor = request.executor();
      worker.leases.clear();
    }
    Chunk fetched = request.fetched();
    if (fetched != null) {
      arrived(fetched, request.executor());
      movedBytes += request.fetchedBytes();
    }
    for (Lease lease : worker.leases) {
      if (lease.contains(request.step())) {
        return lease;
      }
    }
    Lease lease = next(worker, request.step());
    worker.leases.addLast(lease);
    if (worker.leases.size() > KEPT_LEASES) {
      worker.leases.removeFirst();
    }
    return lease;
  }

  private void arrived(Chunk chunk, String executor) {
    Member owner = members.get(chunk.owner());
    owner.helpers.add(executor);
    owner.share.cursors.stream()
        .filter(cursor -> cursor.chunk.equals(chunk))
        .forEach(cursor -> cursor.copies.add(executor));
  }

  private Lease next(Member worker, long step) {
    members.forEach(other -> other.share.waiveUpTo(worker.share.passes() - MAX_LAG));
    List<Member> lagging =
        worker.leases.size() < FIRST_LEASES
            ? List.of()
            : members.stream()
                .filter(other -> lag(other, worker) > TOLERATED_LAG)
                .sorted(Comparator.comparingDouble(other -> other.share.passes()))
                .toList();
    Cursor own = best(worker.share.due(), worker);
    Cursor stolen = own;
    double fraction = 0;
    for (Member other : lagging) {
      List<Cursor> local = local(other, worker.executor);
      if (!local.isEmpty()) {
        stolen = best(local, worker);
        fraction = Math.min(1, (lag(other, worker) - TOLERATED_LAG) / FULL_LAG);
        break;
      }
    }
    worker.wanted = wanted(worker, lagging);

    double steps = worker.share.stepsPerPass;
    double usual =
        Math.max(
            steps / LEASES_PER_PASS, Math.min(MIN_BATCHES_PER_LEASE / batchesPerStep, steps / 4));
    int size =
        (int)
            Math.max(
                1,
                Math.ceil(
                    Math.min(
                        usual,
                        Math.min(
                            own.remaining() / (1 - fraction), stolen.remaining() / fraction))));
    int count = (int) Math.round(size * fraction);
    numStolen += count;
    return new Lease(
        step,
        own.take(worker.index, size - count),
        stolen.take(worker.index, count),
        worker.wanted == null ? null : worker.wanted.chunk);
  }

  private static double lag(Member other, Member worker) {
    return worker.share.passes() - other.share.passes();
  }

  /** Returns the due chunks of an owner that an executor can read without a transfer. */
  private static List<Cursor> local(Member owner, String executor) {
    if (owner.executor.equals(executor)) {
      return owner.share.due();
    }
    return owner.helpers.contains(executor)
        ? owner.share.due().stream().filter(cursor -> cursor.copies.contains(executor)).toList()
        : List.of();
  }

  /** Leaves the chunks that many executors have to these. */
  private static Cursor best(List<Cursor> chunks, Member worker) {
    return chunks.stream()
        .min(
            Comparator.<Cursor>comparingInt(cursor -> cursor.rank(worker.index))
                .thenComparingInt(cursor -> cursor.copies.size()))
        .orElseThrow();
  }

  /** Returns the chunk that a worker should fetch before it runs out of a lagging owner's rows. */
  private @Nullable Cursor wanted(Member worker, List<Member> lagging) {
    Cursor pending = worker.wanted;
    if (pending != null
        && !pending.copies.contains(worker.executor)
        && lagging.contains(members.get(pending.chunk.owner()))) {
      return pending;
    }
    for (Member owner : lagging) {
      boolean pays = owner.helpers.contains(worker.executor) || lag(owner, worker) > TRANSFER_LAG;
      if (!pays
          || owner.executor.equals(worker.executor)
          || local(owner, worker.executor).size() > 1) {
        continue;
      }
      List<Cursor> moving =
          members.stream()
              .filter(other -> other != worker)
              .map(other -> other.wanted)
              .filter(cursor -> cursor != null && cursor.chunk.owner() == owner.index)
              .map(Objects::requireNonNull)
              .toList();
      // From the end of the pass, which the owner reaches last.
      Cursor choice =
          owner.share.due().stream()
              .filter(cursor -> !cursor.copies.contains(worker.executor))
              .reduce((one, later) -> demand(later, moving) <= demand(one, moving) ? later : one)
              .orElse(null);
      if (choice != null && moving.size() < MAX_TRANSFERS_PER_OWNER) {
        return choice;
      }
    }
    return null;
  }

  private static int demand(Cursor cursor, List<Cursor> moving) {
    return cursor.copies.size() + (moving.contains(cursor) ? 1 : 0);
  }

  public Tally tally() {
    return new Tally(
        members.stream().mapToLong(member -> member.share.numSteps).toArray(),
        numStolen,
        movedBytes);
  }

  /**
   * The consecutive blocks {@code firstBlock..endBlock} of one worker's rows; the unit that moves.
   */
  public record Chunk(int owner, int firstBlock, int endBlock) {}
}
