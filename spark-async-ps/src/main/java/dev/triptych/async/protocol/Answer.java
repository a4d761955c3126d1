package dev.triptych.async.protocol;

import dev.triptych.core.training.Progress;
import java.nio.ByteBuffer;
import java.nio.DoubleBuffer;
import java.util.BitSet;
import java.util.List;

/** What a server answers. */
public sealed interface Answer extends Message {
  /** Like {@link Message#decode}, but refuses a request. */
  static Answer decode(ByteBuffer bytes) {
    if (Message.decode(bytes) instanceof Answer answer) {
      return answer;
    }
    throw new IllegalArgumentException("expected a response from the server, got a request");
  }

  /** It was done. */
  record Done() implements Answer {}

  /** It was not done; one line says why. */
  record Rejected(Reason reason, String message) implements Answer {
    /** The refusal of a request that makes no sense. */
    public static Rejected invalid(String message) {
      return new Rejected(Reason.INVALID, message);
    }
  }

  /** Why a request was not done. */
  enum Reason {
    /** A newer attempt runs this worker. */
    FENCED,
    /** The same worker asked again before this pull was answered. */
    SUPERSEDED,
    /** A sequence or clock beyond the next one. */
    OUT_OF_ORDER,
    /** A shape, index or number that cannot be. */
    INVALID,
    /** No such run or shard here. */
    UNKNOWN_RUN,
    /** This server is not the shard's primary, or not any more: ask the driver who is. */
    NOT_PRIMARY,
    /** This server does not have the shard and takes none: it is about to end. */
    LEAVING
  }

  /**
   * To a hello.
   *
   * @param nextSequence where to continue
   * @param skippedClocks the worker's clock minus its sequence: the clocks that it missed while it
   *     was removed
   */
  record Resume(RunPhase progress, long nextSequence, long skippedClocks) implements Answer {}

  /**
   * To a pull, or to who fetches weights.
   *
   * @param progress workers stop unless it is {@link RunPhase#RUNNING}; no values when {@link
   *     RunPhase#DIVERGED}
   * @param version of the shard when read
   * @param values in the order of the selection; may view the live slice and is valid only until
   *     the next event
   * @param format that they travel in
   */
  record Weights(RunPhase progress, long version, DoubleBuffer values, ValueFormat format)
      implements Answer {}

  /**
   * To a push without a pull: applied now or before.
   *
   * @param version of the shard
   */
  record Accepted(RunPhase progress, long version) implements Answer {}

  /** How the shard stands. */
  record Status(ShardStatus status) implements Answer {}

  /** The kept snapshots of a shard, ascending in version. */
  record SnapshotList(List<SnapshotSummary> snapshots) implements Answer {}

  /** What a function gave. */
  @SuppressWarnings("ArrayRecordComponent")
  record FunctionResult(double[] numbers) implements Answer {}

  /** How many requests wait. */
  record Queued(int requests) implements Answer {}

  /** How far every worker is at a shard. */
  record Cut(ShardCut cut) implements Answer {}

  /** A state of so many bytes is kept. */
  record Frozen(long total) implements Answer {}

  /** A part of it. */
  @SuppressWarnings("ArrayRecordComponent")
  record StatePart(byte[] part) implements Answer {}

  /** What a server is to a shard. */
  enum Role {
    /** Takes requests. */
    PRIMARY,
    /** Takes the primary's events. */
    BACKUP,
    /** Was primary; answers nobody. */
    DEPOSED
  }

  /**
   * How a server stands to a shard.
   *
   * @param refusing servers that do not take the shard's state
   * @param refusal why the last of them does not, or empty
   * @param leaving whether the server is about to end and wants its shards to go elsewhere
   */
  record ReplicaState(
      Role role,
      long epoch,
      List<String> inSync,
      List<String> refusing,
      String refusal,
      boolean leaving)
      implements Answer {
    /** The same of a server that leaves or stays. */
    public ReplicaState leaving(boolean other) {
      return new ReplicaState(role, epoch, inSync, refusing, refusal, other);
    }
  }

  /** To events: whether they were taken, and what the backup has now. */
  record Replicated(boolean taken, long epoch, long nextIndex) implements Answer {}

  /** Which server has each shard, as {@code host:port}. */
  record Places(List<String> servers) implements Answer {}

  /**
   * One shard's slice at one moment of a run, without its weights.
   *
   * @param version updates applied
   * @param nanos on the training clock
   * @param numExamples examples whose gradients are applied
   * @param bytes through this shard so far, both directions
   * @param maxStaleness of a gradient applied so far
   * @param squaredNorm Σ w_j² over the penalized parameters of the slice
   * @param absoluteNorm Σ |w_j| over the same
   */
  record SnapshotSummary(
      long version,
      long nanos,
      long numExamples,
      long bytes,
      long maxStaleness,
      double squaredNorm,
      double absoluteNorm) {
    /** How far a run on so many rows had come. */
    public Progress progress(long numRows) {
      return new Progress(version, nanos / 1e9, (double) numExamples / numRows, bytes);
    }

    /** The largest staleness, as a trace has it. */
    public int staleness() {
      return (int) Math.min(Integer.MAX_VALUE, maxStaleness);
    }
  }

  /**
   * How far every worker is at a shard whose gate is held: what decides whether the shards' states
   * make one checkpoint.
   *
   * @param progress of the shard
   * @param nextSequences by worker
   * @param waiting workers that wait here with the pull of their next sequence here
   * @param removed workers that were declared dead here and have not come back
   */
  @SuppressWarnings("ArrayRecordComponent")
  record ShardCut(RunPhase progress, long[] nextSequences, BitSet waiting, BitSet removed) {
    /**
     * Whether nothing of any worker is under way, so that the states of all shards belong together.
     * A worker that is there waits somewhere for the clock that is the least of all shards: every
     * push before it was taken everywhere, and it cannot make another one. A shard that has that
     * clock already, from an attempt that was replaced, is owed nothing. Nobody waits for a worker
     * that is dead at all shards: until a newer attempt asks, nothing of it is taken.
     */
    public static boolean isConsistent(List<ShardCut> shards) {
      int numWorkers = shards.get(0).nextSequences.length;
      for (int worker = 0; worker < numWorkers; worker++) {
        long least = Long.MAX_VALUE;
        boolean dead = true;
        for (ShardCut shard : shards) {
          least = Math.min(least, shard.nextSequences[worker]);
          dead &= shard.removed.get(worker);
        }
        boolean waits = false;
        for (ShardCut shard : shards) {
          waits |= shard.waiting.get(worker) && shard.nextSequences[worker] == least;
        }
        if (!dead && !waits) {
          return false;
        }
      }
      return true;
    }
  }

  /** How a run stands at one shard. */
  enum RunPhase {
    /** Workers go on. */
    RUNNING,
    /** The update budget is spent: workers stop; gradients still in flight are applied. */
    DONE,
    /** A gradient was infinite or NaN: workers stop, nothing is applied any more. */
    DIVERGED
  }
}
