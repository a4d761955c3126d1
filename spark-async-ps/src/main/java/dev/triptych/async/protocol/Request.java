package dev.triptych.async.protocol;

import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.async.protocol.Message.ShardRequest;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What a server is asked about one of its shards. Every request may be repeated. */
public sealed interface Request {
  /** The same request on its way to a shard. */
  default ShardRequest to(ShardId shard) {
    return new ShardRequest(shard, this);
  }

  /** A request that changes the shard, so that its backups take it too. */
  sealed interface Event extends Request {
    /** The same event for a backup: its values to the bit. */
    default Event exact() {
      return this;
    }
  }

  /** What a worker asks. */
  sealed interface FromWorker extends Event {
    /** Who asks, 0-based. */
    int worker();

    /** Grows with every new attempt at the same worker; older ones are refused. */
    long attempt();
  }

  /**
   * An attempt introduces itself; answered by {@link Answer.Resume}.
   *
   * @param skippedClocks the most that the worker knows a shard to have counted; this shard counts
   *     at least as many from now on
   */
  record Hello(int worker, long attempt, long skippedClocks) implements FromWorker {}

  /**
   * A worker asks for weights; answered by {@link Answer.Weights}, perhaps much later.
   *
   * @param clock the step it wants to start, equal to the sequence of the push that will follow
   * @param selection positions in the shard's slice
   */
  record Pull(int worker, long attempt, long clock, Selection selection) implements FromWorker {
    public Pull {
      requireKeys(selection);
    }
  }

  /**
   * A worker's gradient; answered by {@link Answer.Accepted}, or like a pull when it asks for the
   * weights of the next step.
   *
   * @param sequence 0, 1, 2, … per worker
   * @param versionRead the shard's version that the gradient was computed from
   * @param numExamples in the mini-batch, at least 1
   * @param next what to pull for step {@code sequence + 1}, or null for nothing
   */
  record Push(
      int worker,
      long attempt,
      long sequence,
      long versionRead,
      int numExamples,
      Gradient gradient,
      @Nullable Selection next)
      implements FromWorker {
    public Push {
      if (next != null) {
        requireKeys(next);
      }
    }

    /** The same push with its gradient in another form. */
    public Push with(Gradient other) {
      return new Push(worker, attempt, sequence, versionRead, numExamples, other, next);
    }

    /** The pull of the next step, or null if there is none. */
    public @Nullable Pull nextPull() {
      return next == null ? null : new Pull(worker, attempt, sequence + 1, next);
    }

    @Override
    public Push exact() {
      if (gradient.selection().format() == ValueFormat.FLOAT64) {
        return this;
      }
      double[] rounded = gradient.values().clone();
      gradient.selection().format().round(rounded, 0, rounded.length);
      return Arrays.equals(rounded, gradient.values()) ? this : with(gradient.plain());
    }
  }

  private static void requireKeys(Selection selection) {
    if (selection.isLastPull()) {
      throw new IllegalArgumentException("a pull says which keys it wants");
    }
  }

  /** A worker is dead: wait for it no more; answered by {@link Answer.Done}. */
  record RemoveWorker(int worker) implements Event {}

  /** Go on to a larger budget, in examples; answered by {@link Answer.Done}. */
  record ExtendRun(long budget) implements Event {}

  /**
   * Change the budget while the workers run, unless it is used up; answered by {@link Answer.Done}.
   */
  record MoveBudget(long budget) implements Event {}

  /**
   * An installed state is that of a run which goes on now, with new workers; answered by {@link
   * Answer.Done}.
   */
  record ResumeRun(long budget) implements Event {}

  /** Close the gate until {@link Release}; answered by {@link Answer.Done}. */
  record Hold() implements Event {}

  /** Open the gate that {@link Hold} has closed; answered by {@link Answer.Done}. */
  record Release() implements Event {}

  /**
   * Keep the slice as it is, and tell all kept snapshots of at least this version; answered by
   * {@link Answer.SnapshotList}.
   *
   * @param numPenalized this many first positions of the slice count in the norms
   */
  record ListSnapshots(long version, int numPenalized) implements Event {}

  /** Forget the snapshots before a version, but for one; answered by {@link Answer.Done}. */
  record DropSnapshots(long before, long except) implements Event {}

  /** A question that changes nothing at the shard. */
  sealed interface Question extends Request {}

  /** How does the shard stand? Answered by {@link Answer.Status}. */
  record Status() implements Question {}

  /**
   * Some weights of the kept snapshot of exactly this version; answered by {@link Answer.Weights}.
   *
   * @param version or {@link #NOW}
   */
  record FetchWeights(long version, Selection selection) implements Question {
    /** The slice as training would return it if it ended now. */
    public static final long NOW = -1;

    public FetchWeights {
      requireKeys(selection);
    }
  }

  /**
   * Run a function on the shard; answered by {@link Answer.FunctionResult}.
   *
   * @param first the parameter at the slice's position 0
   * @param function name of its class
   */
  @SuppressWarnings("ArrayRecordComponent")
  record CallFunction(int first, String function, double[] numbers) implements Question {}

  /** How far is every worker here? Answered by {@link Answer.Cut}. */
  record Cut() implements Question {}

  /** Keep the state as it is now, under a number; answered by {@link Answer.Frozen}. */
  record Freeze(long number) implements Question {}

  /** A part of the state kept under that number; answered by {@link Answer.StatePart}. */
  record FetchState(long number, long offset) implements Question {}

  /** What concerns the server rather than the shard's training. */
  sealed interface Hosting extends Request {}

  /** Host a shard of a new run; answered by {@link Answer.Done}. */
  record OpenRun(ShardSettings settings) implements Hosting {}

  /** Forget the shard; answered by {@link Answer.Done} also when there is none. */
  record CloseRun() implements Hosting {}

  /** How many requests wait for the shard? Answered at once by {@link Answer.Queued}. */
  record Queue() implements Hosting {}

  /**
   * A part of a shard's state; after the last one this server is its backup. Answered by {@link
   * Answer.Done}.
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Install(long epoch, long offset, long total, byte[] part) implements Hosting {}

  /** Forget the shard unless it is of a newer epoch; answered by {@link Answer.Done}. */
  record Retire(long epoch) implements Hosting {}

  /**
   * What is this server to the shard? Answered by {@link Answer.ReplicaState}.
   *
   * @param replaceable whether the driver has another server for what is here, if this one leaves
   */
  record ReplicaStatus(boolean replaceable) implements Hosting {}

  /** Where are the run's shards? Asked of the driver; answered by {@link Answer.Places}. */
  record Locate() implements Hosting {}

  /** What the driver and the primary say to a shard's replicas. */
  sealed interface ToReplica extends Request {}

  /**
   * The primary gets a backup: it sends its state and from then on all events there; answered by
   * {@link Answer.ReplicaState}.
   */
  record Follow(long epoch, String server) implements ToReplica {}

  /** The primary goes on without that server; answered by {@link Answer.ReplicaState}. */
  record Unfollow(long epoch, String server) implements ToReplica {}

  /** The backup becomes primary; answered by {@link Answer.ReplicaState}. */
  record Promote(long epoch) implements ToReplica {}

  /** Events of the primary, in order; answered by {@link Answer.Replicated}. */
  record Replicate(long epoch, List<Entry> entries) implements ToReplica {}

  /**
   * A numbered event.
   *
   * @param index of the shard's events, from 0
   * @param now nanoseconds on the primary's clock
   * @param numBytes of the request as the primary got it
   */
  record Entry(long index, long now, int numBytes, Event event) {}
}
