package dev.triptych.spark.allreduce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler;
import dev.triptych.spark.transport.TransportException;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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

  private final Desk desk = Desk.open("r1", RendezvousIT::open);
  private final List<AutoCloseable> opened = new ArrayList<>(List.of(desk));

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable closeable : opened) {
      closeable.close();
    }
  }

  @Test
  void nobodyGoesOnBeforeAllHaveJoined() throws Exception {
    Rendezvous rendezvous = new Rendezvous(desk, 2, LONG);
    Endpoint a = endpoint();
    Endpoint b = endpoint();

    CompletableFuture<List<Address>> first = joinInBackground(b, 1);
    Awaitility.await().until(() -> rendezvous.missing().equals(List.of(0)));
    assertThat(first).isNotDone();
    List<Address> second = Rendezvous.join(desk.address(), a, 0, LONG);

    assertThat(second).containsExactly(a.address(), b.address());
    assertThat(first.get(20, TimeUnit.SECONDS)).isEqualTo(second);
  }

  @Test
  void tooFewTasksFailTheJoinAndNameTheMissing() {
    RingAllReduce.serve(desk, 3, Duration.ofMillis(200));

    assertThatThrownBy(() -> Rendezvous.join(desk.address(), endpoint(), 1, LONG))
        .isInstanceOf(RemoteFailureException.class)
        .hasMessage("run r1: of 3 tasks these have not joined within 200 ms: [0, 2]");
  }

  @Test
  void strangersOtherRunsAndGarbageAreRefusedByName() {
    RingAllReduce.serve(desk, 1, LONG);
    DeskAddress here = desk.address();
    DeskAddress stray = new DeskAddress("r0", here.driver());

    assertThatThrownBy(() -> Rendezvous.join(here, endpoint(), 1, LONG))
        .hasMessage("no task 1 in a run of 1 tasks");
    assertThatThrownBy(() -> Rendezvous.join(stray, endpoint(), 0, LONG))
        .isInstanceOf(RemoteFailureException.class)
        .hasMessage("this endpoint serves run r1, the message is for run r0");
    assertThatThrownBy(
            () ->
                endpoint()
                    .call(
                        here.driver(),
                        "garbage",
                        ByteBuffer.wrap(new byte[] {99}),
                        LONG,
                        reply -> reply)
                    .get())
        .cause()
        .isInstanceOf(RemoteFailureException.class)
        .hasMessageContaining("Envelope: the message ends too early");
  }

  @Test
  void closingTheDeskFailsThoseWhoWait() {
    Rendezvous rendezvous = new Rendezvous(desk, 2, LONG);
    CompletableFuture<List<Address>> waiting = joinInBackground(endpoint(), 0);
    Awaitility.await().until(() -> rendezvous.missing().equals(List.of(1)));

    desk.close();

    assertThatThrownBy(() -> waiting.get(20, TimeUnit.SECONDS))
        .hasCauseInstanceOf(TransportException.class);
  }

  private CompletableFuture<List<Address>> joinInBackground(Endpoint endpoint, int node) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return Rendezvous.join(desk.address(), endpoint, node, LONG);
          } catch (InterruptedException e) {
            throw new IllegalStateException(e);
          }
        });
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
