package dev.triptych.spark.transport;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.codec.RecordCodec;
import dev.triptych.spark.transport.Desk.Question;
import dev.triptych.spark.transport.RequestHandler.Reply;
import dev.triptych.testing.FuzzTarget;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A request to the driver's desk, with every kind of component that {@code RecordCodec} knows. */
class DeskFuzzTest extends FuzzTarget {
  @SuppressWarnings("ArrayRecordComponent")
  record Echo(
      boolean flag,
      TimeUnit unit,
      String text,
      int[] ints,
      long[] longs,
      @Nullable Double number,
      List<Address> addresses,
      Values values)
      implements Question<Echo> {}

  private static final RecordCodec<Echo> ECHOES = RecordCodec.of(Echo.class);

  private RequestHandler handler;

  DeskFuzzTest() {
    Desk.open(
            "run",
            opened -> {
              handler = opened;
              return null;
            })
        .answer(Echo.class, CompletableFuture::completedFuture);
  }

  @Override
  protected List<byte[]> seeds() {
    return Stream.of(
            new Echo(
                true,
                TimeUnit.DAYS,
                "größe",
                new int[] {1, 2},
                new long[] {3},
                0.5,
                List.of(new Address("host", 7100)),
                new Values.Doubles(new double[] {4})),
            new Echo(
                false,
                TimeUnit.HOURS,
                "",
                new int[0],
                new long[0],
                null,
                List.of(),
                new Values.Floats(new float[] {5})))
        .map(echo -> Desk.encode("run", echo).array())
        .toList();
  }

  @Override
  protected boolean accepts(byte[] input) {
    ByteBuffer response;
    try {
      response = ask(ByteBuffer.wrap(input));
    } catch (IllegalArgumentException e) {
      return false;
    }
    Echo echo = ECHOES.decode(response);
    assertThat(ask(Desk.encode("run", echo))).isEqualTo(response);
    return true;
  }

  private ByteBuffer ask(ByteBuffer request) {
    List<ByteBuffer> responses = new ArrayList<>();
    Reply reply =
        new Reply() {
          @Override
          public void success(ByteBuffer response) {
            responses.add(response);
          }

          @Override
          public void failure(String message) {}
        };
    try {
      handler.handle(request, reply);
    } catch (Exception e) {
      throw e instanceof RuntimeException unchecked ? unchecked : new IllegalStateException(e);
    }
    assertThat(responses).hasSize(1);
    return responses.get(0);
  }
}
