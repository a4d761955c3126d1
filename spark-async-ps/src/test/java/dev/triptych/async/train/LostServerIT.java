package dev.triptych.async.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Adam;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.DataSource;
import dev.triptych.spark.data.LoadOptions;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.transport.Address;
import dev.triptych.testing.DatasetMirror;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The kill -9 drill: server processes of their own, one of which is killed in the middle. */
@Timeout(400)
@Tag("cluster")
class LostServerIT {
  private static final int WORKERS = 4;
  private static final Objective LOGISTIC =
      new Objective(new LinearModel(new LogisticLoss(), Problems.FEATURES, true), 1e-2);

  @Test
  void aKilledServerLosesNoAcknowledgedPushAndTrainingGoesOnByItself() {
    List<ExampleBlock> blocks = Problems.logistic(WORKERS, 200);
    RunSettings run =
        Problems.settings(WORKERS, 12, 10, 0.05, new Adam(0.9, 0.999), null, paced(4_000_000));
    try (ChildServer first = ChildServer.start(0);
        ChildServer second = ChildServer.start(0)) {
      AsyncTrainer.Outcome outcome =
          train(
              blocks,
              run,
              List.of(first.address(), second.address()),
              new Durability(2, null, null, false),
              Consistency.bsp(),
              first::close);
      assertThat(first.process().isAlive()).as("the server was killed").isFalse();
      assertShortPause(outcome, first.address());
      for (ShardStatus shard : outcome.shards()) {
        assertThat(shard.clocks())
            .as("every push that a worker was told is applied, applied once")
            .containsExactly(outcome.acknowledged());
      }
      assertThat(outcome.run().weights())
          .as("seed %d: as if nothing had happened", Problems.SEED)
          .containsExactly(
              Problems.serial(LOGISTIC, blocks, run, outcome.run().updates()), within(1e-12));
    }
  }

  @Test
  @Tag("extended")
  void aPauseOfBothAPrimaryAndItsBackupLosesNothing() {
    List<ExampleBlock> blocks = Problems.logistic(WORKERS, 200);
    RunSettings run =
        Problems.settings(WORKERS, 12, 10, 0.05, new Adam(0.9, 0.999), null, paced(4_000_000));
    try (ChildServer first = ChildServer.start(0);
        ChildServer second = ChildServer.start(0)) {
      AsyncTrainer.Outcome outcome =
          train(
              blocks,
              run,
              List.of(first.address(), second.address()),
              new Durability(2, null, null, false),
              Consistency.bsp(),
              () -> ChildServer.pause(Duration.ofSeconds(4), first, second));
      for (ShardStatus shard : outcome.shards()) {
        assertThat(shard.clocks()).containsExactly(outcome.acknowledged());
      }
      assertThat(outcome.run().weights())
          .containsExactly(Problems.serial(LOGISTIC, blocks, run, 12 * 20), within(1e-12));
    }
  }

  @Test
  @Tag("extended")
  void theTargetOfAnUndisturbedRunIsReachedOnGeneratedData() throws InterruptedException {
    reachTheTargetAllTheSame(Problems.data(spark(), Problems.logistic(WORKERS, 1000)), 10);
  }

  @Test
  @Tag("extended")
  void theTargetOfAnUndisturbedRunIsReachedOnCovtype() throws InterruptedException {
    String file = DatasetMirror.assumePresent("covtype20k/covtype20k.train.libsvm.gz").toString();
    SparkSession session = SparkSession.builder().sparkContext(spark().sc()).getOrCreate();
    LoadOptions options = LoadOptions.of(WORKERS, Problems.SEED, new LogisticLoss().labelKind());
    reachTheTargetAllTheSame(DataLoader.load(session, DataSource.of(file), options), 50);
  }

