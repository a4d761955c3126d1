package dev.triptych.async.stored;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request.Pull;
import dev.triptych.async.protocol.Request.Push;
import dev.triptych.async.protocol.Selection;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.shard.PagedVector;
import dev.triptych.async.shard.SavedRecords;
import dev.triptych.async.shard.Shard;
import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.StalenessHistogram;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Translates a shard from state format 2 into format 3. The records here have the layout of format
 * 3, whatever becomes of the classes that a shard runs with.
 */
@SuppressWarnings("ArrayRecordComponent")
public final class LegacyShardReader {
  private static final int NUM_COUNTERS = 7;

  /** Its version, time, examples, bytes and staleness. */
  private static final int LONGS_PER_SNAPSHOT = 5;

  /** Protocol version, message type, run ID and shard index. */
  private static final int PREFIX_BYTES = 2 + Long.BYTES + Integer.BYTES;

  private static final List<StepSize.Schedule> SCHEDULES =
      List.of(
          StepSize.Schedule.CONSTANT, StepSize.Schedule.INVERSE, StepSize.Schedule.INVERSE_SQRT);
  private static final List<Consistency.Kind> KINDS =
      List.of(Consistency.Kind.BSP, Consistency.Kind.SSP, Consistency.Kind.ASP);

  record Head(ShardSettings settings, long nextIndex, long now) {}

  record Gate(boolean open, boolean held, long openedAt, long nanosBefore, long nanos) {}

  record Workers(
      long[] attempts,
      long[] sequences,
      long[] clocks,
      BitSet removed,
      long[] versionsRead,
      long[] pulledClocks,
      List<Selection> pulledKeys) {}

  record ParkedPull(Pull pull, long since) {}

  record SentWeights(int worker, long version, Selection selection, double[] values) {}

  record Totals(
      Gate gate,
      long budget,
      long numExamples,
      long divergedAtUpdate,
      long[] counts,
      StalenessHistogram staleness) {}

  private final StateReader in;
  private final StateWriter out;
  private final ShardSettings settings;
  private final int numWorkers;

  private LegacyShardReader(StateReader in, StateWriter out, ShardSettings settings) {
    this.in = in;
    this.out = out;
    this.settings = settings;
    this.numWorkers = settings.numWorkers();
  }

  /** Reads all of a shard's state, and writes all of it. */
  public static void translate(StateReader in, StateWriter out) throws IOException {
    ShardSettings settings = readSettings(in.readBytes(Integer.MAX_VALUE));
    SavedRecords.write(new Head(settings, in.readLong(), in.readLong()), out);
    new LegacyShardReader(in, out, settings).translateMachine();
    in.finish();
    out.finish();
  }

  /** Decodes the OPEN_RUN message that the state begins with, except for its initial weights. */
  private static ShardSettings readSettings(byte[] message) throws DamagedStateException {
    try {
      ByteBuffer in =
          ByteBuffer.wrap(message).order(ByteOrder.LITTLE_ENDIAN).position(PREFIX_BYTES);
      return new ShardSettings(
          in.getInt(),
          in.getInt(),
          Optimizers.of(readString(in), readDoubles(in)),
          new StepSize(SCHEDULES.get(in.get()), in.getDouble()),
          new Consistency(KINDS.get(in.get()), in.getInt()),
          in.getLong(),
          in.getLong(),
          in.getLong(),
          in.getInt(),
          DelayRule.parse(readString(in)),
          InitialWeights.zero());
    } catch (BufferUnderflowException | IndexOutOfBoundsException e) {
      throw new DamagedStateException("its settings are malformed");
    }
  }

  private static String readString(ByteBuffer in) {
    int length = in.getInt();
    ByteBuffer bytes = in.slice(in.position(), length);
    in.position(in.position() + length);
    return StandardCharsets.UTF_8.decode(bytes).toString();
  }

  private static List<Double> readDoubles(ByteBuffer in) {
    List<Double> values = new ArrayList<>();
    for (int left = in.getInt(); left > 0; left--) {
      values.add(in.getDouble());
    }
    return values;
  }

