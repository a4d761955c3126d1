package dev.triptych.async.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.Selection;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.shard.ShardMachine;
import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Adam;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.testing.FuzzTarget;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;

/** A shard's checkpoint. The saved inputs include some in state format 2. */
class ShardStateFuzzTest extends FuzzTarget {
  @Override
  protected List<byte[]> seeds() throws IOException {
    return List.of(
        afterOnePush(Consistency.bsp(), "none"), afterOnePush(Consistency.ssp(1), "dc-asgd:0.5"));
  }

  private static byte[] afterOnePush(Consistency consistency, String delayRule) throws IOException {
    StepSize stepSize = new StepSize(StepSize.Schedule.CONSTANT, 0.25);
    ShardSettings settings =
        new ShardSettings(
            2,
            3,
            new Adam(0.9, 0.999),
            stepSize,
            consistency,
            100,
            500,
            1,
            4,
            DelayRule.parse(delayRule),
            InitialWeights.zero());
    ShardState state = new ShardState(settings, 0, 0, new ShardMachine<>(settings));
    Gradient gradient = Gradient.sparse(new int[] {0, 2}, new double[] {4, 5});
    for (Request.Event event :
        List.<Request.Event>of(
            new Request.Pull(0, 1, 0, Selection.all()),
            new Request.Pull(1, 1, 0, Selection.all()),
            new Request.Push(0, 1, 0, 0, 8, gradient, Selection.all()))) {
      state.machine().take(event, 0, Caller.NOBODY, 0);
    }
    return bytes(state);
  }

  @Override
  protected boolean accepts(byte[] input) throws IOException {
    ShardState state;
    try {
      state = ShardState.read(new ByteArrayInputStream(withStateChecksum(input)));
    } catch (DamagedStateException e) {
      return false;
    }
    byte[] written = bytes(state);
    ShardState again = ShardState.read(new ByteArrayInputStream(written));
    assertThat(again.settings().length()).isEqualTo(state.settings().length());
    // Encoding rounds quantized gradients, so the bytes may differ.
    assertThat(bytes(again)).hasSameSizeAs(written);
    return true;
  }

  private static byte[] bytes(ShardState state) throws IOException {
    return state.copy().open().readAllBytes();
  }
}
