package dev.triptych.spark.transport;

import static dev.triptych.testing.EndpointConfs.plain;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.spark.transport.RequestHandler.Reply;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class UploadIT {
  private static final Duration LONG = Duration.ofSeconds(30);
  private final List<Endpoint> opened = new ArrayList<>();
  private final List<float[]> taken = new ArrayList<>();

  @AfterEach
  void closeAll() {
    opened.forEach(Endpoint::close);
  }

  @Test
  void bodiesOfAnyLengthArriveUnchangedAndAreCounted() throws Exception {
    Endpoint server = open();
    Endpoint client = open();
    Random random = new Random(3);
    long sent = 0;
    for (int length : new int[] {0, 1, 7, 16_384, 16_385, 750_001}) {
      float[] body = new float[length];
      for (int j = 0; j < length; j++) {
        body[j] = random.nextFloat();
      }
      upload(client, server, 0, body).get();
      assertThat(Arrays.equals(taken.get(taken.size() - 1), body)).isTrue();
      sent += 5 + 4L * length;
    }
    assertThat(client.bytesSent()).isEqualTo(sent);
  }

  @Test
  void aRefusedUploadNamesTheReasonAndTheConnectionGoesOn() throws Exception {
    Endpoint server = open();
    Endpoint client = open();
    for (int when = 1; when <= 3; when++) {
      CompletableFuture<Void> refused = upload(client, server, when, new float[50_000]);

      assertThatThrownBy(() -> refused.get(20, TimeUnit.SECONDS))
          .cause()
          .isInstanceOf(RemoteFailureException.class)
          .hasMessage("not with me");
    }
    upload(client, server, 0, new float[] {5}).get();

    assertThat(taken).hasSize(1);
  }

  private static CompletableFuture<Void> upload(
      Endpoint client, Endpoint server, int when, float[] body) {
    ByteBuffer header = ByteBuffer.allocate(5).put((byte) when).putInt(body.length).flip();
    ValuesSource source = new ValuesSource(new Values.Floats(body), 0, body.length);
    return client.upload(server.address(), "a body", header, source, LONG);
  }

  /** Refuses by the header: 1 at once, 2 at the first bytes, 3 at the end. */
  private Endpoint open() {
    RequestHandler handler =
        new RequestHandler() {
          @Override
          public void handle(ByteBuffer request, Reply reply) {
            throw new IllegalArgumentException("uploads only");
          }

          @Override
          public ValuesSink upload(ByteBuffer header) {
            int when = header.get();
            refuseIf(when == 1);
            float[] body = new float[header.getInt()];
            return new ValuesSink(new Values.Floats(body), 0, body.length) {
              @Override
              public void take(ByteBuffer bytes) {
                refuseIf(when == 2);
                super.take(bytes);
              }

              @Override
              public void complete() {
                refuseIf(when == 3);
                super.complete();
                taken.add(body);
              }
            };
          }
        };
    Endpoint endpoint = Endpoint.open("upload test", 1, handler, plain(), "127.0.0.1", 0);
    opened.add(endpoint);
    return endpoint;
  }

  private static void refuseIf(boolean refused) {
    if (refused) {
      throw new IllegalArgumentException("not with me");
    }
  }
}
