package dev.triptych.async.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.optimizer.Optimizers;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The bytes were written by release 9427e89a. */
class NumberedOptimizersTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          sgd[] | 00
          momentum[0.9] | 01cdccccccccccec3f00
          nesterov[0.5] | 01000000000000e03f01
          adagrad[] | 02
          averaged-adagrad[16.0] | 030000000000003040
          adam[0.9, 0.999] | 04cdccccccccccec3f2b8716d9cef7ef3f
          ftrl[1.0, 2.0, 3.0] | 05000000000000f03f00000000000000400000000000000840
          damped-adagrad[16.0, 0.5, 2.5, 128.0] | 060000000000003040000000000000e03f000000000000044080000000
          smoothed-adagrad[16.0, 0.125] | 070000000000003040000000000000c03f
          averaged-rmsprop[16.0, 0.125] | 080000000000003040000000000000c03f
          outer-step[] | 09
          """)
  void everyNumberKeepsItsOptimizer(String text, String bytes) {
    ByteBuffer in = ByteBuffer.wrap(HexFormat.of().parseHex(bytes)).order(ByteOrder.LITTLE_ENDIAN);

    assertThat(Optimizers.text(NumberedOptimizers.read(in.get(), in))).isEqualTo(text);
    assertThat(in.remaining()).isZero();
  }
}
