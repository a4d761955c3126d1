package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.testing.SparkSessions;
import java.util.List;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Test;

class LiveValidationIT {
  private static List<Double> losses(TrainingRun run) {
    return run.trace().stream()
        .map(TracePoint::validation)
        .map(result -> result == null ? null : result.loss())
        .toList();
  }

  @Test
  void checksDuringAsyncTrainingSeeTheWeightsOfEachEpoch() {
    Dataset<Row> rows = PairwiseClicks.rows(SparkSessions.local(), 20_000, 1);
    FMClassifier machine = PairwiseClicks.machine("async").setNumReplicas(1);

    TrainingRun run = RunSummary.of(machine.fit(rows)).run();

    assertThat(run.trace().stream().limit(5).map(point -> Math.round(10 * point.epochs())))
        .containsExactly(0L, 10L, 20L, 30L, 40L);
    assertThat(run.last().epochs()).isLessThan(50);
    assertThat(losses(RunSummary.of(machine.fit(rows)).run())).isEqualTo(losses(run));
  }
}
