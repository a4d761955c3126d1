package dev.triptych.report;

import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class CauseTest {
  private static Verdict verdict(HandMade... runs) {
    return Verdict.of(HandMade.file(null, 0.0, runs));
  }

  @Test
  void waitingThatBothModesShareIsNotTheCause() {
    HandMade sync =
        run("sync", 1, .5, .1, .01)
            .algorithm("lbfgs")
            .settings(Map.of("sync-algorithm", "lbfgs"))
            .timeline(1.8, 0, 1.2);
    HandMade gossip =
        run("gossip", 1, .01).settings(Map.of("optimizer", "adagrad")).timeline(.6, 0, .4);

    assertThat(verdict(sync, gossip).reason())
        .contains(
            "more passes (3 versus 1)",
            "The optimizer decided",
            "gossip ran AdaGrad, and sync ran L-BFGS")
        .doesNotContain("waiting");
  }

  @Test
  void theLargestDifferenceIsNamedRatherThanTheLargestCost() {
    assertThat(
            verdict(
                    run("async", 9, .01).timeline(5, 4, 0),
                    run("gossip", 5, .01).timeline(4.9, .1, 0))
                .reason())
        .endsWith("because of communication (4 s versus 100 ms per pass).");
  }

  @Test
  void modelParallelismIsComparedWithTheWinnerEvenIfItIsNotTheRunnerUp() {
    Verdict verdict =
        verdict(
            run("async", 1, .01).timeline(1, 0, 0),
            run("sync", 4, .01).settings(Map.of("aggregation", "all-reduce")).timeline(4, 0, 0),
            run("sync", 8, .01)
                .settings(Map.of("parallelism", "model"))
                .counters(Map.of("partitioningMicros", 2_500_000L))
                .timeline(1, 7, 0));

    assertThat(verdict.reason())
        .contains(
            "sync model-parallel took eight times as long as async, mainly because of communication");
    assertThat(verdict.finding().text()).endsWith("sent 1 kB per pass, and data parallelism 1 kB.");
    assertThat(verdict.notes())
        .anyMatch(note -> note.contains("partitioned the columns, in 2.5 s"));
  }

  @Test
  void recoveriesAndMissingRowsAreNoted() {
    Verdict verdict =
        verdict(
            run("sync", 1, .01).settings(Map.of("restarts", "1")),
            run("async", 2, .01).settings(Map.of("underrepresented-workers", "[3]")));

    assertThat(verdict.notes())
        .anyMatch(note -> note.startsWith("The sync run recovered from lost tasks"))
        .anyMatch(note -> note.startsWith("During async the workers [3] were lost for too long"));
  }

  @Test
  void schedulingAndTheDriversUpdatesAreNotCommunication() {
    HandMade jobs =
        run("sync", 10, .01)
            .settings(Map.of("sync-algorithm", "lbfgs"))
            .timeline(2, 8, 0)
            .counters(Map.of("schedulingMicros", 5_000_000L, "driverMicros", 1_000_000L));
    Verdict verdict = verdict(jobs, run("async", 3, .01).timeline(2, 1, 0));

    assertThat(verdict.reason()).endsWith("scheduling Spark tasks (5 s versus 0 s per pass).");
    assertThat(verdict.breakdown().rows().get(0).cells())
        .extracting(ResultTable.Cell::text)
        .containsExactly("1", "10 s", "3 s", "2 s", "–", "5 s", "scheduling");
  }

  @Test
  void waitingForASharedCoreCountsAsComputing() {
    RunsFile file =
        HandMade.file(
            new RunsFile.Environment("local[2]", 2),
            null,
            0.0,
            run("sync", 5, .01).workers(4, 2, 3));

    assertThat(Verdict.of(file).contests().get(0).entries().get(0).spent())
        .isEqualTo(new Breakdown(4, 0, 1, 0));
  }

  @Test
  void throttlingIsStatedBesideEveryTime() {
    Map<String, String> paced = Map.of("stragglers", "every pass >= 190.0 ms");
    Verdict verdict =
        verdict(
            run("sync", 1, .01).settings(paced).timeline(1, 0, 0),
            run("async", 2, .01).settings(paced));

    assertThat(
            List.of(
                verdict.headline(),
                verdict.reason(),
                verdict.contests().get(0).title(),
                verdict.breakdown().caption(),
                verdict.conditions()))
        .allMatch(text -> text.contains("throttled to 190 ms per pass"));
  }
}
