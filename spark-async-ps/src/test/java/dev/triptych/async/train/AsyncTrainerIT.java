package dev.triptych.async.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Adam;
import dev.triptych.core.optimizer.Momentum;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.training.TrainingRun.WorkerActivity;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.testing.Decommissions;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The asynchronous trainer on a real Spark in one process, over real sockets. */
@Timeout(120)
class AsyncTrainerIT {
  private static final Objective LOGISTIC =
      new Objective(new LinearModel(new LogisticLoss(), Problems.FEATURES, true), 1e-2);

  @Test
  void oneWorkerIsSerialSgdBitForBit() {
    List<ExampleBlock> blocks = Problems.logistic(1, 103);
    for (Optimizer optimizer :
        List.of(new Sgd(), new Momentum(0.5), new AdaGrad(), new Adam(0.9, 0.999))) {
      RunSettings run = Problems.settings(1, 3, 10, 0.3, optimizer);
      TrainingRun trained = train(LOGISTIC, blocks, run, 2, Consistency.asp()).run();
      assertThat(trained.weights())
          .as("seed %d, %s", Problems.SEED, optimizer.name())
          .containsExactly(Problems.serial(LOGISTIC, blocks, run, trained.updates()));
    }
  }

  @Test
  @Tag("slow")
  void workersLeaveADecommissioningExecutorAndEveryGradientCountsOnce() {
    JavaSparkContext spark = SparkSessions.localContext();
    List<ExampleBlock> blocks = Problems.logistic(2, 40);
    RunSettings run =
        Problems.settings(
            2, 4, 8, 0.5, new Momentum(0.9), null, Stragglers.paced(500_000_000, Map.of()));
    TrainingData data = Problems.data(spark, blocks);
    AtomicBoolean notified = new AtomicBoolean();
    ProgressListener noticeOnce =
        (epochs, of) -> {
          if (epochs > 0 && !notified.getAndSet(true)) {
            Decommissions.markLocal(spark.sc());
          } else {
            Decommissions.unmarkLocal(spark.sc());
          }
        };
    try {
      AsyncSettings settings = AsyncSettings.of(run, 2, Deployment.DRIVER, Consistency.bsp());
      TrainingRun moved = new AsyncTrainer().train(LOGISTIC, data, settings, noticeOnce);

      assertThat(moved.settings()).containsEntry("decommissioned-executors", "[driver]");
      assertThat(moved.weights())
          .containsExactly(Problems.serial(LOGISTIC, blocks, run, 20), within(1e-12));
    } finally {
      Decommissions.unmarkLocal(spark.sc());
    }
  }

  @Test
  void aWarmStartIsDividedAmongTheShards() {
    List<ExampleBlock> blocks = Problems.logistic(1, 103);
    double[] start = new double[LOGISTIC.model().numParameters()];
    Arrays.setAll(start, j -> 0.1 * (j + 1));
    Objective warm = LOGISTIC.startingFrom(start);
    RunSettings run = Problems.settings(1, 1, 10, 0.3, new Sgd());
    TrainingRun divided = train(warm, blocks, run, 3, Consistency.asp()).run();
    assertThat(divided.trace().get(0).objective())
        .isCloseTo(Problems.objective(LOGISTIC, blocks, start), within(1e-12));
    assertThat(divided.weights())
        .containsExactly(train(warm, blocks, run, 1, Consistency.asp()).run().weights());
  }

  @Test
  void bspAndSsp0AreTheAverageOfAllWorkersMiniBatches() {
    List<ExampleBlock> blocks = Problems.logistic(5, 40);
    RunSettings run = Problems.settings(5, 4, 8, 0.5, new Momentum(0.9));
    double[] serial = Problems.serial(LOGISTIC, blocks, run, 20);
    for (int servers : new int[] {1, 3}) {
      for (Consistency consistency : List.of(Consistency.bsp(), Consistency.ssp(0))) {
        TrainingRun trained = train(LOGISTIC, blocks, run, servers, consistency).run();
        assertThat(trained.updates()).isEqualTo(20);
        assertThat(trained.batches()).isEqualTo(100);
        assertThat(trained.weights())
            .as("seed %d", Problems.SEED)
            .containsExactly(serial, within(1e-12));
      }
    }
  }

