package dev.triptych.spark.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.FileRegion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ValuesSourceTest {
  @ParameterizedTest
  @ValueSource(ints = {1021, 65_537, Integer.MAX_VALUE})
  void allValuesArriveWhereverTheSocketStops(int bytesPerWrite) throws IOException {
    double[] sent = new SplittableRandom(1).doubles(50_003).toArray();
    double[] received = new double[sent.length - 3];
    ValuesSink sink = new ValuesSink(new Values.Doubles(received), 0, received.length);
    WritableByteChannel socket =
        new WritableByteChannel() {
          @Override
          public int write(ByteBuffer bytes) {
            byte[] taken = new byte[Math.min(bytesPerWrite, bytes.remaining())];
            bytes.get(taken);
            sink.take(ByteBuffer.wrap(taken));
            return taken.length;
          }

          @Override
          public boolean isOpen() {
            return true;
          }

          @Override
          public void close() {}
        };
    ValuesSource source = new ValuesSource(new Values.Doubles(sent), 3, sent.length);
    FileRegion region = (FileRegion) source.convertToNetty();

    while (region.transferred() < region.count()) {
      assertThat(region.transferTo(socket, region.transferred())).isPositive();
    }

    sink.complete();
    assertThat(received).isEqualTo(Arrays.copyOfRange(sent, 3, sent.length));
  }
}
