package dev.triptych.async.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ExactPushTest {

  @ParameterizedTest
  @EnumSource(names = {"FLOAT32", "INT8"})
  void aBackupGetsAPushInItsOwnFormatUnlessThatWouldRoundIt(ValueFormat format) {
    double[] values = new SplittableRandom(1).doubles(1000, -1, 1).toArray();
    Request.Push push =
        new Request.Push(0, 0, 0, 0, 1, Gradient.of(Selection.all().in(format), values), null);

    assertThat(push.exact().gradient().selection().format()).isEqualTo(ValueFormat.FLOAT64);
    format.round(values, 0, values.length);
    assertThat(push.exact().gradient().selection().format()).isEqualTo(format);
  }
}