  @Test
  void delaysAddUpExactlyAndEverythingIsCounted() {
    List<ExampleBlock> blocks = Problems.logistic(4, 200);
    RunSettings run = Problems.settings(4, 10, 10, 0.1, new Sgd());
    AsyncTrainer.Outcome outcome = train(LOGISTIC, blocks, run, 1, Consistency.asp());
    ShardStatus shard = outcome.shards().get(0);
    TrainingRun trained = outcome.run();
    assertThat(shard.staleness().sum() + shard.inFlightDelay()).isEqualTo(3 * shard.version());
    assertThat(shard.staleness().total()).isEqualTo(shard.version());
    assertThat(trained.updates()).isBetween(800L, 803L).isEqualTo(trained.batches());
    assertThat(trained.stopReason()).isEqualTo(StopReason.COMPLETED);
    assertThat(trained.bytesSent()).isGreaterThan(800L * 2 * 8 * 8);
    assertThat(trained.trainSeconds()).isPositive();
    assertThat(trained.workers()).hasSize(4).allSatisfy(w -> assertThat(w.batches()).isPositive());
    assertThat(trained.trace().get(0).updates()).isZero();
    assertThat(trained.trace().get(0).objective()).isCloseTo(Math.log(2), within(1e-12));
    assertThat(trained.trace().get(trained.trace().size() - 1).updates())
        .isEqualTo(trained.updates());
    assertThat(trained.trace()).hasSizeBetween(15, 45);
    double[] serial =
        Problems.serial(LOGISTIC, blocks, Problems.settings(4, 1, 0, 1, new Sgd()), 2000);
    double optimum = Problems.objective(LOGISTIC, blocks, serial);
    assertThat(trained.finalObjective()).isBetween(optimum - 1e-12, optimum + 0.01);
  }

  @Test
  @Tag("slow")
  void sparsePushesAreChosenForManyFeaturesAndReachTheSameOptimum() {
    List<ExampleBlock> blocks = Problems.sparseLogistic(3, 400, 5000, 10);
    Objective objective = new Objective(new LinearModel(new LogisticLoss(), 5000, true), 1e-3);
    RunSettings run = Problems.settings(3, 20, 8, 0.5, new AdaGrad());
    // ssp: under asp a starved worker would leave its own features untrained
    TrainingRun sparse = train(objective, blocks, run, 2, Consistency.ssp(3)).run();
    assertThat(sparse.settings()).containsEntry("gradients", "sparse");
    double[] best =
        Problems.serial(objective, blocks, Problems.settings(3, 1, 0, 0.5, new AdaGrad()), 3000);
    double optimum = Problems.objective(objective, blocks, best);
    assertThat(sparse.finalObjective()).isBetween(optimum - 1e-9, optimum + 0.02);
    assertThat(sparse.bytesSent()).isLessThan(sparse.batches() * 2 * 5000 * 8 / 10);
  }

  @Test
  void aRunStopsAtTheFirstSegmentWithASnapshotBelowItsTarget() {
    List<ExampleBlock> blocks = Problems.logistic(3, 100);
    double target = 0.5;
    RunSettings run = Problems.settings(3, 200, 10, 0.05, new Sgd(), target, Stragglers.none());
    TrainingRun trained = train(LOGISTIC, blocks, run, 2, Consistency.asp()).run();
    assertThat(trained.stopReason()).isEqualTo(StopReason.TARGET_REACHED);
    assertThat(trained.updates()).isLessThan(2000);
    assertThat(trained.secondsTo(target)).isNotNull().isLessThanOrEqualTo(trained.trainSeconds());
  }

  @Test
  void segmentsDoNotChangeABspRun() {
    List<ExampleBlock> blocks = Problems.logistic(3, 40);
    RunSettings run =
        Problems.settings(3, 6, 8, 0.5, new Adam(0.9, 0.999), -1.0, Stragglers.none());
    TrainingRun trained = train(LOGISTIC, blocks, run, 2, Consistency.bsp()).run();
    assertThat(trained.stopReason()).isEqualTo(StopReason.COMPLETED);
    assertThat(trained.updates()).isEqualTo(30);
    assertThat(trained.weights())
        .containsExactly(Problems.serial(LOGISTIC, blocks, run, 30), within(1e-12));
    assertThat(trained.trace().stream().map(p -> p.updates()).distinct().count())
        .isEqualTo(trained.trace().size());
  }

  @Test
  void aTooLargeStepSizeIsReportedAsDivergenceWithItsUpdate() {
    List<ExampleBlock> blocks = Problems.logistic(2, 40);
    Objective squares =
        new Objective(new LinearModel(new SquaredLoss(), Problems.FEATURES, false), 0);
    RunSettings run = Problems.settings(2, 2000, 20, 1e6, new Sgd());
    TrainingRun trained = train(squares, blocks, run, 1, Consistency.bsp()).run();
    assertThat(trained.stopReason()).isEqualTo(StopReason.DIVERGED);
    assertThat(trained.divergedAtUpdate()).isBetween(2L, 200L);
    assertThat(trained.trace()).isNotEmpty();
  }

