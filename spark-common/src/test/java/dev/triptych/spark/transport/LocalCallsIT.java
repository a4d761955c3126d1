package dev.triptych.spark.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.testing.SparkSessions;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class LocalCallsIT {
  private static final Duration LONG = Duration.ofSeconds(30);

  private volatile Thread handlerThread;

  /** Doubles a positive number, rejects 0, and never answers a negative one. */
  private void handle(ByteBuffer request, Reply reply) {
    handlerThread = Thread.currentThread();
    int number = request.getInt();
    if (number == 0) {
      throw new IllegalArgumentException("zero");
    } else if (number > 0) {
      reply.success(bytes(2 * number));
    }
  }

  private static ByteBuffer bytes(int number) {
    return ByteBuffer.allocate(4).putInt(number).flip();
  }

  @Test
  void aPeerInThisProcessIsCalledDirectlyAndFailsLikeARemoteOne() {
    SparkSessions.local2();
    Endpoint server = Endpoint.open("server", 1, this::handle);
    Address peer = server.address();
    try (Endpoint client = Endpoint.openWithLocalCalls("client")) {
      try (server) {
        assertThat(client.call(peer, bytes(21), LONG).join().getInt()).isEqualTo(42);
        assertThat(handlerThread).isSameAs(Thread.currentThread());
        assertThatThrownBy(client.call(peer, bytes(0), LONG)::join)
            .cause()
            .isInstanceOf(RemoteFailureException.class)
            .hasMessage("zero");
        assertThatThrownBy(client.call(peer, bytes(-1), Duration.ofMillis(1))::join)
            .hasCauseInstanceOf(CallTimeoutException.class);
      }
      assertThatThrownBy(client.call(peer, bytes(1), LONG)::join)
          .hasCauseInstanceOf(ConnectionLostException.class);
    }
  }
}
