package dev.triptych.async.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.client.DriverClient;
import dev.triptych.async.client.ParameterClient;
import dev.triptych.async.client.ParameterServerException;
import dev.triptych.async.client.RunLocation;
import dev.triptych.async.client.Shards;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.protocol.Selection;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.worker.Traffic;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two workers under bsp, so that the server keeps one's gradient until the other has pushed. */
class LocalCallsIT {
  private static final Duration MAX_WAIT = Duration.ofSeconds(30);

  private ParameterServer server;
  private Endpoint endpoint;
  private RunLocation run;

  @BeforeEach
  void open() throws InterruptedException {
    SparkSessions.local();
    server = ParameterServer.startInSpark();
    endpoint = Endpoint.open("workers");
    run = new RunLocation(1, 2, List.of(server.address()), null, null);
    new DriverClient(endpoint, run, MAX_WAIT)
        .open(
            new ShardSettings(
                2,
                run.numParameters(),
                new Sgd(),
                StepSize.constant(1),
                Consistency.bsp(),
                100,
                1 << 20,
                1 << 20,
                4,
                DelayRule.none(),
                new InitialWeights.Given(new double[] {10, 20})));
  }

  @AfterEach
  void close() {
    endpoint.close();
    server.close();
  }

  private ParameterClient worker(int number, Duration maxWait) {
    return new ParameterClient(
        Shards.nearest(endpoint, run, maxWait), run.partition(), number, 0, null);
  }

  @Test
  void workersAndServerShareNoArrayThatChanges() throws InterruptedException {
    long bytesBefore = endpoint.bytesSent();
    ParameterClient first = worker(0, MAX_WAIT);
    ParameterClient second = worker(1, MAX_WAIT);
    double[] weights = new double[2];
    var waiting = first.pull(0, null, weights);
    DriverClient.join(second.pull(0, null, new double[2]));
    DriverClient.join(waiting);
    Answer.Weights before =
        Shards.nearest(endpoint, run, MAX_WAIT)
            .ask(
                0,
                new Request.FetchWeights(Request.FetchWeights.NOW, Selection.all()),
                Answer.Weights.class,
                "fetch")
            .join();

    double[] gradient = {1, 2};
    waiting = first.pushPull(0, 1, null, gradient, null, weights);
    gradient[0] = 3;
    DriverClient.join(second.push(0, 1, null, gradient));
    DriverClient.join(waiting);

    assertThat(weights).containsExactly(8, 18);
    assertThat(before.values().get(0)).isEqualTo(10);
    assertThat(endpoint.bytesSent()).isEqualTo(bytesBefore);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void valuesAreRoundedWithAndWithoutSockets(boolean callsLocally) throws InterruptedException {
    ParameterClient first =
        new ParameterClient(
            callsLocally
                ? Shards.nearest(endpoint, run, MAX_WAIT)
                : Shards.remote(endpoint, run, MAX_WAIT),
            run.partition(),
            0,
            0,
            new Traffic(ValueFormat.INT8, false, 1).compressor(2, 0));
    ParameterClient second = worker(1, MAX_WAIT);
    double[] weights = new double[2];
    var waiting = first.pull(0, null, weights);
    DriverClient.join(second.pull(0, null, new double[2]));
    DriverClient.join(waiting);

    double[] gradient = {127, 2.4};
    waiting = first.pushPull(0, 1, null, gradient, null, weights);
    gradient[0] = 0.1;
    DriverClient.join(second.push(0, 1, null, gradient));
    DriverClient.join(waiting);

    assertThat(weights).containsExactly((float) (10 - 127.1 / 2), (float) (20 - 4.4 / 2));
  }

  @Test
  @Tag("slow")
  void aCallThatIsNotAnsweredTimesOut() {
    assertThatThrownBy(
            () -> DriverClient.join(worker(0, Duration.ofMillis(20)).pull(0, null, new double[2])))
        .isInstanceOf(ParameterServerException.class)
        .hasMessageContaining("no answer from " + server.address() + " within 20 ms");
  }

  @Test
  void aCallFromAClosedEndpointIsNotRetried() {
    ParameterClient remote = new ParameterClient(endpoint, run, 0, 0, Duration.ofHours(1));
    var waiting = remote.pull(0, null, new double[2]);

    endpoint.close();

    assertThatThrownBy(() -> waiting.get(MAX_WAIT.toSeconds(), TimeUnit.SECONDS))
        .hasCauseInstanceOf(ParameterServerException.class);
  }

  @Test
  void closingTheServerEndsAWaitingCall() {
    var waiting = worker(0, MAX_WAIT).pull(0, null, new double[2]);

    server.close();

    assertThatThrownBy(() -> DriverClient.join(waiting)).hasMessageContaining("was refused");
  }
}
