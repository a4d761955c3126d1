package dev.triptych.gossip.exchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler;
import dev.triptych.spark.transport.TransportException.ConnectionLostException;
import dev.triptych.testing.LoggedWarnings;
import java.util.concurrent.Semaphore;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
@Tag("slow")
class EpochClientIT {
  /** A cancelled run closes its desk before Spark has killed the tasks. */
  @Test
  void aClosedDeskFailsTheNextArrivalAndHeartbeatsLogNothing() throws InterruptedException {
    Desk desk = Desk.open("run", EpochClientIT::endpoint);
    Semaphore heartbeats = new Semaphore(0);
    try (LoggedWarnings warnings = new LoggedWarnings(Ticker.class);
        Endpoint endpoint = endpoint((request, reply) -> {})) {
      desk.close();
      try (EpochClient client =
          new EpochClient(
              desk.address(),
              endpoint,
              1,
              new int[] {0},
              () -> {
                heartbeats.release();
                return new long[1];
              })) {
        heartbeats.acquire(2);

        assertThat(warnings.lines()).isEmpty();
        assertThatThrownBy(() -> client.arrive(new long[1]))
            .isInstanceOf(ConnectionLostException.class);
      }
    }
  }

  private static Endpoint endpoint(RequestHandler handler) {
    return Endpoint.open("test", 1, handler, new SparkConf(false), "127.0.0.1", 0);
  }
}
