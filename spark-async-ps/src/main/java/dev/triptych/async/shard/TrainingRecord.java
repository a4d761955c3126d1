package dev.triptych.async.shard;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.Request.Pull;
import dev.triptych.async.protocol.Request.Push;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.async.shard.KeptSnapshots.KeptSnapshot;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.training.StalenessHistogram;
import java.io.IOException;
import java.nio.DoubleBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How far the training of a slice is: the examples of its budget, the training clock, what was
 * counted, and the snapshots on the way.
 */
final class TrainingRecord {
  private static final DoubleBuffer NO_WEIGHTS = DoubleBuffer.allocate(0);

  private final ShardSettings settings;
  private final Shard shard;
  private final KeptSnapshots snapshots;
  private final long[] counts;
  private final StalenessHistogram staleness;
  // Empty for many workers. Not saved: whoever takes the shard up begins anew.
  private final List<StalenessHistogram> workerStaleness;
  private Gate gate;
  private long budget;
  private long numExamples;
  private long divergedAtUpdate;
  private @Nullable String divergence;

  @SuppressWarnings("ArrayRecordComponent")
  record Saved(
      Gate gate,
      long budget,
      long numExamples,
      long divergedAtUpdate,
      long[] counts,
      StalenessHistogram staleness) {}

  TrainingRecord(ShardSettings settings, Saved saved, Shard shard, KeptSnapshots snapshots) {
    this.settings = settings;
    this.shard = shard;
    this.snapshots = snapshots;
    gate = saved.gate();
    budget = saved.budget();
    numExamples = saved.numExamples();
    divergedAtUpdate = saved.divergedAtUpdate();
    counts = saved.counts();
    staleness = saved.staleness();
    int numApart =
        settings.numWorkers() > ShardStatus.MAX_WORKERS_APART ? 0 : settings.numWorkers();
    workerStaleness = Stream.generate(StalenessHistogram::new).limit(numApart).toList();
  }

  /** Nothing was trained yet. */
  static TrainingRecord begin(ShardSettings settings) {
    long[] counts = new long[Counter.values().length];
    Saved nothing = new Saved(Gate.SHUT, settings.budget(), 0, 0, counts, new StalenessHistogram());
    Shard shard = new Shard(settings.length(), settings.optimizer(), settings.initialWeights());
    TrainingRecord record =
        new TrainingRecord(settings, nothing, shard, KeptSnapshots.none(settings, shard.weights()));
    record.snapshots.keepDue(0, record::now);
    return record;
  }

  static TrainingRecord read(StateReader in, ShardSettings settings) throws IOException {
    Saved saved = SavedRecords.read(Saved.class, in);
    SavedRecords.require(saved.counts().length == Counter.values().length, "other counters");
    Shard shard = Shard.read(in, settings.length(), settings.optimizer());
    return new TrainingRecord(
        settings, saved, shard, KeptSnapshots.read(in, settings, shard.weights()));
  }

  void writeTo(StateWriter out) throws IOException {
    SavedRecords.write(
        new Saved(gate, budget, numExamples, divergedAtUpdate, counts, staleness), out);
    shard.writeTo(out);
    snapshots.writeTo(out);
  }

  /** The slice that is trained. */
  Shard shard() {
    return shard;
  }

  Gate gate() {
    return gate;
  }

  void setGate(Gate other) {
    gate = other;
  }

  RunPhase progress() {
    if (divergedAtUpdate > 0) {
      return RunPhase.DIVERGED;
    }
    return numExamples >= budget ? RunPhase.DONE : RunPhase.RUNNING;
  }

  boolean hasDiverged() {
    return divergedAtUpdate > 0;
  }

  /** Names the gradient that was not finite; not saved. */
  @Nullable String divergence() {
    return divergence;
  }

  /** The next update would have been with a gradient that is not finite. */
  void diverge(String gradient) {
    divergedAtUpdate = shard.version() + 1;
    divergence = gradient;
  }

  /** Goes on to a larger budget, in examples. */
  void extend(long newBudget) {
    budget = newBudget;
  }

