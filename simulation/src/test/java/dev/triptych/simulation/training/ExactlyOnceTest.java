package dev.triptych.simulation.training;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.protocol.Answer.RunPhase;
import dev.triptych.async.protocol.ShardStatus;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Adam;
import dev.triptych.core.optimizer.Ftrl;
import dev.triptych.core.optimizer.Momentum;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.simulation.Faults;
import dev.triptych.testing.ExactSums;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Messages are lost, repeated, late and in disorder, connections break, servers are replaced, tasks
 * are killed, run twice, or stand still and come back as zombies: every shard applies every
 * gradient once.
 */
class ExactlyOnceTest {
  private static final int FEATURES = 6;
  private static final long LATENCY = 400_000;
  private static final long FAULTS_UNTIL = 250_000_000;

  /** From the last fault on; the slowest undisturbed run takes about a tenth of it. */
  private static final long REST = 2_000_000_000;

  private static final List<Optimizer> OPTIMIZERS =
      List.of(
          new Sgd(),
          new Momentum(0.9),
          new AdaGrad(),
          new Adam(0.9, 0.999),
          new Ftrl(1, 0.001, 0.01));

  /** How many seeds a test takes; the drill takes all. */
  int seeds(int all) {
    return all / 10;
  }

  /** No order of arrivals changes these sums, so the serial one is the only right result. */
  @Test
  void asynchronousWeightsAreTheSumOfAllGradientsEachTakenOnce() {
    long numAttempts = 0;
    long numWorkers = 0;
    for (long seed = 0; seed < seeds(400); seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      int n = random.nextInt(1, 5);
      Consistency consistency =
          random.nextBoolean() ? Consistency.asp() : Consistency.ssp(random.nextInt(1, 4));
      Scenario scenario =
          new Scenario(
              ExactSums.objective(),
              ExactSums.blocks(seed, n, 32),
              random.nextInt(1, 4),
              new Sgd(),
              StepSize.constant(0.125),
              consistency,
              4,
              random.nextInt(5, 15),
              seed);
      TrainingSimulation run = faulty(scenario, random);
      assertExactlyOnce(run, scenario);
      long[] steps = run.status().get(0).clocks();
      assertThat(run.weights())
          .as("%s", scenario)
          .containsExactly(ExactSums.weights(scenario.blocks(), 4, seed, 0.125, steps));
      numAttempts += run.numAttempts();
      numWorkers += n;
    }
    assertThat(numAttempts).as("attempts, so that tasks really died").isGreaterThan(3 * numWorkers);
  }

  @Test
  void averagedWeightsAreThoseOfTheUndisturbedRunBitForBit() {
    for (long seed = 0; seed < seeds(400); seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      Scenario scenario = logistic(seed, random, Consistency.bsp());
      TrainingSimulation faulty = faulty(scenario, random);
      assertExactlyOnce(faulty, scenario);
      TrainingSimulation calm =
          new TrainingSimulation(
              scenario, Faults.none(random.split(), LATENCY), Mishaps.none(), random.split());
      run(calm, scenario);
      assertThat(faulty.weights()).as("%s", scenario).containsExactly(calm.weights());
    }
  }

  @Test
  void theSameSeedsGiveTheSameRun() {
    double[][] weights = new double[2][];
    for (int k = 0; k < 2; k++) {
      SplittableRandom random = new SplittableRandom(5);
      Scenario scenario = logistic(5, random, Consistency.asp());
      weights[k] = faulty(scenario, random).weights();
    }
    assertThat(weights[0]).containsExactly(weights[1]);
  }

  private static TrainingSimulation faulty(Scenario scenario, SplittableRandom random) {
    TrainingSimulation simulation =
        new TrainingSimulation(
            scenario,
            Faults.seeded(random.split(), LATENCY, 0.15, FAULTS_UNTIL),
            new Mishaps(12_000_000, FAULTS_UNTIL),
            random.split());
    run(simulation, scenario);
    return simulation;
  }

  private static void run(TrainingSimulation simulation, Scenario scenario) {
    try {
      simulation.run(FAULTS_UNTIL + REST);
    } catch (RuntimeException e) {
      throw new AssertionError(scenario.toString(), e);
    }
  }

  private static void assertExactlyOnce(TrainingSimulation run, Scenario scenario) {
    List<ShardStatus> shards = run.status();
    Consistency consistency = scenario.consistency();
    int n = scenario.numWorkers();
    assertThat(run.numZombiesServed()).as("%s", scenario).isZero();
    for (int shard = 0; shard < shards.size(); shard++) {
      ShardStatus status = shards.get(shard);
      String what = "shard %d: %s".formatted(shard, scenario);
      assertThat(status.progress()).as(what).isEqualTo(RunPhase.DONE);
      assertThat(status.clocks())
          .as("%s: all shards take the same pushes", what)
          .containsExactly(shards.get(0).clocks());
      long numPushes = Arrays.stream(status.clocks()).sum();
      assertThat(numPushes)
          .as(what)
          .isBetween((long) n * scenario.clocks(), (long) n * scenario.clocks() + n - 1);
      assertThat(status.version())
          .as(what)
          .isEqualTo(consistency.averagesClocks() ? scenario.clocks() : numPushes);
      assertThat(status.staleness().total()).as(what).isEqualTo(numPushes);
      if (consistency.kind() != Consistency.Kind.ASP) {
        assertThat(status.maxClockGap()).as(what).isLessThanOrEqualTo(consistency.bound() + 1L);
      }
    }
  }

  private static Scenario logistic(long seed, SplittableRandom random, Consistency consistency) {
    List<ExampleBlock> blocks = new ArrayList<>();
    int numWorkers = random.nextInt(1, 5);
    for (int worker = 0; worker < numWorkers; worker++) {
      blocks.add(block(random, 30));
    }
    return new Scenario(
        new Objective(new LinearModel(new LogisticLoss(), FEATURES, true), 1e-2),
        blocks,
        random.nextInt(1, 4),
        OPTIMIZERS.get(random.nextInt(OPTIMIZERS.size())),
        StepSize.constant(0.3),
        consistency,
        5,
        random.nextInt(5, 15),
        seed);
  }

  private static ExampleBlock block(SplittableRandom random, int numRows) {
    double[] labels = new double[numRows];
    double[] values = new double[numRows * FEATURES];
    for (int row = 0; row < numRows; row++) {
      double score = random.nextDouble(-1, 1);
      for (int j = 0; j < FEATURES; j++) {
        double value = random.nextDouble(-1, 1);
        values[row * FEATURES + j] = value;
        score += value * (j - 2);
      }
      labels[row] = score > 0 ? 1 : -1;
    }
    return ExampleBlock.dense(FEATURES, labels, values);
  }
}
