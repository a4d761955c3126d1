package dev.triptych.async.shard;

import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.Answer.ShardCut;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.Request.FromWorker;
import dev.triptych.async.protocol.Request.Pull;
import dev.triptych.async.protocol.Selection;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.async.shard.KeptSnapshots.KeptSnapshot;
import dev.triptych.async.shard.ServerUpdate.ParkedPull;
import dev.triptych.async.shard.TrainingRecord.Counter;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import java.io.IOException;
import java.nio.DoubleBuffer;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One shard of one run as a deterministic state machine: events in, answers out. {@link
 * ServerUpdate} is what happens all the time, this class what happens around it: workers come, die
 * and are replaced, the driver holds, extends, saves and watches the run.
 *
 * <p>Start gate: first pulls wait until all N workers have asked, so that everybody starts from the
 * same version and the training clock starts there. Afterwards each worker has exactly one gradient
 * in flight: it pushes gradient t and asks for the weights of step t+1 in one request.
 *
 * <p>A worker that was replaced after its push had reached some shards only may pull once more for
 * a clock that this shard already has: it gets weights (bsp: those of that clock, bit for bit) and
 * its repeated push is a duplicate here.
 *
 * <p>Not thread-safe. The list of replies that an event returns is valid until the next event.
 *
 * @param <T> names the party that a reply goes to
 */
public final class ShardMachine<T> extends ServerUpdate<T> {

  private final ShardSettings settings;
  private long longWaitSince = Long.MIN_VALUE;

  /** Nobody is there yet. */
  public ShardMachine(ShardSettings settings) {
    this(settings, WorkerTable.of(settings.numWorkers()), TrainingRecord.begin(settings));
  }

  ShardMachine(ShardSettings settings, WorkerTable workers, TrainingRecord record) {
    super(workers, record, Steps.of(settings, workers, record));
    this.settings = settings;
  }

  /**
   * A machine that goes on exactly where {@link #writeTo} was called: the same events lead to the
   * same state, bit for bit. Its parked pulls are answered to {@code nobody}; their workers ask
   * again.
   *
   * @param settings as those of the machine that was written
   * @throws dev.triptych.core.codec.DamagedStateException if the bytes are no such state
   */
  public static <T> ShardMachine<T> read(ShardSettings settings, T nobody, StateReader in)
      throws IOException {
    int numWorkers = settings.numWorkers();
    WorkerTable workers = SavedRecords.read(WorkerTable.class, in);
    SavedRecords.require(workers.fits(numWorkers, settings.length()), "workers of another run");
    List<ParkedPull.Saved> waiting = SavedRecords.readAll(ParkedPull.Saved.class, in, numWorkers);
    ShardMachine<T> machine =
        new ShardMachine<>(settings, workers, TrainingRecord.read(in, settings));
    for (ParkedPull.Saved saved : waiting) {
      Pull pull = saved.pull();
      SavedRecords.require(
          pull.worker() >= 0
              && pull.worker() < numWorkers
              && pull.selection().fits(settings.length()),
          "a pull that does not fit");
      machine.parked.put(pull.worker(), new ParkedPull<>(pull, saved.since(), nobody));
    }
    machine.steps.read(in);
    return machine;
  }

  /** Saves all of its state but the settings. */
  public void writeTo(StateWriter out) throws IOException {
    SavedRecords.write(workers, out);
    SavedRecords.writeAll(parked.values().stream().map(ParkedPull::saved).toList(), out);
    record.writeTo(out);
    steps.writeTo(out);
  }

  /**
   * Takes any event, and counts the bytes of what workers ask and are answered. A backup counts
   * those of the primary, since snapshots have the bytes so far.
   *
   * @param numBytes of the event as it came in
   * @param now nanoseconds on any monotonic clock
   */
  public List<ShardReply<T>> take(Request.Event event, int numBytes, T from, long now) {
    if (event instanceof Request.FromWorker request) {
      record.count(Counter.BYTES_RECEIVED, numBytes, PlainBytes.of(request, numBytes));
    }
    replies.clear();
    if (event instanceof Request.Push push) {
      push(push, from, now);
    } else if (event instanceof Request.Pull pull) {
      pull(pull, from, now);
    } else if (event instanceof Request.Hello hello) {
      hello(hello, from, now);
    } else {
      reply(from, control(event, now));
    }
    for (ShardReply<T> reply : replies) {
      Answer answer = reply.answer();
      if (!(answer instanceof Answer.Done || answer instanceof Answer.SnapshotList)) {
        long length = Message.length(answer); // the others go to the driver
        record.count(Counter.BYTES_SENT, length, PlainBytes.of(answer, length));
      }
    }
    return replies;
  }

