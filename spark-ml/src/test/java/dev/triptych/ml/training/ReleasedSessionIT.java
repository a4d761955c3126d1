package dev.triptych.ml.training;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.AsyncTrainer;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Transport;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.DataLoader;
import dev.triptych.spark.data.RequestedSteps;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Programs that were written before the planner call the session like this. */
@Tag("slow")
class ReleasedSessionIT {
  private static final RunSettings SETTINGS =
      new RunSettings(
          2,
          Budget.of(2, 4),
          new Steps(0, StepSize.constant(1), new AdaGrad()),
          1,
          Stragglers.none(),
          Duration.ofSeconds(60));
  private static final TrainingMethod ASYNC =
      new TrainingMethod.Async(
          new AsyncTrainer(),
          Consistency.bsp(),
          Transport.SOCKET,
          null,
          run -> AsyncSettings.of(run, 1, Deployment.DRIVER, Consistency.bsp()));

  private final Objective objective = new Objective(new LinearModel(new SquaredLoss(), 1, true), 0);
  private final List<String> warnings = new ArrayList<>();

  /** The line y = 3x − 5000 over the years 2000 to 2099. */
  private final TrainingData data =
      DataLoader.fromBlocks(SparkSessions.localContext(), List.of(years(2000), years(2050)));

  private static ExampleBlock years(int first) {
    double[] years = IntStream.range(first, first + 50).asDoubleStream().toArray();
    return ExampleBlock.dense(1, Arrays.stream(years).map(x -> 3 * x - 5000).toArray(), years);
  }

  private ConvergencePolicy policy(boolean mayRefine) {
    return new ConvergencePolicy(
        mayRefine,
        Stopping.of(objective, data, new StopRule(100, 1e-9), false),
        "my budget",
        "my steps",
        warnings::add);
  }

  @Test
  void trainTakesTunedStepsAndFitRefines() {
    try (TrainingSession session = new TrainingSession(objective, data, RequestedSteps.NONE, 1)) {
      assertThat(session.withSteps(ASYNC, SETTINGS).stepSize().initial())
          .isEqualTo(session.tuning().stepSize());
      assertThat(session.objective().initialWeights(1).at(1)).isCloseTo(1148.5, within(1e-3));
      assertThat(session.train(ASYNC, SETTINGS, ProgressListener.SILENT).settings())
          .containsEntry("conditioning", "standardized")
          .doesNotContainKey(ConvergencePolicy.REFINEMENT);

      TrainingRun run = session.fit(ASYNC, SETTINGS, policy(true), ProgressListener.SILENT);

      assertThat(run.collectedWeights()).containsExactly(new double[] {3, -5000}, within(1e-3));
      assertThat(warnings).isEmpty();
    }
  }

  @Test
  void theWarningUsesThePolicysNames() {
    try (TrainingSession session =
        new TrainingSession(objective, data, new RequestedSteps(null, 1e-9, null, null), 1)) {
      session.fit(ASYNC, SETTINGS, policy(false), ProgressListener.SILENT);
    }

    assertThat(warnings)
        .singleElement()
        .asString()
        .endsWith("increase my budget, or leave my steps unset for automatic scaling and steps");
  }
}
