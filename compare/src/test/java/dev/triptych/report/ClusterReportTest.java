package dev.triptych.report;

import static dev.triptych.report.HandMade.file;
import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.LinkBytes;
import dev.triptych.report.RunsFile.Run;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClusterReportTest {
  private static final RunsFile.Environment CLUSTER = new RunsFile.Environment("yarn", 8);

  @Test
  void theTableHasTheTrafficUntilTheLevel() {
    Map<String, Long> counters =
        Map.of(
            LinkBytes.TOTAL,
            8_000_000L,
            LinkBytes.BUSIEST,
            6_000_000L,
            LinkBytes.DRIVER,
            6_000_000L);
    Verdict verdict =
        Verdict.of(
            file(
                CLUSTER,
                null,
                0.0,
                run("async", 1, .01, .001).counters(counters),
                run("mllib", 1, .01)));

    assertThat(verdict.table().columns()).endsWith("Between executors", "Busiest link");
    assertThat(verdict.table().rows().get(0).cells())
        .extracting(ResultTable.Cell::text)
        .endsWith("4 MB", "3 MB (driver)");
    assertThat(verdict.table().rows().get(1).cells())
        .extracting(ResultTable.Cell::text)
        .endsWith("–", "–");
    assertThat(verdict.notes()).noneMatch(note -> note.contains("network"));
  }

  @Test
  void oneJvmHasMeasuredNoNetwork() {
    assertThat(
            Verdict.of(
                    file(new RunsFile.Environment("local[2]", 2), null, 0.0, run("sync", 1, .01)))
                .notes())
        .contains("All workers ran in one JVM, so no network was measured.");
  }

  @Test
  void aMetricStandsBesideThatOfAConstant() {
    Verdict verdict =
        Verdict.of(
            file(
                null, 0.0, run("sync", 1, .01).accuracy(0.8).setting(Run.CONSTANT_METRIC, "0.76")));

    assertThat(verdict.table().columns()).endsWith("Final test accuracy (constant: 0.76)");
  }

  @Test
  void aSweepSaysWhereWorkersStopPaying() {
    SweepReport report = new SweepReport("a9a", "workers");
    report.add(
        1,
        file(CLUSTER, null, 0.0, run("sync", 8, .01), run("async", 8, .01), run("gossip", 8, .01)));
    report.add(
        2,
        file(CLUSTER, null, 0.0, run("sync", 5, .01), run("async", 7, .01), run("gossip", 9, .01)));
    report.add(
        4,
        file(
            CLUSTER,
            null,
            0.0,
            run("sync", 4.5, .01),
            run("async", 2.5, .01),
            run("gossip", 1, .5)));

    assertThat(report.inWords())
        .startsWith("Seconds to 1% relative suboptimality, by workers")
        .contains(
            "sync: adding workers stops paying at 2, with a speed-up of 1.6 (ideal: 2).",
            "async: adding workers still pays at 4, with a speed-up of 3.2 (ideal: 4).",
            "gossip: more workers than 1 do not pay.");
  }

  @Test
  void aSweepWithoutAnOptimumTimesAllValuesToOneLevel() {
    SweepReport report = new SweepReport("a9a", "workers");
    report.add(1, file(null, null, run("sync", 1, .5, .1)));
    report.add(2, file(null, null, run("sync", 3, .5)));

    assertThat(report.inWords()).containsPattern("sync +1 +3");
  }
}
