package dev.triptych.spark.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkConf;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class RendezvousIT {
  private static final Duration LONG = Duration.ofSeconds(30);

  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable closeable : opened) {
      closeable.close();
    }
  }

  @Test
  void nobodyGoesOnBeforeAllHaveJoinedAndARetryGoesOnAtOnceWithItsNewAddress() throws Exception {
    Rendezvous rendezvous = rendezvous(3, LONG);
    DeskAddress desk = rendezvous.address();
    Endpoint a = endpoint();
    Endpoint b = endpoint();
    Endpoint c = endpoint();
    CompletableFuture<Map<Integer, Address>> first = joinInBackground(desk, a, 0, 2);
    Awaitility.await().until(() -> rendezvous.missing().equals(List.of(1)));
    assertThat(first).isNotDone();

    Map<Integer, Address> second = Rendezvous.join(desk, b, new int[] {1}, 0, LONG);

    assertThat(second).isEqualTo(Map.of(0, a.address(), 1, b.address(), 2, a.address()));
    assertThat(first.get(20, TimeUnit.SECONDS)).isEqualTo(second);
    Map<Integer, Address> later = Map.of(0, a.address(), 1, c.address(), 2, a.address());
    assertThat(Rendezvous.join(desk, c, new int[] {1}, 1, LONG)).isEqualTo(later);
  }

  @Test
  void strangersAndLateAttemptsAreRefusedByName() throws Exception {
    DeskAddress desk = rendezvous(1, LONG).address();
    Rendezvous.join(desk, endpoint(), new int[] {0}, 1, LONG);

    assertThatThrownBy(() -> Rendezvous.join(desk, endpoint(), new int[] {0}, 0, LONG))
        .hasMessage("worker 0 joined in attempt 1 already, attempt 0 is outdated");
    assertThatThrownBy(() -> Rendezvous.join(desk, endpoint(), new int[] {1}, 0, LONG))
        .hasMessage("no worker 1 in a run of 1 workers");
  }

  @Test
  void tooFewWorkersFailTheJoinAndNameTheMissing() {
    DeskAddress desk = rendezvous(4, Duration.ofMillis(200)).address();

    assertThatThrownBy(() -> Rendezvous.join(desk, endpoint(), new int[] {0, 2}, 0, LONG))
        .isInstanceOf(RemoteFailureException.class)
        .hasMessage("run r1: of 4 workers these have not joined within 200 ms: [1, 3]");
  }

  @Test
  void theDriverKnowsTheTaskThatIsFurthest() {
    Rendezvous rendezvous = rendezvous(2, LONG);
    Endpoint endpoint = endpoint();

    for (int updates = 1; updates <= 1000; updates++) {
      Rendezvous.report(rendezvous.address(), endpoint, updates);
    }
    Rendezvous.report(rendezvous.address(), endpoint, 7);

    Awaitility.await().until(() -> rendezvous.updates() == 1000);
  }

  @Test
  void messagesForAnotherRunAndGarbageAreRefusedByName() {
    DeskAddress here = rendezvous(1, LONG).address();
    DeskAddress stray = new DeskAddress("r0", here.driver());

    assertThatThrownBy(() -> Rendezvous.join(stray, endpoint(), new int[] {0}, 0, LONG))
        .isInstanceOf(RemoteFailureException.class)
        .hasMessage("this endpoint serves run r1, the message is for run r0");
    assertThatThrownBy(
            () ->
                endpoint()
                    .call(here.driver(), "a request", ByteBuffer.wrap(new byte[] {99}), LONG)
                    .get())
        .cause()
        .isInstanceOf(RemoteFailureException.class)
        .hasMessageContaining("Envelope: the message ends too early");
  }

  @Test
  void closingTheRunFailsThoseWhoWait() {
    Rendezvous rendezvous = rendezvous(2, LONG);
    CompletableFuture<Map<Integer, Address>> waiting =
        joinInBackground(rendezvous.address(), endpoint(), 0);
    Awaitility.await().until(() -> rendezvous.missing().equals(List.of(1)));

    rendezvous.close();

    assertThatThrownBy(() -> waiting.get(20, TimeUnit.SECONDS)).isNotNull();
  }

  private static CompletableFuture<Map<Integer, Address>> joinInBackground(
      DeskAddress desk, Endpoint endpoint, int... workers) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return Rendezvous.join(desk, endpoint, workers, 0, LONG);
          } catch (InterruptedException e) {
            throw new IllegalStateException(e);
          }
        });
  }

  private Rendezvous rendezvous(int numWorkers, Duration maxWait) {
    Rendezvous rendezvous =
        new Rendezvous(Desk.open("r1", RendezvousIT::open), numWorkers, maxWait);
    opened.add(rendezvous);
    return rendezvous;
  }

  private Endpoint endpoint() {
    Endpoint endpoint = open((request, reply) -> reply.failure("nothing here"));
    opened.add(endpoint);
    return endpoint;
  }

  private static Endpoint open(RequestHandler handler) {
    return Endpoint.open("test", 1, handler, new SparkConf(false), "127.0.0.1", 0);
  }
}
