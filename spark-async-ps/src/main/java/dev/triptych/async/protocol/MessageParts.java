package dev.triptych.async.protocol;

import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.core.codec.RecordCodec;
import dev.triptych.core.codec.RecordCodec.MessagePart;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.training.StalenessHistogram;
import java.nio.ByteBuffer;
import java.nio.DoubleBuffer;
import java.util.BitSet;
import java.util.Map;

/**
 * The bytes of messages. Gradients and weights are laid out by hand, so that their values are
 * copied once, in the format that they travel in; everything else is written as records are.
 */
final class MessageParts {
  static final MessagePart<Selection> SELECTION =
      RecordCodec.of(SelectionRecord.class).as(SelectionRecord::of, SelectionRecord::selection);

  static final Map<Class<?>, MessagePart<?>> PARTS =
      Map.of(
          Selection.class,
          SELECTION,
          Gradient.class,
          new GradientPart(),
          Answer.Weights.class,
          new WeightsPart(),
          Optimizer.class,
          new OptimizerPart(),
          DelayRule.class,
          RecordCodec.of(DelayRuleRecord.class)
              .as(
                  (DelayRule rule) -> new DelayRuleRecord(rule.toString()),
                  read -> DelayRule.parse(read.text())),
          StalenessHistogram.class,
          RecordCodec.of(StalenessRecord.class)
              .as(
                  (StalenessHistogram staleness) ->
                      new StalenessRecord(staleness.counts(), staleness.sum(), staleness.max()),
                  read -> StalenessHistogram.of(read.counts(), read.sum(), read.max())),
          BitSet.class,
          RecordCodec.of(BitsRecord.class)
              .as(
                  (BitSet bits) -> new BitsRecord(bits.toLongArray()),
                  read -> BitSet.valueOf(read.words())));

  static final RecordCodec<Frame> CODEC = RecordCodec.of(Frame.class, PARTS);

  static final ClassValue<RecordCodec<?>> CODECS =
      new ClassValue<>() {
        @Override
        protected RecordCodec<?> computeValue(Class<?> type) {
          return RecordCodec.of(type, PARTS);
        }
      };

  private MessageParts() {}

  /** A message behind its version. */
  record Frame(byte version, Message message) {}

  private record DelayRuleRecord(String text) {}

  @SuppressWarnings("ArrayRecordComponent")
  private record StalenessRecord(long[] counts, long sum, long max) {}

  @SuppressWarnings("ArrayRecordComponent")
  private record BitsRecord(long[] words) {}

  /** Keys, and the format that the values behind them come in. */
  private record SelectionRecord(Keys keys, ValueFormat format) {
    static SelectionRecord of(Selection selection) {
      Keys keys =
          selection.isAll()
              ? new All()
              : selection.isLastPull()
                  ? new LastPull(selection.count(0))
                  : new Listed(selection.packed());
      return new SelectionRecord(keys, selection.format());
    }

    Selection selection() {
      if (keys instanceof Listed listed) {
        return Selection.unpacked(listed.packed()).in(format);
      }
      return (keys instanceof LastPull pull
              ? Selection.lastPull(Math.max(0, pull.count()))
              : Selection.all())
          .in(format);
    }
  }

  private sealed interface Keys {}

  private record All() implements Keys {}

  @SuppressWarnings("ArrayRecordComponent")
  private record Listed(byte[] packed) implements Keys {}

  private record LastPull(int count) implements Keys {}

  private record OptimizerRecord(String text) {}

  /** A marker and the optimizer's text. Stored shards can have a number in place of the marker. */
  private static final class OptimizerPart implements MessagePart<Optimizer> {
    private static final byte NAMED = -1;
    private static final MessagePart<Optimizer> TEXT =
        RecordCodec.of(OptimizerRecord.class)
            .as(
                optimizer -> new OptimizerRecord(Optimizers.text(optimizer)),
                read -> Optimizers.parse(read.text()));

    @Override
    public long length(Optimizer optimizer) {
      return 1 + TEXT.length(optimizer);
    }

    @Override
    public void write(Optimizer optimizer, ByteBuffer out) {
      TEXT.write(optimizer, out.put(NAMED));
    }

    @Override
    public Optimizer read(ByteBuffer in) {
      byte kind = in.get();
      return kind == NAMED ? TEXT.read(in) : NumberedOptimizers.read(kind, in);
    }
  }

  /** Keys and format, how many values the worker had computed, and those that it sends. */
  private static final class GradientPart implements MessagePart<Gradient> {
    @Override
    public long length(Gradient gradient) {
      Selection selection = gradient.selection();
      return SELECTION.length(selection)
          + Integer.BYTES
          + lengthOf(gradient.values().length, selection.format());
    }

    @Override
    public void write(Gradient gradient, ByteBuffer out) {
      SELECTION.write(gradient.selection(), out);
      out.putInt(gradient.numComputed());
      put(DoubleBuffer.wrap(gradient.values()), gradient.selection().format(), out);
    }

    @Override
    public Gradient read(ByteBuffer in) {
      Selection selection = SELECTION.read(in);
      int numComputed = in.getInt();
      double[] values = get(in, selection.format());
      if (numComputed < values.length) {
        throw new IllegalArgumentException(values.length + " values of " + numComputed);
      }
      return new Gradient(selection, values, numComputed);
    }
  }

  private static final class WeightsPart implements MessagePart<Answer.Weights> {
    @Override
    public long length(Answer.Weights weights) {
      return 1 + Long.BYTES + 1 + lengthOf(weights.values().remaining(), weights.format());
    }

    @Override
    public void write(Answer.Weights weights, ByteBuffer out) {
      out.put((byte) weights.progress().ordinal())
          .putLong(weights.version())
          .put((byte) weights.format().ordinal());
      put(weights.values(), weights.format(), out);
    }

    @Override
    public Answer.Weights read(ByteBuffer in) {
      RunPhase progress = RecordCodec.readEnum(in, RunPhase.values());
      long version = in.getLong();
      ValueFormat format = RecordCodec.readEnum(in, ValueFormat.values());
      return new Answer.Weights(progress, version, DoubleBuffer.wrap(get(in, format)), format);
    }
  }

  private static long lengthOf(int numValues, ValueFormat format) {
    return Integer.BYTES + format.encodedLength(numValues);
  }

  private static void put(DoubleBuffer values, ValueFormat format, ByteBuffer out) {
    format.write(values, out.putInt(values.remaining()));
  }

  private static double[] get(ByteBuffer in, ValueFormat format) {
    int count = in.getInt();
    if (count < 0 || format.encodedLength(count) > in.remaining()) {
      throw new IllegalArgumentException(
          count + " values announced, " + in.remaining() + " bytes left");
    }
    double[] values = new double[count];
    format.read(in, values);
    return values;
  }
}
