package dev.triptych.async.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.async.client.DriverClient;
import dev.triptych.async.client.ParameterClient;
import dev.triptych.async.client.RunLocation;
import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.Answer.SnapshotSummary;
import dev.triptych.async.protocol.ShardSettings;
import dev.triptych.async.server.ParameterServer;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.Snapshot;
import dev.triptych.core.training.TracePoint;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("slow")
class ServedEvaluationIT {
  private static final int FEATURES = 5000;
  private static final int UPDATES = 3;
  private static final Duration MAX_WAIT = Duration.ofSeconds(30);

  @Test
  void evaluatingAtTheServersGivesTheObjectivesAndMetricsOfWholeVectors() throws Exception {
    compare(new LinearModel(new LogisticLoss(), FEATURES, true), 60, true);
  }

  @Test
  void soDoesPullingAllWeightsOnce() throws Exception {
    compare(new LinearModel(new LogisticLoss(), FEATURES, true), 60, false);
  }

  @Test
  void soDoesPullingManyWeightsInParts() throws Exception {
    compare(new FactorizationMachine(new LogisticLoss(), FEATURES, 900, 0.1), 1500, true);
  }

  private static void compare(Model model, int rowsPerWorker, boolean isSparse) throws Exception {
    JavaSparkContext spark = SparkSessions.localContext();
    List<ExampleBlock> blocks = Problems.sparseLogistic(3, rowsPerWorker, FEATURES, 10);
    TrainingData data =
        Problems.data(spark, blocks)
            .withTest(
                spark.parallelize(Problems.sparseLogistic(2, 30, FEATURES, 20).subList(1, 2), 1));
    Objective objective = new Objective(model, 0.01);
    int numParameters = objective.model().numParameters();
    try (ParameterServer server = ParameterServer.startInSpark();
        Endpoint endpoint = Endpoint.open("test", 1, (request, reply) -> reply.failure("no"))) {
      List<Address> servers = List.of(server.address(), server.address(), server.address());
      RunLocation location = new RunLocation(Problems.SEED, numParameters, servers, null, null);
      DriverClient control = new DriverClient(endpoint, location, MAX_WAIT);
      control.open(shardSettings(numParameters));
      push(new ParameterClient(endpoint, location, 0, 0, MAX_WAIT), numParameters);

      List<SnapshotSummary> kept = control.keepAndList(0, objective.model().numPenalized());
      List<TracePoint> served =
          ServedEvaluation.trace(objective, data, control, location, MAX_WAIT, kept, isSparse);

      List<Snapshot> whole = whole(control, kept);
      List<TracePoint> expected = SnapshotEvaluator.trace(objective, data, whole);
      assertThat(served).hasSize(UPDATES + 1);
      for (int i = 0; i < served.size(); i++) {
        assertThat(served.get(i).updates()).isEqualTo(i);
        assertThat(served.get(i).objective())
            .as("seed %d, update %d", Problems.SEED, i)
            .isCloseTo(expected.get(i).objective(), withinPercentage(1e-9));
        assertThat(served.get(i).testMetric()).isEqualTo(expected.get(i).testMetric());
      }
      assertThat(served.get(0).objective()).isCloseTo(Math.log(2), within(1e-12));
      assertThat(served.get(UPDATES).objective()).isNotCloseTo(Math.log(2), within(0.1));
    }
  }

  private static ShardSettings shardSettings(int length) {
    return new ShardSettings(
        1,
        length,
        new Sgd(),
        StepSize.constant(1),
        Consistency.asp(),
        180,
        1_000_000,
        1,
        40,
        DelayRule.none(),
        InitialWeights.zero());
  }

  /** Dense random gradients, so that features which no row stores have weights too. */
  private static void push(ParameterClient client, int numParameters) throws InterruptedException {
    SplittableRandom random = new SplittableRandom(Problems.SEED);
    long step = DriverClient.join(client.hello());
    double[] weights = new double[numParameters];
    DriverClient.join(client.pull(step, null, weights));
    for (int update = 0; update < UPDATES; update++) {
      double[] gradient = random.doubles(numParameters, -1, 1).toArray();
      DriverClient.join(client.pushPull(update, 1, null, gradient, null, weights));
    }
  }

  private static List<Snapshot> whole(DriverClient control, List<SnapshotSummary> kept)
      throws InterruptedException {
    List<Snapshot> whole = new ArrayList<>();
    for (SnapshotSummary summary : kept) {
      double[] weights = control.weights(summary.version());
      whole.add(new Snapshot(new Progress(summary.version(), 0, 0, 0), weights));
    }
    return whole;
  }
}
