package dev.triptych.async.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRules;
import dev.triptych.async.function.Combination;
import dev.triptych.async.function.Dot;
import dev.triptych.async.function.Drop;
import dev.triptych.async.function.FunctionCall;
import dev.triptych.async.function.Histogram;
import dev.triptych.async.function.L1Norm;
import dev.triptych.async.function.L2Norm;
import dev.triptych.async.function.ServerFunction;
import dev.triptych.async.function.Slice;
import dev.triptych.async.function.TopK;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.server.ParameterServer;
import dev.triptych.async.server.ServerSettings;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.spark.transport.Endpoint;
import java.time.Duration;
import java.util.List;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Server functions written for release 35fa6eb3, on the weights (1, -2, 0, 4, -2) in 2 shards. */
@SuppressWarnings("deprecation")
class DeprecatedFunctionsIT {
  private static final Duration MAX_WAIT = Duration.ofSeconds(20);
  private static final List<String> WEIGHTS = List.of(Slice.WEIGHTS);

  private static ParameterServer server;
  private static Endpoint endpoint;
  private static DriverClient driverClient;

  @BeforeAll
  static void trainOneStep() throws Exception {
    SparkConf conf = new SparkConf(false);
    server = ParameterServer.start(ServerSettings.of(conf, "127.0.0.1", 0));
    endpoint =
        Endpoint.open("test", 1, (request, reply) -> reply.failure("no"), conf, "127.0.0.1", 0);
    RunLocation run = new RunLocation(7, 5, List.of(server.address(), server.address()));
    driverClient = new DriverClient(endpoint, run, MAX_WAIT);
    driverClient.open(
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
    ParameterClient worker = new ParameterClient(endpoint, run, 0, 1, MAX_WAIT);
    DriverClient.join(worker.hello());
    DriverClient.join(worker.pull(0, null, new double[5]));
    DriverClient.join(worker.push(0, 1, null, new double[] {-1, 2, 0, -4, 2}));
  }

  @AfterAll
  static void close() {
    endpoint.close();
    server.close();
  }

  @Test
  void documentedExampleRuns() throws Exception {
    double[] norm = driverClient.call(FunctionCall.of(L2Norm.class, List.of(Slice.WEIGHTS)));
    double[] largest = driverClient.call(FunctionCall.of(TopK.class, List.of(Slice.WEIGHTS), 10));

    assertThat(norm).containsExactly(5);
    assertThat(largest).containsExactly(3, 4, 1, -2, 4, -2, 0, 1);
  }

  @Test
  void otherBuiltInFunctionsRun() throws Exception {
    assertThat(call(L1Norm.class, WEIGHTS)).containsExactly(9);
    assertThat(call(TopK.class, WEIGHTS, 2)).containsExactly(3, 4, 1, -2);
    assertThat(call(Histogram.class, WEIGHTS, -1, 1, 2)).containsExactly(2, 0, 2, 1);
  }

  /** The largest j·w_j, times number 0. */
  public static final class ScaledMaximum implements ServerFunction {
    @Override
    public double[] apply(Slice slice, FunctionCall call) {
      double max = Double.NEGATIVE_INFINITY;
      for (int j = 0; j < slice.length(); j++) {
        max = Math.max(max, (slice.first() + j) * slice.vector(call.vector(0)).at(j));
      }
      return new double[] {max};
    }

    @Override
    public double[] combine(double[] left, double[] right, FunctionCall call) {
      return new double[] {Math.max(left[0], right[0])};
    }

    @Override
    public double[] finish(double[] combined, FunctionCall call) {
      return new double[] {combined[0] * call.number(0)};
    }
  }

  @Test
  void userFunctionIsAppliedCombinedAndFinished() throws Exception {
    assertThat(call(ScaledMaximum.class, WEIGHTS, 10)).containsExactly(120);
  }

  @Test
  void scratchVectorsLastUntilDroppedAndAreLimited() throws Exception {
    call(Combination.class, List.of("früher", Slice.WEIGHTS), 2);
    call(Combination.class, List.of("früher", "früher", Slice.WEIGHTS), 2, -1);
    assertThat(call(Dot.class, List.of("früher", Slice.WEIGHTS))).containsExactly(75);

    for (int i = 1; i < Slice.MAX_SCRATCH_VECTORS; i++) {
      call(Combination.class, List.of("copy-" + i, Slice.WEIGHTS), 1);
    }
    assertFails("already 8 scratch vectors", Combination.class, List.of("z", Slice.WEIGHTS), 1);

    call(Drop.class, List.of("früher", Slice.WEIGHTS));
    assertFails("no vector called früher", L1Norm.class, List.of("früher"));
    assertThat(call(L1Norm.class, WEIGHTS)).containsExactly(9);
  }

  @Test
  void badCallsSayWhy() {
    assertFails(
        "only gradients change weights",
        Combination.class,
        List.of(Slice.WEIGHTS, Slice.WEIGHTS),
        2);
    assertFails("expected at least 2 vectors", Dot.class, WEIGHTS);
    assertFails("expected a whole number", TopK.class, WEIGHTS, 0.5);
    assertThatThrownBy(() -> driverClient.call(new FunctionCall("Missing", WEIGHTS, new double[0])))
        .isInstanceOf(ParameterServerException.class)
        .hasMessageContaining("no class Missing");
  }

  private static double[] call(
      Class<? extends ServerFunction> function, List<String> vectors, double... numbers)
      throws InterruptedException {
    return driverClient.call(FunctionCall.of(function, vectors, numbers));
  }

  private static void assertFails(
      String message,
      Class<? extends ServerFunction> function,
      List<String> vectors,
      double... numbers) {
    assertThatThrownBy(() -> call(function, vectors, numbers))
        .isInstanceOf(ParameterServerException.class)
        .hasMessageContaining(message);
  }
}