  /** Asynchronously, to the objective that three epochs without any failure end at. */
  private static void reachTheTargetAllTheSame(TrainingData data, int batch)
      throws InterruptedException {
    double epochs = 3;
    Objective objective =
        new Objective(new LinearModel(new InTheMiddleLoss(), data.numFeatures(), true), 1e-4);
    AdaGrad optimizer = new AdaGrad();
    RunSettings undisturbed = Problems.settings(WORKERS, epochs, batch, 0.2, optimizer);
    try (ChildServer first = ChildServer.start(0);
        ChildServer second = ChildServer.start(0)) {
      List<Address> servers = List.of(first.address(), second.address());
      AsyncSettings calm =
          AsyncSettings.of(
                  undisturbed,
                  new ShardPlacement(servers.size(), Deployment.STANDALONE, servers, List.of()),
                  Consistency.asp())
              .withDurability(new Durability(2, null, null, false));
      AsyncTrainer.Outcome reference =
          AsyncTrainer.run(objective, data, calm, ProgressListener.SILENT);
      assertThat(reference.run().settings()).doesNotContainKey("servers-lost");
      double target = reference.run().finalObjective();
      InTheMiddleLoss.arm(Math.round(epochs / 2 * data.numRows()), first::close);
      RunSettings run =
          Problems.settings(WORKERS, 3 * epochs, batch, 0.2, optimizer, target, Stragglers.none());
      AsyncTrainer.Outcome outcome =
          AsyncTrainer.run(
              objective,
              data,
              AsyncSettings.of(
                      run,
                      new ShardPlacement(servers.size(), Deployment.STANDALONE, servers, List.of()),
                      Consistency.asp())
                  .withDurability(new Durability(2, null, null, false)),
              ProgressListener.SILENT);
      assertThat(first.process().isAlive()).as("the server was killed").isFalse();
      assertShortPause(outcome, first.address());
      assertThat(outcome.run().stopReason()).isEqualTo(StopReason.TARGET_REACHED);
      assertThat(outcome.run().finalObjective()).isLessThanOrEqualTo(target);
      assertThat(outcome.run().trace().get(outcome.run().trace().size() - 1).epochs())
          .as("the target was reached after the server was lost")
          .isGreaterThan(epochs / 2);
      assertThat(outcome.shards()).hasSize(2);
      for (ShardStatus shard : outcome.shards()) {
        assertThat(shard.clocks())
            .as("every push that a worker was told is applied, applied once")
            .containsExactly(outcome.acknowledged());
        assertThat(shard.version())
            .as("asp: an update for every push")
            .isEqualTo(Arrays.stream(outcome.acknowledged()).sum());
      }
    }
  }

  private static JavaSparkContext spark() {
    return SparkSessions.localContext();
  }

  @Test
  void withoutReplicasTheRunEndsWithALineThatNamesTheLostServer() {
    List<ExampleBlock> blocks = Problems.logistic(2, 200);
    RunSettings run =
        Problems.settings(
            2, 40, 10, 0.05, new Adam(0.9, 0.999), null, paced(4_000_000), Duration.ofSeconds(10));
    try (ChildServer first = ChildServer.start(0)) {
      List<Address> servers = List.of(first.address());
      assertThatThrownBy(
              () -> train(blocks, run, servers, Durability.none(), Consistency.asp(), first::close))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("parameter server " + first.address() + " is lost");
    }
  }

  private static Stragglers paced(long nanos) {
    return Stragglers.of(nanos, false, Map.of(), 1);
  }

  private static AsyncTrainer.Outcome train(
      List<ExampleBlock> blocks,
      RunSettings run,
      List<Address> servers,
      Durability durability,
      Consistency consistency,
      Runnable inTheMiddle) {
    AtomicBoolean done = new AtomicBoolean();
    ProgressListener listener =
        (epochs, of) -> {
          if (epochs > of / 4 && !done.getAndSet(true)) {
            inTheMiddle.run();
          }
        };
    AsyncTrainer.Outcome outcome =
        AsyncTrainer.run(
            LOGISTIC,
            Problems.data(spark(), blocks),
            AsyncSettings.of(
                    run,
                    new ShardPlacement(servers.size(), Deployment.STANDALONE, servers, List.of()),
                    consistency)
                .withDurability(durability),
            listener);
    assertThat(done).as("the middle was seen").isTrue();
    return outcome;
  }

  private static void assertShortPause(AsyncTrainer.Outcome outcome, Address lost) {
    Map<String, String> settings = outcome.run().settings();
    assertThat(settings).containsEntry("servers-lost", lost.toString());
    assertThat(Integer.parseInt(settings.get("longest-pause").replace("ms", ""))).isLessThan(5_000);
  }
}
