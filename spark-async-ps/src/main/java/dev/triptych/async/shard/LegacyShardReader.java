package dev.triptych.async.shard;

import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request.Pull;
import dev.triptych.async.protocol.Request.Push;
import dev.triptych.async.protocol.Selection;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.core.state.StateReader;
import dev.triptych.core.training.StalenessHistogram;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads a shard that was stored in state format 2. */
final class LegacyShardReader {
  private static final List<Counter> COUNTERS =
      List.of(
          Counter.BYTES_RECEIVED,
          Counter.BYTES_SENT,
          Counter.BYTES_PLAIN,
          Counter.CLOCK_GAP,
          Counter.DUPLICATES,
          Counter.FENCED,
          Counter.DISCARDED);

  private final StateReader in;
  private final ShardSettings settings;
  private final WorkerTable workers;

  LegacyShardReader(StateReader in, ShardSettings settings) {
    this.in = in;
    this.settings = settings;
    this.workers = WorkerTable.of(settings.numWorkers());
  }

  /** Reads the shard. Replies to the pulls that were waiting go to {@code nobody}. */
  @SuppressWarnings("EnumOrdinal") // TrainingRecord indexes its counts by ordinal.
  <T> ShardMachine<T> read(T nobody) throws IOException {
    Gate gate =
        new Gate(in.readBoolean(), in.readBoolean(), in.readLong(), in.readLong(), in.readLong());
    long[] counts = new long[Counter.values().length];
    for (Counter counter : COUNTERS) {
      counts[counter.ordinal()] = in.readLong();
    }
    readPerWorker(workers.clocks());
    for (int worker = 0; worker < workers.size(); worker++) {
      workers.removed().set(worker, in.readBoolean());
    }
    readPerWorker(workers.sequences());
    readPerWorker(workers.attempts());
    List<ParkedPull<T>> waiting = readParkedPulls(nobody);
    readPerWorker(workers.versionsRead());
    List<SentWeights> sent = readSentWeights();
    skipReplayState();

    ShardMachine<T> machine = new ShardMachine<>(settings, workers, readRecord(gate, counts));
    for (ParkedPull<T> parked : waiting) {
      workers.asks(parked.pull());
      machine.parked.put(parked.pull().worker(), parked);
    }
    PagedVector previous = in.readBoolean() ? PagedVector.read(in, settings.length()) : null;
    List<Push> pending = new ArrayList<>();
    for (int worker = 0; worker < workers.size(); worker++) {
      if (in.readBoolean()) {
        pending.add(readPush(worker));
      }
    }
    if (machine.steps instanceof MeanSteps mean) {
      mean.restore(previous, pending);
    } else if (machine.steps instanceof DelayedSteps delayed) {
      delayed.restore(sent);
    }
    return machine;
  }

  private TrainingRecord readRecord(Gate gate, long[] counts) throws IOException {
    long budget = in.readLong();
    long numExamples = in.readLong();
    long divergedAtUpdate = in.readLong();
    Shard shard = Shard.read(in, settings.length(), settings.optimizer());
    StalenessHistogram staleness =
        StalenessHistogram.of(
            in.readLongs(StalenessHistogram.MAX_BIN + 1), in.readLong(), in.readLong());
    return new TrainingRecord(
        settings,
        new TrainingRecord.Saved(gate, budget, numExamples, divergedAtUpdate, counts, staleness),
        shard,
        KeptSnapshots.read(in, settings, shard.weights()));
  }

  private <T> List<ParkedPull<T>> readParkedPulls(T nobody) throws IOException {
    List<ParkedPull<T>> waiting = new ArrayList<>();
    for (int worker = 0; worker < workers.size(); worker++) {
      if (in.readBoolean()) {
        long attempt = in.readLong();
        long clock = in.readLong();
        long since = in.readLong();
        waiting.add(
            new ParkedPull<>(new Pull(worker, attempt, clock, readSelection()), since, nobody));
      }
    }
    return waiting;
  }

  /** Keeps the newer of each worker's two entries, which delay compensation needs. */
  private List<SentWeights> readSentWeights() throws IOException {
    List<SentWeights> sent = new ArrayList<>();
    for (int worker = 0; worker < workers.size(); worker++) {
      for (int age = 0; age < 2; age++) {
        if (in.readBoolean()) {
          in.readLong(); // The worker's clock.
          SentWeights weights =
              new SentWeights(
                  worker, in.readLong(), readSelection(), in.readVector(settings.length()));
          if (age == 0) {
            sent.add(weights);
          }
        }
      }
    }
    return sent;
  }

  /** Pushes that waited for their turn were never acknowledged, so workers send them again. */
  private void skipReplayState() throws IOException {
    for (int worker = 0; worker < workers.size(); worker++) {
      if (in.readBoolean()) {
        readPush(worker);
        if (in.readBoolean()) {
          readSelection();
        }
      }
    }
    if (in.readBoolean()) {
      in.readLongs(Integer.MAX_VALUE);
      in.readBoolean();
      in.readInt();
    }
  }

  private Push readPush(int worker) throws IOException {
    return new Push(
        worker, in.readLong(), in.readLong(), in.readLong(), in.readInt(), readGradient(), null);
  }

  private Gradient readGradient() throws IOException {
    int[] positions = readPositions();
    double[] values = in.readVector(settings.length());
    Gradient gradient =
        positions == null ? Gradient.dense(values) : Gradient.sparse(positions, values);
    SavedRecords.require(gradient.fits(settings.length()), "a gradient does not fit the shard");
    return gradient;
  }

  private Selection readSelection() throws IOException {
    int[] positions = readPositions();
    Selection selection = positions == null ? Selection.all() : Selection.of(positions);
    SavedRecords.require(selection.fits(settings.length()), "keys do not fit the shard");
    return selection;
  }

  private int @Nullable [] readPositions() throws IOException {
    if (!in.readBoolean()) {
      return null;
    }
    int[] positions = new int[in.readCount(settings.length())];
    for (int k = 0; k < positions.length; k++) {
      positions[k] = in.readInt();
    }
    return positions;
  }

  private void readPerWorker(long[] into) throws IOException {
    long[] values = in.readLongs(into.length);
    SavedRecords.require(values.length == into.length, "the number of workers differs");
    System.arraycopy(values, 0, into, 0, into.length);
  }
}
