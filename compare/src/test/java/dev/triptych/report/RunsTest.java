package dev.triptych.report;

import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.Decision;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.StalenessHistogram;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.training.TrainingRun.ExecutedPlan;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RunsTest {
  private static final StalenessHistogram STALENESS = new StalenessHistogram();

  static {
    STALENESS.add(0);
    STALENESS.add(2);
    STALENESS.add(2);
  }

  @Test
  void pointsThatAreNotFiniteAreLeftOutAndTheUpdateOfDivergenceStays() {
    Run run =
        Runs.of(training(Double.NaN, 100), 0.6, Map.of("accuracy", Double.NaN), null, null, null);

    assertThat(run.trace()).extracting(Point::objective).containsExactly(1.0, 0.5);
    assertThat(run.trace().get(1).testMetric()).isNull();
    assertThat(run.finalObjective()).isNull();
    assertThat(run.finalTestMetrics()).isEmpty();
    assertThat(run.stopReason()).isEqualTo("diverged");
    assertThat(run.divergedAtUpdate()).isEqualTo(2);
    assertThat(run.secondsToTarget()).isEqualTo(1);
    assertThat(run.staleness().histogram()).containsExactly(1L, 0L, 2L);
    assertThat(run.staleness().mean()).isEqualTo(4 / 3.0);
    assertThat(run.staleness().max()).isEqualTo(2);
  }

  @Test
  void aModeThatCountsNoBytesHasNone() {
    Run without = Runs.of(training(0.4, 0), null, Map.of(), null, null, null);
    Run with = Runs.of(training(0.4, 100), null, Map.of(), null, null, null);

    assertThat(without.bytesSent()).isNull();
    assertThat(without.trace()).extracting(Point::bytes).containsOnlyNulls();
    assertThat(without.secondsToTarget()).isNull();
    assertThat(with.trace()).extracting(Point::bytes).containsExactly(0L, 50L, 100L);
  }

  @Test
  void thePlanAndPhasesReachRunsJsonAndTraceCsv() {
    List<Decision> decisions =
        List.of(new Decision("Mode", "sync", "the default"), new Decision("Data", "3 rows", ""));
    ExecutedPlan plan =
        new ExecutedPlan(decisions, new TreeMap<>(Map.of(0L, Phase.WARM_START, 2L, Phase.MAIN)));
    RunsFile empty = HandMade.file(null, null, run("sync", 1));
    RunsFile file =
        new RunsFile(
            null,
            null,
            empty.problem(),
            empty.data(),
            List.of(
                Runs.of(training(0.4, 0).withPlan(plan), null, Map.of(), null, null, null),
                Runs.of(training(0.4, 0), null, Map.of(), null, null, null)));

    RunsFile read = RunsJson.read("runs.json", ReportFiles.json(file));

    assertThat(read).isEqualTo(file);
    assertThat(read.runs()).extracting(Run::plan).containsExactly(decisions, List.of());
    assertThat(read.runs().get(0).from("merged").plan()).isEqualTo(decisions);
    assertThat(TraceCsv.write(read).lines().map(line -> line.split(",", -1)[14]))
        .containsExactly("phase", "warm-start", "warm-start", "main", "", "", "");
  }

  @Test
  void labelsSayWhatTellsRunsOfOneModeApart() {
    assertThat(labels(run("sync", 1), run("async", 1))).containsExactly("sync", "async");
    assertThat(labels(run("async", 1).algorithm("asp"), run("async", 1).algorithm("bsp")))
        .containsExactly("async asp", "async bsp");
    assertThat(
            labels(
                run("sync", 1).settings(Map.of("step-size", "1")),
                run("gossip", 1),
                run("sync", 1).settings(Map.of("step-size", "2"))))
        .containsExactly("sync step-size 1", "gossip", "sync step-size 2");
    assertThat(labels(run("sync", 1).seed(4), run("sync", 1).seed(5)))
        .containsExactly("sync seed 4", "sync seed 5");
    assertThat(labels(run("sync", 1), run("sync", 1))).containsExactly("sync #1", "sync #2");
  }

  private static List<String> labels(HandMade... runs) {
    return Labels.of(List.of(runs).stream().map(HandMade::build).toList());
  }

  private static TrainingRun training(double lastObjective, long bytes) {
    return new TrainingRun(
        new TrainingRun.Description("async", "asp", Map.of(), 1, Map.of()),
        Double.isFinite(lastObjective) ? StopReason.COMPLETED : StopReason.DIVERGED,
        2L,
        new double[1],
        List.of(
            new TracePoint(new Progress(0, 0, 0, 0), 1, 0.5),
            new TracePoint(new Progress(1, 1, 0.5, bytes / 2), 0.5, Double.NaN, null, 0, List.of()),
            new TracePoint(new Progress(2, 2, 1, bytes), lastObjective, null, null, 2, List.of())),
        new TrainingRun.Totals(2, 2, bytes, bytes, STALENESS, Map.of()),
        new TrainingRun.Participants(List.of(), null, List.of()));
  }
}