  /** Carries out what the driver says, and returns its answer. */
  private Answer control(Request.Event event, long now) {
    if (event instanceof Request.ListSnapshots list) {
      return record.snapshots().keepAndList(list, record.now());
    } else if (event instanceof Request.DropSnapshots drop) {
      record.snapshots().drop(drop);
    } else if (event instanceof Request.RemoveWorker dead) {
      remove(dead.worker(), now);
    } else if (event instanceof Request.ExtendRun extend) {
      extend(extend.budget());
    } else if (event instanceof Request.MoveBudget move) {
      record.moveBudget(move.budget());
    } else if (event instanceof Request.ResumeRun resume) {
      resume(resume.budget());
    } else if (event instanceof Request.Hold) {
      hold();
    } else {
      release(now);
    }
    return new Answer.Done();
  }

  /** Answers a question about the training. */
  public Answer answer(Request.Question question) {
    if (question instanceof Request.Status) {
      return new Answer.Status(status());
    } else if (question instanceof Request.FetchWeights fetch) {
      return weights(fetch);
    }
    return new Answer.Cut(cut());
  }

  /**
   * A new attempt at a worker: older ones are fenced, the answer says where to continue. If another
   * shard gave the worker a later clock, the others no longer wait for it at the earlier ones.
   */
  List<ShardReply<T>> hello(Request.Hello hello, T from, long now) {
    replies.clear();
    if (admits(hello, from)) {
      int worker = hello.worker();
      workers.skipClocks(worker, hello.skippedClocks());
      apply(steps.afterRemoval(), now);
      answerParked();
      long next = workers.nextSequence(worker);
      reply(from, new Answer.Resume(record.progress(), next, workers.skippedClocks(worker)));
    }
    return replies;
  }

  /**
   * A worker is dead: nobody waits for it any more, at the gate neither, and bsp averages those
   * that are there. What it had pushed stays. Its attempts so far are refused from now on; a newer
   * one is there again, with the clock of the slowest.
   */
  List<ShardReply<T>> remove(int worker, long now) {
    replies.clear();
    if (worker >= 0 && worker < workers.size() && !workers.removed().get(worker)) {
      workers.removed().set(worker);
      fence(worker);
      apply(steps.afterRemoval(), now);
      openGateIfAllWait(now);
      answerParked();
    }
    return replies;
  }

  /** The run is over here: whoever still waits is told so. */
  public List<ShardReply<T>> close() {
    replies.clear();
    for (int worker : List.copyOf(parked.keySet())) {
      unpark(worker, Answer.Reason.UNKNOWN_RUN, "the run was closed");
    }
    return replies;
  }

  /**
   * The run goes on to a larger budget. The gate closes: everybody waits again until all N workers
   * have asked, the dead ones too, and the training clock stands still meanwhile.
   *
   * @param newBudget in examples
   */
  void extend(long newBudget) {
    record.extend(newBudget);
    record.setGate(record.gate().shut());
    for (int worker = 0; worker < workers.size(); worker++) {
      workers.restore(worker);
    }
  }

  /**
   * For a run that was saved and is taken up by a new application: its attempts count from the
   * beginning, nobody is there yet, the gate is closed. Whoever waits is asked to ask again.
   *
   * @param newBudget in examples
   */
  List<ShardReply<T>> resume(long newBudget) {
    replies.clear();
    workers.forgetAttempts();
    List.copyOf(parked.keySet()).forEach(this::supersede);
    record.setGate(record.gate().shut().released(0));
    extend(newBudget);
    return replies;
  }

  /**
   * Closes the gate until {@link #release}, for a cut through all shards: every worker comes to
   * wait with its next pull, at this shard or at another one. The training clock stands still.
   */
  void hold() {
    record.setGate(record.gate().hold());
  }

  /** Ends {@link #hold}: whoever may go goes. */
  List<ShardReply<T>> release(long now) {
    replies.clear();
    if (record.gate().held()) {
      record.setGate(record.gate().released(now));
      openGateIfAllWait(now);
      answerParked();
    }
    return replies;
  }

  /** By the clock table: the clock of a worker that was away runs ahead of its sequence. */
  @Override
  boolean mayStart(int worker, long slowestClock) {
    if (record.hasDiverged()) {
      return true;
    }
    return !record.gate().isShut()
        && (record.progress() == RunPhase.DONE
            || settings.consistency().mayStart(workers.clocks()[worker], slowestClock));
  }

  @Override
  boolean admits(FromWorker request, T from) {
    Rejected refusal = workers.enter(request);
    if (refusal == null) {
      ParkedPull<T> waiting = parked.get(request.worker());
      if (waiting != null && waiting.pull().attempt() < request.attempt()) {
        fence(request.worker());
      }
      refusal = RequestCheck.refusalOf(request, workers, shard);
    }
    if (refusal != null) {
      refuse(from, refusal);
    }
    return refusal == null;
  }

  @Override
  void park(ParkedPull<T> pull, long now) {
    supersede(pull.pull().worker());
    parked.put(pull.pull().worker(), pull);
    openGateIfAllWait(now);
  }

  private void refuse(T to, Rejected refusal) {
    record.add(Counter.FENCED, refusal.reason() == Reason.FENCED ? 1 : 0);
    reply(to, refusal);
  }

