package dev.triptych.async.stored;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRules;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.state.DamagedStateException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Decodes the OPEN_RUN message with which a shard in state format 2 begins. */
final class LegacyShardHeader {
  /** Protocol version, message type, run ID and shard index. */
  private static final int PREFIX_BYTES = 2 + Long.BYTES + Integer.BYTES;

  private static final List<StepSize.Schedule> SCHEDULES =
      List.of(
          StepSize.Schedule.CONSTANT, StepSize.Schedule.INVERSE, StepSize.Schedule.INVERSE_SQRT);
  private static final List<Consistency.Kind> KINDS =
      List.of(Consistency.Kind.BSP, Consistency.Kind.SSP, Consistency.Kind.ASP);

  private LegacyShardHeader() {}

  /** Returns the settings without the initial weights, which the stored weights supersede. */
  static ShardSettings decode(byte[] message) throws DamagedStateException {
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
          DelayRules.parse(readString(in)),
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
}