  /** Counts, not seconds, so that a busy machine changes nothing; rates: PairingPropertyTest. */
  @Test
  @Tag("slow")
  void nobodyWaitsForASlowWorkerUnderAspAndEverybodyUnderBsp() {
    List<ExampleBlock> blocks = Problems.logistic(8, 200);
    Stragglers slow = Stragglers.of(5_000_000, false, Map.of(3, 10.0), 1);
    RunSettings run = Problems.settings(8, 4, 10, 0.05, new Sgd(), null, slow);
    List<WorkerActivity> asp = train(LOGISTIC, blocks, run, 1, Consistency.asp()).run().workers();
    assertThat(asp)
        .filteredOn(activity -> activity.worker() != 3)
        .allSatisfy(a -> assertThat(a.batches()).isGreaterThan(3 * asp.get(3).batches()));
    RunSettings shorter = Problems.settings(8, 1, 10, 0.05, new Sgd(), null, slow);
    assertThat(train(LOGISTIC, blocks, shorter, 1, Consistency.bsp()).run().workers())
        .allSatisfy(activity -> assertThat(activity.batches()).isEqualTo(20));
  }

  @Test
  @Tag("slow")
  void aRunThatStandsStillFailsAndNamesTheWorkerItWaitsFor() {
    List<ExampleBlock> blocks = new ArrayList<>(Problems.logistic(3, 20));
    double[] stuck = new double[20];
    Arrays.fill(stuck, StuckLoss.LABEL);
    blocks.set(1, ExampleBlock.dense(Problems.FEATURES, stuck, new double[20 * Problems.FEATURES]));
    Objective objective =
        new Objective(new LinearModel(new StuckLoss(), Problems.FEATURES, false), 0);
    RunSettings run =
        Problems.settings(3, 5, 10, 0.1, new Sgd(), null, Stragglers.none(), Duration.ofSeconds(1));
    assertThatThrownBy(() -> train(objective, blocks, run, 1, Consistency.bsp()))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("waiting for workers [1]");
  }

  /** The other workers of the task die with it; all go on where the servers say. */
  @Test
  void aTaskThatFailsLeavesNoTraceInTheWeights(@TempDir Path folder) {
    List<ExampleBlock> blocks = Problems.logistic(4, 200);
    Path failed = folder.resolve("failed");
    Objective failing =
        new Objective(
            new LinearModel(new FailOnceLoss(failed, 1500), Problems.FEATURES, true), 1e-2);
    RunSettings run = Problems.settings(4, 5, 10, 0.3, new Momentum(0.9));
    AsyncTrainer.Outcome outcome = train(failing, blocks, run, 2, Consistency.bsp());
    assertThat(failed).as("the failure happened").exists();
    assertThat(outcome.shards()).allSatisfy(s -> assertThat(s.clocks()).containsOnly(100));
    assertThat(outcome.run().weights())
        .as("seed %d", Problems.SEED)
        .containsExactly(Problems.serial(LOGISTIC, blocks, run, 100), within(1e-12));
  }

  @Test
  void moreServersThanParametersAreRefused() {
    RunSettings run = Problems.settings(2, 1, 10, 0.1, new Sgd());
    assertThatThrownBy(() -> train(LOGISTIC, Problems.logistic(2, 20), run, 9, Consistency.asp()))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("9 shards are more than the model's 8 weights");
  }

  @Test
  void inLocalModeTheExecutorNeedsNoPluginAndInterleavingChangesNoBit() {
    RunSettings run = Problems.settings(2, 2, 10, 0.1, new Sgd());
    Objective machine =
        new Objective(
            new FactorizationMachine(new LogisticLoss(), Problems.FEATURES, 2, 0.1), 1e-2);
    List<TrainingRun> runs =
        Stream.of(Deployment.DRIVER, Deployment.EXECUTORS)
            .map(
                deployment ->
                    new AsyncTrainer()
                        .train(
                            machine,
                            Problems.data(SparkSessions.localContext(), Problems.logistic(2, 20)),
                            AsyncSettings.of(run, 3, deployment, Consistency.bsp()),
                            ProgressListener.SILENT))
            .toList();

    assertThat(runs.get(1).weights()).containsExactly(runs.get(0).weights());
    assertThat(runs.get(1).finalObjective()).isCloseTo(runs.get(0).finalObjective(), within(1e-12));
  }

  private static AsyncTrainer.Outcome train(
      Objective objective,
      List<ExampleBlock> blocks,
      RunSettings run,
      int servers,
      Consistency consistency) {
    AsyncTrainer.Outcome outcome =
        AsyncTrainer.run(
            objective,
            Problems.data(SparkSessions.localContext(), blocks),
            AsyncSettings.of(run, servers, Deployment.DRIVER, consistency),
            ProgressListener.SILENT);
    assertThat(outcome.shards())
        .extracting(ShardStatus::version)
        .as("all shards see the same pushes")
        .containsOnly(outcome.run().updates());
    long[] clocks = outcome.shards().get(0).clocks();
    assertThat(Arrays.stream(clocks).sum()).isEqualTo(outcome.run().batches());
    return outcome;
  }
}