  private void translateMachine() throws IOException {
    Gate gate =
        new Gate(in.readBoolean(), in.readBoolean(), in.readLong(), in.readLong(), in.readLong());
    long[] counts = new long[NUM_COUNTERS];
    for (int k = 0; k < counts.length; k++) {
      counts[k] = in.readLong();
    }
    translateWorkers();
    List<SentWeights> sent = readSentWeights();
    skipReplayState();
    translateRecord(gate, counts);
    PagedVector previous = in.readBoolean() ? PagedVector.read(in, settings.length()) : null;
    List<Push> pending = new ArrayList<>();
    for (int worker = 0; worker < numWorkers; worker++) {
      if (in.readBoolean()) {
        pending.add(readPush(worker));
      }
    }
    if (settings.consistency().averagesClocks()) {
      out.putBoolean(previous != null);
      if (previous != null) {
        previous.writeTo(out);
      }
      SavedRecords.writeAll(pending, out);
    } else if (!settings.delayRule().equals(DelayRule.none())) {
      SavedRecords.writeAll(sent, out);
    }
  }

  private void translateWorkers() throws IOException {
    long[] clocks = in.readLongs(numWorkers);
    BitSet removed = new BitSet();
    for (int worker = 0; worker < numWorkers; worker++) {
      removed.set(worker, in.readBoolean());
    }
    long[] sequences = in.readLongs(numWorkers);
    long[] attempts = in.readLongs(numWorkers);
    long[] pulledClocks = new long[numWorkers];
    List<Selection> pulledKeys = new ArrayList<>();
    List<ParkedPull> waiting = new ArrayList<>();
    for (int worker = 0; worker < numWorkers; worker++) {
      pulledClocks[worker] = -1;
      Selection keys = Selection.all();
      if (in.readBoolean()) {
        long attempt = in.readLong();
        pulledClocks[worker] = in.readLong();
        long since = in.readLong();
        keys = readSelection();
        waiting.add(new ParkedPull(new Pull(worker, attempt, pulledClocks[worker], keys), since));
      }
      pulledKeys.add(keys);
    }
    long[] versionsRead = in.readLongs(numWorkers);
    SavedRecords.write(
        new Workers(attempts, sequences, clocks, removed, versionsRead, pulledClocks, pulledKeys),
        out);
    SavedRecords.writeAll(waiting, out);
  }

  private void translateRecord(Gate gate, long[] counts) throws IOException {
    long budget = in.readLong();
    long numExamples = in.readLong();
    long divergedAtUpdate = in.readLong();
    Shard shard = Shard.read(in, settings.length(), settings.optimizer());
    StalenessHistogram staleness =
        StalenessHistogram.of(
            in.readLongs(StalenessHistogram.MAX_BIN + 1), in.readLong(), in.readLong());
    SavedRecords.write(
        new Totals(gate, budget, numExamples, divergedAtUpdate, counts, staleness), out);
    shard.writeTo(out);
    out.putLong(in.readLong()); // The interval between snapshots.
    int numSnapshots = in.readCount(settings.snapshotLimit());
    out.putInt(numSnapshots);
    for (int snapshot = 0; snapshot < numSnapshots; snapshot++) {
      for (int k = 0; k < LONGS_PER_SNAPSHOT; k++) {
        out.putLong(in.readLong());
      }
      PagedVector.read(in, settings.length()).writeTo(out);
    }
  }

  /** Keeps the newer of each worker's two entries, which delay compensation needs. */
  private List<SentWeights> readSentWeights() throws IOException {
    List<SentWeights> sent = new ArrayList<>();
    for (int worker = 0; worker < numWorkers; worker++) {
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
    for (int worker = 0; worker < numWorkers; worker++) {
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
    return positions == null ? Gradient.dense(values) : Gradient.sparse(positions, values);
  }

  private Selection readSelection() throws IOException {
    int[] positions = readPositions();
    return positions == null ? Selection.all() : Selection.of(positions);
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
}
