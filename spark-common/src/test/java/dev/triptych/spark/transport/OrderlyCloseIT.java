package dev.triptych.spark.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.spark.transport.RequestHandler.Reply;
import dev.triptych.spark.transport.TransportException.ConnectionLostException;
import dev.triptych.testing.ProblemLog;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Either side may close at any moment, and Spark's network library has nothing to log. */
@Timeout(120)
class OrderlyCloseIT {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final RequestHandler ECHO =
      (request, reply) ->
          reply.success(ByteBuffer.allocate(request.remaining()).put(request).flip());

  private final ProblemLog log = new ProblemLog();
  private final List<Endpoint> opened = new ArrayList<>();

  @AfterEach
  void nothingWasLogged() {
    opened.forEach(Endpoint::close);
    log.close();
    assertThat(log.lines()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "AES_CTR", "TLS"})
  @Tag("slow")
  void eitherSideMayCloseWhileCallsAreInFlight(Protection protection, @TempDir Path folder)
      throws Exception {
    SparkConf conf = protection.conf(folder);
    Endpoint server = open(ECHO, conf);
    Endpoint leaving = open(ECHO, conf);
    Endpoint staying = open(ECHO, conf);
    // Encryption is slow without the JIT's intrinsics.
    int numBytes = protection == Protection.NONE ? 1 << 20 : 1 << 15;

    List<CompletableFuture<ByteBuffer>> delivered = send(leaving, server, numBytes);
    leaving.close();
    assertThat(delivered).allMatch(call -> call.isDone() && !call.isCompletedExceptionally());

    List<CompletableFuture<ByteBuffer>> racing = send(staying, server, numBytes);
    server.close();
    for (CompletableFuture<ByteBuffer> call : racing) {
      Throwable failure = call.handle((response, thrown) -> thrown).get(30, TimeUnit.SECONDS);
      assertThat(failure == null || failure instanceof ConnectionLostException).isTrue();
    }
  }

  @Test
  void aLongBacklogOfRepliesReachesAClientThatHasBegunToClose() {
    ByteBuffer response = ByteBuffer.allocateDirect(1 << 14);
    Endpoint server =
        open((request, reply) -> reply.success(response.duplicate()), new SparkConf(false));
    Endpoint client = open(ECHO, new SparkConf(false));
    List<CompletableFuture<Integer>> calls = new ArrayList<>();
    for (int k = 0; k < 4000; k++) {
      calls.add(
          client.call(
              server.address(), "a reply", ByteBuffer.allocate(0), LONG, ByteBuffer::remaining));
    }

    client.close();

    assertThat(calls.stream().filter(CompletableFuture::isCompletedExceptionally).count()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aParkedReplyIsDroppedWhenEitherSideHasClosed(boolean clientCloses) throws Exception {
    CompletableFuture<Reply> parked = new CompletableFuture<>();
    Endpoint server = open((request, reply) -> parked.complete(reply), new SparkConf(false));
    Endpoint client = open(ECHO, new SparkConf(false));
    CompletableFuture<ByteBuffer> call =
        client.call(server.address(), "a request", ByteBuffer.allocate(1), LONG);
    Reply reply = parked.get();

    (clientCloses ? client : server).close();
    reply.success(ByteBuffer.allocate(1));

    assertThatThrownBy(call::get).hasCauseInstanceOf(ConnectionLostException.class);
  }

  @Test
  void aClientMayCloseWhileItAuthenticates(@TempDir Path folder) throws Exception {
    SparkConf conf = Protection.AES_CTR.conf(folder);
    Endpoint server = open(ECHO, conf);
    Endpoint client = open(ECHO, conf);
    CompletableFuture<ByteBuffer> call =
        client.call(server.address(), "a request", ByteBuffer.allocate(1), LONG);

    client.close();

    assertThat(call).isCompleted();
  }

  /** Connects, then sends empty and large requests without waiting. */
  private static List<CompletableFuture<ByteBuffer>> send(
      Endpoint client, Endpoint server, int numBytes) {
    client.call(server.address(), "a request", ByteBuffer.allocate(0), LONG).join();
    List<CompletableFuture<ByteBuffer>> calls = new ArrayList<>();
    for (int k = 0; k < 40; k++) {
      calls.add(
          client.call(server.address(), "a request", ByteBuffer.allocate(k % 2 * numBytes), LONG));
    }
    return calls;
  }

  private Endpoint open(RequestHandler handler, SparkConf conf) {
    conf.set("spark.triptych.io.closeTimeout", "60s");
    Endpoint endpoint = Endpoint.open("close test", 1, handler, conf, "127.0.0.1", 0);
    opened.add(endpoint);
    return endpoint;
  }
}
