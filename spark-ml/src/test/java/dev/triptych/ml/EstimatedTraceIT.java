package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.training.Phase;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.testing.SparkSessions;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EstimatedTraceIT {
  private static RunSummary fit(Dataset<Row> rows, String mode, long seed) {
    return RunSummary.of(
        new LogisticRegression().setRegParam(0.1).setMode(mode).setSeed(seed).fit(rows));
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void aRefinedFitEndsAtTheExactMinimumAndCorrectsItsEstimates(long seed) {
    Dataset<Row> rows = PairwiseClicks.rows(SparkSessions.local(), 20_000, 1);
    double minimum = fit(rows, "sync", seed).run().finalObjective();

    RunSummary summary = fit(rows, "gossip", seed);

    TrainingRun run = summary.run();
    assertThat(summary.plan().toString()).contains("1 row in 9 until the refinement");
    assertThat(run.finalObjective()).isCloseTo(minimum, withinPercentage(0.001));
    TracePoint handover =
        run.trace().stream()
            .filter(point -> run.plan().phaseOf(point) == Phase.MAIN)
            .reduce((earlier, later) -> later)
            .orElseThrow();
    assertThat(handover.objective()).isBetween(minimum, 1.002 * minimum);
  }
}
