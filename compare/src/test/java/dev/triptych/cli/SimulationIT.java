package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.AsyncTrainer;
import dev.triptych.async.train.Deployment;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.Costs.Scatter;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.train.GossipGraph;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.gossip.train.GossipTrainer;
import dev.triptych.gossip.train.VirtualGossipTrainer;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncSettings.Aggregation;
import dev.triptych.sync.SyncSettings.Parallelism;
import dev.triptych.sync.SyncTrainer;
import dev.triptych.sync.VirtualSyncTrainer;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What theory says of slow workers, staleness and bytes holds on a cluster that is not there. */
@Timeout(180)
@Tag("slow")
class SimulationIT {
  private static final int ROWS = 4;
  private static final int FEATURES = 2;

  /** A mini-batch takes a second, messages nothing. */
  private static final Costs ONE_SECOND = costs(Scatter.NONE);

  private static final Costs EXPONENTIAL = costs(new Scatter(Scatter.Law.EXPONENTIAL, 0));

  private static Costs costs(Scatter scatter) {
    return new Costs(
        new Costs.Compute(1, 0, scatter),
        new Costs.Software(0, 0, 0, 0, 0, 0),
        new Costs.Network(0, Double.MAX_VALUE, 1));
  }

  /** Rates: n/H_n where all wait for the slowest, n where nobody does. */
  @ParameterizedTest
  @ValueSource(ints = {8, 64, 1000})
  @Sampled({1, 2})
  void exponentialTimesCostSynchronousTrainingTheHarmonicNumber(int n) {
    double harmonic = 0;
    for (int k = 1; k <= n; k++) {
      harmonic += 1.0 / k;
    }
    assertThat(rate(sync(EXPONENTIAL, settings(n, 400, Stragglers.none()), Aggregation.TREE)))
        .isCloseTo(n / harmonic, within(0.05 * n / harmonic));
    assertThat(rate(async(EXPONENTIAL, settings(n, 100, Stragglers.none()), Consistency.asp())))
        .isCloseTo(n, within(0.05 * n));
  }

  @ParameterizedTest
  @ValueSource(ints = {8, 64, 256})
  void oneWorkerTenTimesSlowerHoldsUpThoseThatWait(int n) {
    RunSettings slow = settings(n, 100, Stragglers.of(0, false, Map.of(n - 1, 10.0), 0));
    assertThat(rate(sync(ONE_SECOND, slow, Aggregation.TREE))).isCloseTo(n / 10.0, within(1e-6));
    assertThat(rate(async(ONE_SECOND, slow, Consistency.asp())))
        .isCloseTo(n - 0.9, within(0.02 * n));
  }

  /** After a start that the bound allows, all are as slow as the slowest. */
  @ParameterizedTest
  @ValueSource(ints = {8, 64, 1000})
  @Sampled({1, 2})
  void aBoundOnStalenessDoesNotHelpAgainstASlowWorker(int n) {
    RunSettings slow = settings(n, 200, Stragglers.of(0, false, Map.of(n - 1, 10.0), 0));
    assertThat(rate(async(ONE_SECOND, slow, Consistency.ssp(10))) / n).isBetween(0.1, 0.115);
  }

  /** The delays of all gradients, applied or under way, are (n − 1) · T, whatever the speeds. */
  @ParameterizedTest
  @ValueSource(ints = {8, 64, 256})
  void delaysAddUpWhateverTheSpeeds(int n) {
    TrainingRun run =
        async(
            EXPONENTIAL,
            settings(n, 20, Stragglers.of(0, false, Map.of(0, 7.0), 0)),
            Consistency.asp());
    long inFlight = run.counters().get("inFlightDelay");
    assertThat(run.staleness().sum() + inFlight).isEqualTo((n - 1) * run.updates());
  }

  /** With a delay of n − 1 updates, x ← x − αx(t−τ) is stable below 2 sin(π/(2(2τ+1))). */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  void staleGradientsDivergeAtTheStepSizeThatTheoryNames(int n) {
    double limit = 2 * Math.sin(Math.PI / (2 * (2 * (n - 1) + 1)));
    assertThat(lastOverFirst(n, 0.9 * limit)).isLessThan(1e-3);
    assertThat(lastOverFirst(n, 1.1 * limit)).isGreaterThan(1e3);
  }

