package dev.triptych.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.minimizer.Coordinates;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Adam;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.OptimizerState;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.data.WorkerRows;
import dev.triptych.testing.BatchSampler;
import dev.triptych.testing.GeneratedData;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The algorithms as they run on a cluster, driven by a plain loop. */
class SynchronousTrainingTest {
  private static final long SEED = 20261217;
  private static final int WORKERS = 3;
  private static final int ROWS = 40;
  private static final int BATCH = 10;
  private static final int FEATURES = 4;
  private static final List<ExampleBlock> BLOCKS =
      GeneratedData.logistic(WORKERS, ROWS, FEATURES, SEED);
  private static final Objective OBJECTIVE =
      new Objective(new LinearModel(new LogisticLoss(), FEATURES, true), 1e-2);

  /** Broadcast, map, reduce. */
  private static final Workers LOOP =
      (shared, round, update) -> {
        double[] sum = new double[round.length()];
        for (int worker = 0; worker < WORKERS; worker++) {
          round.part().addTo(sum, shared, worker, WorkerRows.of(BLOCKS.get(worker)));
        }
        update.apply(sum, 0, sum.length);
        return sum;
      };

  @Test
  void aStepGoesAlongTheMeanOfAllMiniBatchGradients() {
    for (Optimizer optimizer : List.of(new Sgd(), new Adam(0.9, 0.999))) {
      TrainingPlan plan = plan(SyncSettings.Algorithm.SGD, 2, optimizer);
      Algorithm.Outcome outcome = run(plan);
      assertThat(outcome.updates()).isEqualTo(2 * ROWS / BATCH);
      assertThat(outcome.reason()).isEqualTo(StopReason.COMPLETED);
      assertThat(outcome.weights())
          .as("seed %d, %s", SEED, optimizer.name())
          .containsExactly(serial(plan.settings().run(), outcome.updates()), within(1e-12));
    }
  }

  @Test
  void allAlgorithmsLowerTheSameObjective() {
    double best = value(run(plan(SyncSettings.Algorithm.LBFGS, 100, new Sgd())).weights());
    for (SyncSettings.Algorithm algorithm : SyncSettings.Algorithm.values()) {
      double reached = value(run(plan(algorithm, 60, new Sgd())).weights());
      assertThat(reached - best).as("%s, seed %d", algorithm, SEED).isBetween(-1e-12, 0.01);
    }
  }

  @Test
  void everyAlgorithmResumesFromEachStateThatItOffers() {
    for (SyncSettings.Algorithm algorithm : SyncSettings.Algorithm.values()) {
      TrainingPlan plan =
          plan(algorithm, algorithm.searchesLines() ? 200 : 14, new Adam(0.9, 0.999));
      List<byte[]> offered = new ArrayList<>();
      Algorithm.Outcome whole =
          plan.on(LOOP)
              .run(plan.initialWeights().toArray(plan.numParameters()), collecting(offered));
      assertThat(offered).as("%s", algorithm).hasSizeGreaterThan(2);

      for (byte[] point : offered) {
        RecoveryPoint from = RecoveryPoint.decode(point, FEATURES + 1);
        Algorithm.Outcome resumed = plan.on(LOOP).resume(from, collecting(new ArrayList<>()));
        if (algorithm.searchesLines()) {
          assertThat(value(resumed.weights())).isCloseTo(value(whole.weights()), within(1e-9));
        } else {
          assertThat(resumed.weights()).as("%s", algorithm).containsExactly(whole.weights());
          assertThat(resumed.updates()).isEqualTo(whole.updates());
        }
      }
    }
  }

  private static Algorithm.Observer collecting(List<byte[]> points) {
    return new Algorithm.Observer() {
      @Override
      public StopReason see(
          long updates, double epochs, Supplier<double[]> weights, Double value, boolean isLast) {
        return null;
      }

      @Override
      public void offer(long updates, double epochs, Supplier<List<double[]>> vectors) {
        Progress progress = new Progress(updates, 0, epochs, 0);
        points.add(new RecoveryPoint(progress, List.of(), vectors.get()).encode());
      }
    };
  }

  @Test
  void anObserverEndsARun() {
    Algorithm.Outcome outcome =
        plan(SyncSettings.Algorithm.SGD, 10, new Sgd())
            .on(LOOP)
            .run(
                new double[FEATURES + 1],
                (updates, epochs, weights, objective, isLast) ->
                    updates == 5 ? StopReason.OUT_OF_TIME : null);
    assertThat(outcome.updates()).isEqualTo(5);
    assertThat(outcome.reason()).isEqualTo(StopReason.OUT_OF_TIME);
  }

  private static Algorithm.Outcome run(TrainingPlan plan) {
    return plan.on(LOOP)
        .run(new double[FEATURES + 1], (updates, epochs, weights, objective, isLast) -> null);
  }

  private static TrainingPlan plan(
      SyncSettings.Algorithm algorithm, double epochs, Optimizer optimizer) {
    RunSettings run =
        new RunSettings(
            WORKERS,
            Budget.of(epochs, 20),
            new Steps(BATCH, StepSize.constant(0.3), optimizer),
            SEED,
            Stragglers.none(),
            Duration.ofSeconds(1));
    double[] shares = new double[WORKERS];
    Arrays.fill(shares, 1.0 / WORKERS);
    MiniBatches all = new MiniBatches(OBJECTIVE, run, 0, shares, 1);
    return new TrainingPlan(
        new SyncSettings(run, algorithm, 0),
        algorithm.drawsMiniBatches()
            ? new MiniBatches(OBJECTIVE, run, BATCH, shares, (double) BATCH / ROWS)
            : all,
        all,
        WORKERS * ROWS,
        null,
        null,
        new Coordinates.Weights(),
        null);
  }

  /** One worker whose mini-batches are those of all workers. */
  private static double[] serial(RunSettings run, long updates) {
    double[] weights = new double[FEATURES + 1];
    OptimizerState state = run.optimizer().newState(weights.length);
    for (long step = 0; step < updates; step++) {
      double[] mean = new double[weights.length];
      for (int worker = 0; worker < WORKERS; worker++) {
        BatchSampler sampler = new BatchSampler(ROWS, BATCH, SEED, worker);
        int from = sampler.seek(step);
        double[] gradient = new double[weights.length];
        OBJECTIVE.batchGradient(
            BLOCKS.get(worker), sampler.rows(), from, from + BATCH, weights, gradient);
        Arrays.setAll(mean, j -> mean[j] + gradient[j] / WORKERS);
      }
      run.optimizer().apply(weights, mean, run.stepSize().initial(), state);
    }
    return weights;
  }

  private static double value(double[] weights) {
    double lossSum = 0;
    for (ExampleBlock block : BLOCKS) {
      lossSum += OBJECTIVE.model().lossSum(block, weights);
    }
    return OBJECTIVE.value(lossSum, WORKERS * ROWS, weights);
  }
}
