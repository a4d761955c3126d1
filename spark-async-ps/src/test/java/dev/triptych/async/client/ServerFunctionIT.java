package dev.triptych.async.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.api.ServerFunction;
import dev.triptych.async.api.ServerFunctions;
import dev.triptych.async.api.ServerFunctions.Largest;
import dev.triptych.async.api.Slice;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRules;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.server.ParameterServer;
import dev.triptych.async.server.ServerSettings;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.spark.transport.Endpoint;
import java.time.Duration;
import java.util.List;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A user's code beside the parameters, over sockets: 5 weights on 2 servers, all of them −1. */
class ServerFunctionIT {
  private static final Duration BOUND = Duration.ofSeconds(20);
  private static final int LENGTH = 5;

  private static ParameterServer first;
  private static ParameterServer second;
  private static Endpoint endpoint;
  private static DriverClient driver;
  private static ParameterClient worker;

  @BeforeAll
  static void trainOneStep() throws Exception {
    SparkConf conf = new SparkConf(false);
    first = ParameterServer.start(new ServerSettings(conf, "127.0.0.1", 0, 1L << 30, 2));
    second = ParameterServer.start(new ServerSettings(conf, "127.0.0.1", 0, 1L << 30, 2));
    endpoint =
        Endpoint.open("test", 1, (request, reply) -> reply.failure("no"), conf, "127.0.0.1", 0);
    RunLocation run =
        new RunLocation(7, LENGTH, List.of(first.address(), second.address()), null, null);
    driver = new DriverClient(endpoint, run, BOUND);
    driver.open(
        length ->
            new ShardSettings(
                1,
                length,
                new Sgd(),
                StepSize.constant(1),
                Consistency.asp(),
                10,
                1000,
                10,
                4,
                DelayRules.none(),
                InitialWeights.zero()));
    worker = new ParameterClient(endpoint, run, 0, 1, BOUND);
    DriverClient.join(worker.hello());
    DriverClient.join(worker.pull(0, null, new double[LENGTH]));
    double[] gradient = {1, 1, 1, 1, 1};
    DriverClient.join(worker.push(0, 1, null, gradient));
  }

  @AfterAll
  static void close() {
    endpoint.close();
    first.close();
    second.close();
  }

  /** Not built in: what a user would bring. Σ j·w_j over the whole model. */
  public static final class WeightedSum implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      double sum = 0;
      for (int j = 0; j < slice.length(); j++) {
        sum += (slice.first() + j) * slice.weight(j);
      }
      return new double[] {sum};
    }
  }

  @Test
  void aUsersFunctionSeesTheWholeModelAndOnlyItsResultTravels() throws Exception {
    assertThat(driver.call(WeightedSum.class)).containsExactly(-10);
    assertThat(driver.call(Largest.class, 2)).containsExactly(0, -1, 1, -1);
  }

  /** Σ x_j of a vector of AdaGrad's. */
  public static final class SquaredSums implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      IntToDoubleFunction sums = slice.vector("squared-sums");
      return new double[] {
        IntStream.range(0, slice.length()).mapToDouble(sums::applyAsDouble).sum()
      };
    }
  }

  @Test
  void whatTheOptimizerRemembersCanBeRead() throws Exception {
    RunLocation run =
        new RunLocation(8, LENGTH, List.of(first.address(), second.address()), null, null);
    DriverClient other = new DriverClient(endpoint, run, BOUND);
    other.open(
        length ->
            new ShardSettings(
                1,
                length,
                new AdaGrad(),
                StepSize.constant(1),
                Consistency.asp(),
                10,
                1000,
                10,
                4,
                DelayRules.none(),
                InitialWeights.zero()));
    ParameterClient client = new ParameterClient(endpoint, run, 0, 1, BOUND);
    DriverClient.join(client.hello());
    DriverClient.join(client.pull(0, null, new double[LENGTH]));
    DriverClient.join(client.push(0, 1, null, new double[] {1, -2, 3, 0, 5}));
    assertThat(other.call(SquaredSums.class)).containsExactly(1 + 4 + 9 + 25);
    assertThatThrownBy(() -> driver.call(SquaredSums.class))
        .as("plain SGD remembers nothing")
        .isInstanceOf(ParameterServerException.class)
        .hasMessageContaining("no vector called squared-sums; there are weights");
    other.close();
  }

  /** Fails on the second server only. */
  public static final class Thrower implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      if (slice.first() > 0) {
        throw new IllegalStateException("I am broken");
      }
      return new double[1];
    }
  }

  /** Never returns from its recursion. */
  public static final class Endless implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      return apply(slice, numbers);
    }
  }

  /** Sends too much back. */
  public static final class TooMuch implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      return new double[ServerFunctions.MAX_RESULT + 1];
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {Thrower.class, Endless.class, TooMuch.class, Hidden.class})
  void aBadFunctionFailsAloneAndSaysWhy(Class<? extends ServerFunction> bad) throws Exception {
    assertThatThrownBy(() -> driver.call(bad))
        .isInstanceOf(ParameterServerException.class)
        .hasMessageContaining(bad.getName());
    assertThat(driver.call(WeightedSum.class)).containsExactly(-10);
  }

  /** Cannot be made from outside. */
  static final class Hidden implements ServerFunction {
    @Override
    public double[] apply(Slice slice, double[] numbers) {
      return new double[1];
    }
  }
}