  private static double lastOverFirst(int n, double alpha) {
    RunSettings run = settings(n, 600 / n, Stragglers.none());
    TrainingRun trained =
        async(
            ONE_SECOND,
            run.with(new Steps(1, StepSize.constant(alpha), new Sgd())),
            Consistency.asp());
    return trained.finalObjective() / trained.trace().get(0).objective();
  }

  @ParameterizedTest
  @ValueSource(ints = {8, 64, 1000})
  void modesSendWhatTheyMust(int n) {
    long model = FEATURES * Double.BYTES;
    RunSettings run = settings(n, 10, Stragglers.none());
    assertThat(sync(ONE_SECOND, run, Aggregation.ALL_REDUCE).bytesSent())
        .isEqualTo(10 * 2 * (n - 1) * model);
    assertThat(gossip(ONE_SECOND, run).bytesSent()).isEqualTo(10 * 2 * n * model);
  }

  /** The real trainers and the simulated ones take the same steps. */
  @Test
  void aRealRunComesToTheSameObjective() {
    RunSettings run = settings(4, 50, Stragglers.none());
    TrainingData data = data(4, 4);
    SyncSettings sync = new SyncSettings(run, SyncSettings.Algorithm.SGD);
    assertThat(new SyncTrainer().train(objective(), data, sync, ProgressListener.SILENT).weights())
        .containsExactly(sync(ONE_SECOND, run, Aggregation.TREE).weights(), within(1e-12));
    assertThat(
            new GossipTrainer()
                .train(objective(), data, ring(run), ProgressListener.SILENT)
                .weights())
        .containsExactly(gossip(ONE_SECOND, run).weights());
  }

  /** Passes over all examples in a second, times the mini-batches in a pass, before the end. */
  private static double rate(TrainingRun run) {
    TracePoint late = run.trace().get(run.trace().size() - 2);
    return late.epochs() * ROWS * run.workers().size() / late.seconds();
  }

  private static TrainingRun sync(Costs costs, RunSettings run, Aggregation how) {
    SyncSettings settings = new SyncSettings(run, SyncSettings.Algorithm.SGD).with(how);
    return completed(
        new VirtualSyncTrainer(costs, Parallelism.DATA)
            .train(objective(), data(run.numWorkers(), 1), settings, ProgressListener.SILENT));
  }

  private static TrainingRun async(Costs costs, RunSettings run, Consistency consistency) {
    return AsyncTrainer.simulated(costs)
        .train(
            objective(),
            data(run.numWorkers(), 1),
            AsyncSettings.of(run, 1, Deployment.DRIVER, consistency),
            ProgressListener.SILENT);
  }

  private static TrainingRun gossip(Costs costs, RunSettings run) {
    return completed(
        new VirtualGossipTrainer(costs)
            .train(objective(), data(run.numWorkers(), 1), ring(run), ProgressListener.SILENT));
  }

  private static TrainingRun completed(TrainingRun run) {
    assertThat(run.stopReason()).isEqualTo(StopReason.COMPLETED);
    return run;
  }

  private static GossipSettings ring(RunSettings run) {
    return new GossipSettings(
        run,
        GossipGraph.of("ring", run.numWorkers(), null),
        GossipAlgorithms.byName("dpsgd"),
        false);
  }

  /** ½ (w₀ − 1)²: all examples are alike. */
  private static Objective objective() {
    return new Objective(new LinearModel(new SquaredLoss(), FEATURES, false), 0);
  }

  private static RunSettings settings(int n, int steps, Stragglers stragglers) {
    return new RunSettings(
        n,
        Budget.of((double) steps / ROWS, 4),
        new Steps(1, StepSize.constant(0.01), new Sgd()),
        5,
        stragglers,
        Duration.ofSeconds(30));
  }

  /**
   * @param numPartitions as many as workers for the real trainers
   */
  private static TrainingData data(int n, int numPartitions) {
    JavaSparkContext spark = SparkSessions.localContext();
    double[] labels = new double[ROWS];
    double[] values = new double[ROWS * FEATURES];
    for (int row = 0; row < ROWS; row++) {
      labels[row] = 1;
      values[row * FEATURES] = 1;
    }
    ExampleBlock block = ExampleBlock.dense(FEATURES, labels, values);
    return TrainingData.of(
        spark.parallelize(Collections.nCopies(n, block), numPartitions),
        FEATURES,
        Collections.nCopies(n, ROWS).stream().mapToLong(rows -> rows).toArray(),
        (long) n * ROWS,
        1);
  }
}
