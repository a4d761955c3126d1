package dev.triptych.async.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.codahale.metrics.MetricRegistry;
import dev.triptych.async.client.DriverClient;
import dev.triptych.async.client.ParameterClient;
import dev.triptych.async.client.RunLocation;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.Test;

/** A gradient does not repeat the keys of its pull, and still changes the right weights. */
class PulledKeysIT {
  private static final Duration MAX_WAIT = Duration.ofSeconds(30);
  private static final int NUM_PARAMETERS = 1 << 20;
  private static final int NUM_KEYS = 2000;
  private static final int NUM_STEPS = 30;

  @Test
  void keysTravelOnceAStep() throws Exception {
    long keyBytes = 2L * NUM_KEYS; // gaps of about 500 take two bytes
    assertThat(bytesSent(false) / NUM_STEPS - NUM_KEYS * 8L).isLessThan(keyBytes + 300);
  }

  @Test
  void aWorkerMayPullOtherKeysForTheSameStep() throws Exception {
    assertThat(bytesSent(true)).isPositive();
  }

  /** Bytes of a run whose weights were checked. */
  private static long bytesSent(boolean pullsTwice) throws Exception {
    double[] expected = new double[NUM_PARAMETERS];
    try (ParameterServer host = new ParameterServer(64L << 20, new MetricRegistry());
        Endpoint server = endpoint("server", host);
        Endpoint endpoint = endpoint("worker", (request, reply) -> reply.failure("nobody"))) {
      RunLocation run = new RunLocation(1, NUM_PARAMETERS, List.of(server.address()), null, null);
      DriverClient driver = new DriverClient(endpoint, run, MAX_WAIT);
      driver.open(
          new ShardSettings(
              1,
              run.numParameters(),
              new Sgd(),
              StepSize.constant(0.5),
              Consistency.asp(),
              100,
              1 << 20,
              1 << 20,
              4,
              DelayRule.none(),
              InitialWeights.zero()));
      long before = endpoint.bytesSent();
      ParameterClient client = new ParameterClient(endpoint, run, 0, 0, MAX_WAIT);
      SplittableRandom random = new SplittableRandom(7);
      int[] keys = keys(random);
      double[] weights = new double[NUM_KEYS];
      DriverClient.join(client.pull(0, keys, weights));
      for (int step = 0; step < NUM_STEPS; step++) {
        if (pullsTwice) {
          DriverClient.join(client.pull(step, keys(random), new double[NUM_KEYS]));
        }
        double[] gradient = new double[NUM_KEYS];
        for (int k = 0; k < NUM_KEYS; k++) {
          assertThat(weights[k]).isEqualTo(expected[keys[k]]);
          gradient[k] = weights[k] - keys[k];
          expected[keys[k]] -= 0.5 * gradient[k];
        }
        int[] next = keys(random);
        DriverClient.join(client.pushPull(step, 1, keys, gradient, next, weights));
        keys = next;
      }
      long bytesSent = endpoint.bytesSent() - before;
      assertThat(Arrays.equals(driver.weights(), expected)).isTrue();
      return bytesSent;
    }
  }

  private static int[] keys(SplittableRandom random) {
    return random.ints(0, NUM_PARAMETERS).distinct().limit(NUM_KEYS).sorted().toArray();
  }

  private static Endpoint endpoint(String role, RequestHandler handler) {
    return Endpoint.open(role, 1, handler, new SparkConf(false), "127.0.0.1", 0);
  }
}