  /** Leaves a budget that is used up, because some workers may have stopped. */
  void moveBudget(long newBudget) {
    if (progress() == RunPhase.RUNNING) {
      budget = newBudget;
    }
  }

  /** α after the epochs so far. */
  double stepSize() {
    return settings.stepSize().at((double) numExamples / settings.numExamples());
  }

  /** An update was applied, with the gradients of so many examples. */
  void applied(long moreExamples, long now) {
    addExamples(moreExamples, now);
    snapshots.keepDue(shard.version(), this::now);
  }

  /** The gradients of so many examples were taken. */
  void addExamples(long moreExamples, long now) {
    numExamples += moreExamples;
    gate = gate.at(now);
  }

  /** A gradient is about to be applied. */
  void addStaleness(Push push) {
    long delay = shard.version() - push.versionRead();
    staleness.add(delay);
    if (!workerStaleness.isEmpty()) {
      workerStaleness.get(push.worker()).add(delay);
    }
  }

  /** Counts the bytes of a message, also as if it were plain. */
  void count(Counter direction, long numBytes, long numPlainBytes) {
    add(direction, numBytes);
    add(Counter.BYTES_PLAIN, numPlainBytes);
  }

  void add(Counter counter, long more) {
    counts[counter.ordinal()] += more;
  }

  void atLeast(Counter counter, long value) {
    counts[counter.ordinal()] = Math.max(counts[counter.ordinal()], value);
  }

  private long count(Counter counter) {
    return counts[counter.ordinal()];
  }

  /** What a pull is answered with; may view the live weights. */
  Answer.Weights weightsFor(Pull pull) {
    return hasDiverged()
        ? new Answer.Weights(
            RunPhase.DIVERGED, shard.version(), NO_WEIGHTS, pull.selection().format())
        : weightsFor(pull, progress(), shard.version(), shard.weights());
  }

  static Answer.Weights weightsFor(
      Pull pull, RunPhase progress, long version, PagedVector weights) {
    return new Answer.Weights(
        progress, version, weights.select(pull.selection()), pull.selection().format());
  }

  KeptSnapshots snapshots() {
    return snapshots;
  }

  /** The slice if training ended now; its weights may be the live ones. */
  KeptSnapshot now() {
    return new KeptSnapshot(
        shard.version(),
        gate.nanos(),
        numExamples,
        count(Counter.BYTES_RECEIVED) + count(Counter.BYTES_SENT),
        staleness.max(),
        shard.result());
  }

  /** How it stands; copies everything. */
  ShardStatus status(int numParked, List<Integer> waitingFor, WorkerTable workers) {
    return new ShardStatus(
        progress(),
        shard.version(),
        divergedAtUpdate,
        numExamples,
        gate.nanos(),
        count(Counter.BYTES_RECEIVED),
        count(Counter.BYTES_SENT),
        count(Counter.BYTES_PLAIN),
        count(Counter.CLOCK_GAP),
        count(Counter.DUPLICATES),
        count(Counter.FENCED),
        count(Counter.DISCARDED),
        numParked,
        waitingFor,
        workers.sequences().clone(),
        workers.versionsRead().clone(),
        copyOf(staleness),
        workerStaleness.stream().map(TrainingRecord::copyOf).toList());
  }

  private static StalenessHistogram copyOf(StalenessHistogram staleness) {
    return StalenessHistogram.of(staleness.counts(), staleness.sum(), staleness.max());
  }

  /** What a shard counts for its {@link ShardStatus}. */
  enum Counter {
    /** Bytes of requests. */
    BYTES_RECEIVED,
    /** Bytes of replies. */
    BYTES_SENT,
    /** What both would be with plain keys and doubles, nothing kept back. */
    BYTES_PLAIN,
    /** Largest gap between two workers' clocks. */
    CLOCK_GAP,
    /** Pushes that had been applied before. */
    DUPLICATES,
    /** Requests of replaced attempts. */
    FENCED,
    /** Gradients that the delay rule did not apply. */
    DISCARDED
  }
}
