package dev.triptych.sync;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.Workload;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.SyncSettings.Aggregation;
import dev.triptych.sync.SyncSettings.Algorithm;
import dev.triptych.testing.Mushrooms;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The synchronous trainer against an optimum that was certified without it. */
@Timeout(120)
@Tag("slow")
class CertifiedOptimumIT {
  private static final int WORKERS = 4;
  private static final TrainingData DATA =
      DataLoader.fromBlocks(SparkSessions.localContext(), Mushrooms.blocks(WORKERS));

  @Test
  void lbfgsReachesIt() {
    assertThat(train(1e-4, Algorithm.LBFGS, 100, 0) - Mushrooms.OPTIMUM_AT_1E_4)
        .isBetween(-1e-12, 1e-9);
  }

  @ParameterizedTest
  @EnumSource(names = {"TREE", "ALL_REDUCE"})
  void afterALocalPassAndALookAtTheCurvatureFewPassesAreLeft(Aggregation aggregation) {
    Objective objective = logistic(1e-4);
    RunSettings run = tuned(objective);
    TrainingRun trained =
        new SyncTrainer()
            .train(
                objective,
                DATA,
                TestSettings.withLocalPasses(
                    new SyncSettings(run, Algorithm.LBFGS, 0).with(aggregation), 3),
                ProgressListener.SILENT);

    double start = trained.trace().get(0).objective();
    double way = start - Mushrooms.OPTIMUM_AT_1E_4;
    assertThat(start).isCloseTo(Math.log(2), within(1e-12));
    // Without the curvature the second takes more than 20.
    assertThat(passesTo(trained, Mushrooms.OPTIMUM_AT_1E_4 + 1e-3 * way)).isLessThanOrEqualTo(6);
    assertThat(passesTo(trained, Mushrooms.OPTIMUM_AT_1E_4 + 1e-6 * way)).isLessThanOrEqualTo(18);
  }

  @ParameterizedTest
  @EnumSource(names = {"TREE", "ALL_REDUCE"})
  void aTargetThatTheLocalPassReachesEndsTheRunThere(Aggregation aggregation) {
    Objective objective = logistic(1e-4);
    RunSettings run = tuned(objective);
    RunSettings toTarget = run.with(new Budget(20, 0.3, null, 64));
    TrainingRun trained =
        new SyncTrainer()
            .train(
                objective,
                DATA,
                TestSettings.withLocalPasses(
                    new SyncSettings(toTarget, Algorithm.LBFGS, 0).with(aggregation), 3),
                ProgressListener.SILENT);
    assertThat(trained.stopReason()).isEqualTo(StopReason.TARGET_REACHED);
    long stepsPerPass = Math.round(1 / DATA.epochsPerStep(run.batchSize()));
    assertThat(trained.batches()).isEqualTo(WORKERS * stepsPerPass);
  }

  private static RunSettings tuned(Objective objective) {
    double perRow = (double) DATA.numStored() / DATA.numRows();
    ExampleBlock sample =
        ExampleBlock.concat(DATA.sample(DataSummary.sampledRows(perRow, WORKERS)));
    DataSummary summary =
        new DataSummary(
            Layout.given(WORKERS, false, ""),
            DATA.numRows(),
            DATA.numFeatures(),
            DATA.numStored(),
            DATA.meanSquaredNorm(),
            null,
            sample);
    return settings(20, 64)
        .with(
            new Steps(
                (int) Math.max(4, Math.min(128, DATA.numRows() / (256 * WORKERS))),
                StepSize.constant(new Workload(objective, summary, 7, () -> 1).tunedStepSize()),
                AveragedAdaGrad.of(1)));
  }

  private static double passesTo(TrainingRun trained, double objective) {
    return trained.trace().stream()
        .filter(point -> point.objective() <= objective)
        .mapToDouble(TracePoint::epochs)
        .findFirst()
        .orElse(Double.POSITIVE_INFINITY);
  }

  @Test
  void miniBatchSgdComesWithinOneThousandth() {
    assertThat(train(1e-2, Algorithm.SGD, 10, 64) - Mushrooms.OPTIMUM_AT_1E_2)
        .isBetween(-1e-12, 1e-3);
  }

  private static double train(double lambda, Algorithm algorithm, int epochs, int batch) {
    return new SyncTrainer()
        .train(
            logistic(lambda),
            DATA,
            new SyncSettings(settings(epochs, batch), algorithm, 0).with(Aggregation.ALL_REDUCE),
            ProgressListener.SILENT)
        .finalObjective();
  }

  private static Objective logistic(double lambda) {
    return new Objective(new LinearModel(new LogisticLoss(), Mushrooms.FEATURES, false), lambda);
  }

  private static RunSettings settings(int epochs, int batch) {
    return new RunSettings(
        WORKERS,
        Budget.of(epochs, 60),
        new Steps(batch, StepSize.constant(0.1), new AdaGrad()),
        7,
        Stragglers.none(),
        Duration.ofSeconds(60));
  }
}