  /** Refuses whoever waits for an attempt that was replaced. */
  private void fence(int worker) {
    unpark(worker, Reason.FENCED, "a newer attempt runs worker " + worker);
  }

  /** Refuses whoever waits for a pull that the worker repeats. */
  private void supersede(int worker) {
    unpark(worker, Reason.SUPERSEDED, "worker " + worker + " asked again");
  }

  /** Refuses whoever waits for a worker's pull. */
  private void unpark(int worker, Reason reason, String why) {
    ParkedPull<T> waiting = parked.remove(worker);
    if (waiting != null) {
      refuse(waiting.from(), new Rejected(reason, why));
    }
  }

  /** Lets training begin when the last worker has come. */
  private void openGateIfAllWait(long now) {
    Gate gate = record.gate();
    if (!gate.open()
        && !gate.held()
        && parked.size() > 0
        && parked.size() == workers.numPresent()) {
      record.setGate(gate.opened(now));
      answerParked();
    }
  }

  @Override
  void answerAgain(Pull pull, T from) {
    int worker = pull.worker();
    PagedVector weights = shard.weights();
    PagedVector previous = steps.previousWeights();
    long version = shard.version();
    long tableClock = pull.clock() + workers.skippedClocks(worker);
    if (previous != null && tableClock == version - 1) {
      weights = previous;
      version = tableClock;
    } else if (settings.consistency().averagesClocks() && tableClock < version) {
      refuse(
          from,
          RequestCheck.outOfOrder(
              "worker %d asked for clock %d at version %d", worker, pull.clock(), version));
      return;
    }
    reply(from, TrainingRecord.weightsFor(pull, RunPhase.RUNNING, version, weights));
  }

  /** How far every worker is here, while the gate is held. */
  ShardCut cut() {
    BitSet waiting = new BitSet();
    for (ParkedPull<T> each : parked.values()) {
      int worker = each.pull().worker();
      waiting.set(worker, each.pull().clock() == workers.nextSequence(worker));
    }
    return new ShardCut(
        record.progress(), nextSequences(), waiting, (BitSet) workers.removed().clone());
  }

  /** The next sequence of each worker. */
  public long[] nextSequences() {
    return workers.sequences().clone();
  }

  /**
   * Whether a pull has waited longer than a bound, told once.
   *
   * @return one line that names who waits for whom, or null
   */
  public @Nullable String longWait(long now, long boundNanos) {
    ParkedPull<T> entry =
        parked.values().stream()
            .filter(each -> each.since() > longWaitSince && now - each.since() > boundNanos)
            .min(Comparator.comparingLong(ParkedPull::since))
            .orElse(null);
    if (entry == null) {
      return null;
    }
    longWaitSince = entry.since();
    long seconds = (now - entry.since()) / 1_000_000_000;
    return "worker %d has waited %d s for clock %d; waiting for workers %s"
        .formatted(entry.pull().worker(), seconds, entry.pull().clock(), waitingFor());
  }

  private List<Integer> waitingFor() {
    if (!record.gate().isShut()) {
      return workers.slowest();
    }
    return IntStream.range(0, workers.size())
        .filter(worker -> !workers.removed().get(worker) && !parked.containsKey(worker))
        .boxed()
        .toList();
  }

  /** How it stands; copies everything. */
  public ShardStatus status() {
    return record.status(parked.size(), waitingFor(), workers);
  }

  private Answer weights(Request.FetchWeights request) {
    if (!request.selection().fits(shard.length())) {
      return Rejected.invalid("keys must ascend within " + shard.length());
    }
    long version = request.version();
    KeptSnapshot snapshot =
        version == Request.FetchWeights.NOW ? record.now() : record.snapshots().ofVersion(version);
    return snapshot == null
        ? Rejected.invalid("no snapshot of version " + version + " is kept")
        : new Answer.Weights(
            record.progress(),
            snapshot.version(),
            snapshot.weights().select(request.selection()),
            request.selection().format());
  }

  /** The slice as training would return it if it ended now; valid until the next event. */
  public DoubleBuffer weights() {
    return record.now().weights().select(Selection.all());
  }

  /** The live weights and what the optimizer remembers, to be read between two events. */
  public Shard slice() {
    return shard;
  }

  /** The gradient that was not finite and has ended the run here, in one line; null if none was. */
  public @Nullable String divergence() {
    return record.divergence();
  }

  /**
   * Memory of weights, optimizer state, the pages that only snapshots have, and what is kept of the
   * workers' last pulls, in bytes.
   */
  public long allocatedBytes() {
    return shard.allocatedBytes()
        + record.snapshots().bytesApart()
        + steps.allocatedBytes()
        + workers.keyBytes();
  }

  /**
   * An answer that an event at a shard led to.
   *
   * @param to who gets it; at most one for each request
   * @param <T> names the party that a reply goes to
   */
  public record ShardReply<T>(T to, Answer answer) {}
}
