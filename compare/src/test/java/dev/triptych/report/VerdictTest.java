package dev.triptych.report;

import static dev.triptych.report.HandMade.file;
import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.report.RunsFile.Protocol;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Runs start at F = 1; where F* = 0 the level of 1 % is F = 0.01. */
class VerdictTest {
  private static final Map<String, String> SLOW = Map.of("stragglers", "worker 3: 5.0x");

  @Test
  void theFirstToComeWithinOnePercentIsNamed() {
    Verdict verdict =
        Verdict.of(
            file(
                null, 0.0, run("sync", 4, .5, .01), run("async", 1, .5, .01), run("mllib", .1, 0)));

    assertThat(verdict.headline())
        .isEqualTo("Use async: it reached 1% relative suboptimality first, in 2 s.");
    assertThat(verdict.contests().get(0).entries())
        .extracting(Contest.Entry::result)
        .containsExactly("8 s", "2 s", "100 ms");
  }

  /** The level is the problem's: what a run does afterwards, or another run, does not matter. */
  @Test
  void shorterRunsAndWorseRivalsLeaveTheWinner() {
    HandMade[] whole = {
      run("sync", 2, .5, .01, .001, .0001), run("gossip", 1, .5, .2, .05, .02, .009, .008)
    };
    HandMade[] cut = {run("sync", 2, .5, .01), run("gossip", 1, .5, .2, .05, .02, .009)};
    HandMade[] more = {whole[0], whole[1], run("async", 1, .9, .8)};

    assertThat(first(whole)).containsExactly("sync", "gossip");
    assertThat(first(cut)).isEqualTo(first(whole));
    assertThat(first(more)).isEqualTo(first(whole));
  }

  @Test
  void oneRunTellsNoDifferenceOfLessThanHalf() {
    assertThat(first(run("sync", 1, .01), run("async", 1.49, .01))).hasSize(2);
    assertThat(first(run("sync", 1, .01), run("async", 1.51, .01))).containsExactly("sync");
  }

  @Test
  void seedsArePairsAndATieIsAResult() {
    HandMade[] clear = {
      run("sync", 1, .01).seed(1), run("async", 1.2, .01).seed(1),
      run("sync", 2, .01).seed(2), run("async", 2.3, .01).seed(2),
      run("sync", 3, .01).seed(3), run("async", 3.9, .01).seed(3),
    };
    HandMade[] tie = {
      run("sync", 1, .01).seed(1), run("async", 1.2, .01).seed(1),
      run("sync", 2, .01).seed(2), run("async", 1.9, .01).seed(2),
      run("sync", 3, .01).seed(3), run("async", 3.9, .01).seed(3),
    };

    assertThat(first(clear)).containsExactly("sync");
    assertThat(first(tie)).containsExactly("async", "sync");
    assertThat(Verdict.of(file(null, 0.0, clear)).contests().get(0).entries().get(0).spread())
        .isEqualTo("1 s to 3 s in 3 runs");
    assertThat(Verdict.of(file(null, 0.0, clear)).reason())
        .startsWith("async took 1.1 times as long as sync (1.1 to 1.3, seed by seed)");
  }

  @Test
  void aRangeOfRatiosSaysThatItOmitsUnpairedRuns() {
    HandMade[] runs = {
      run("sync", 2, .01).seed(1), run("async", 8, .01).seed(1),
      run("sync", 1, .01).seed(2), run("async", 6, .01).seed(2),
      run("sync", 1, .01).seed(3),
    };

    assertThat(Verdict.of(file(null, 0.0, runs)).reason())
        .contains("(4 to 6 on the seeds that both ran)");
  }

  @Test
  void equalRatiosAreNoRange() {
    HandMade[] runs = {
      run("sync", 2, .01).seed(1), run("async", 8, .01).seed(1),
      run("sync", 1, .01).seed(2), run("async", 4, .01).seed(2),
    };

    assertThat(Verdict.of(file(null, 0.0, runs)).reason()).contains("(4, seed by seed)");
  }

  @Test
  void anErraticModeDoesNotTieFromBehindOneThatLost() {
    HandMade[] runs = {
      run("sync", 1, .01).seed(1), run("gossip", 1.3, .01).seed(1), run("async", 0.9, .01).seed(1),
      run("sync", 1, .01).seed(2), run("gossip", 1.3, .01).seed(2), run("async", 1.5, .01).seed(2),
      run("sync", 1, .01).seed(3), run("gossip", 1.3, .01).seed(3), run("async", 2.0, .01).seed(3),
    };

    assertThat(first(runs)).containsExactly("sync");
  }

  @Test
  void notReachedIsAResult() {
    Verdict verdict = Verdict.of(file(null, 0.0, run("sync", 1, .01), run("gossip", 2, .5, .3)));

    assertThat(verdict.headline()).startsWith("Use sync: it reached 1%");
    assertThat(verdict.contests().get(0).entries().get(1).result()).isEqualTo("not within 4 s");
    assertThat(verdict.reason()).startsWith("gossip did not get there within 4 s");
  }

  @Test
  void reachedMeansStaysThere() {
    assertThat(first(run("sync", 1, .009, .5, .4, .009), run("async", 2, .009, .008)))
        .containsExactly("async");
  }

  @Test
  void whoIsFirstMayDependOnSlowWorkers() {
    Verdict verdict =
        Verdict.of(
            file(
                null,
                0.0,
                run("sync", 1, .01).timeline(.8, .1, .1),
                run("async", 2, .01).timeline(1.9, .1, 0),
                run("sync", 5, .01).settings(SLOW).timeline(1, .1, 3.9),
                run("async", 2.5, .01).settings(SLOW).timeline(2.4, .1, 0)));

    assertThat(verdict.headline())
        .isEqualTo("Use sync: it reached 1% relative suboptimality first, in 1 s.");
    assertThat(verdict.answers().get(1))
        .isEqualTo(
            "With a simulated straggler (five times slower), use async. sync took two times as long as async,"
                + " mainly because of waiting for other workers (3.9 s versus 0 s per pass).");
  }

  @Test
  void aModeThatWasStoppedEarlyHasNotLostWithAStraggler() {
    Verdict verdict =
        Verdict.of(
            file(
                null,
                0.0,
                run("sync", 1, .01),
                run("async", 2, .01),
                run("sync", 0.1, .5).settings(SLOW).outOfTime(),
                run("async", 2.5, .01).settings(SLOW)));

    assertThat(verdict.answers().get(1))
        .endsWith("slower), async led, but the time limit stopped sync too early to tell.");
    assertThat(verdict.table().rows().stream().flatMap(row -> row.cells().stream()))
        .filteredOn(ResultTable.Cell::best)
        .extracting(ResultTable.Cell::text)
        .containsExactly("1 s");
  }

  @Test
  void whoIsFirstOnAllWorkersIsRecommended() {
    Verdict verdict =
        Verdict.of(
            file(
                null,
                0.0,
                run("sync", 2, .01),
                run("async", 1, .01),
                run("sync", 5, .01).settings(SLOW),
                run("async", 1, .01).settings(SLOW)));

    assertThat(verdict.headline()).startsWith("Use async:");
    assertThat(verdict.answers().get(1))
        .isEqualTo("With a simulated straggler (five times slower), async was also fastest.");
  }

  @Test
  void aTargetOfTheUserIsTheOnlyLevel() {
    Verdict verdict = Verdict.of(file(0.5, 0.0, run("sync", 1, .5), run("async", 3, .4)));

    assertThat(verdict.levels()).extracting(Level::objective).containsExactly(0.5);
    assertThat(verdict.headline())
        .isEqualTo("Use sync: it reached the target F ≤ 0.5 first, in 1 s.");
  }

  @Test
  void withoutAnOptimumTheLowestObjectiveOfAnyRunStandsForIt() {
    Verdict verdict = Verdict.of(file(null, null, run("sync", 1, .5, .3), run("async", 1, .6, .4)));

    assertThat(verdict.headline())
        .startsWith("Use sync: it reached 1% suboptimality relative to the best run first");
  }

  @Test
  void runsThatNeverImproveHaveNoWinner() {
    assertThat(Verdict.of(file(null, 0.0, run("sync", 1, 1.5))).headline())
        .startsWith("No run improved on the initial objective.");
    assertThat(Verdict.of(file(null, 0.0, run("sync", 1, 90).divergedAt(7))).headline())
        .startsWith("sync diverged at update 7.");
    assertThat(Verdict.of(file(null, 0.0, run("sync", 1, .5), run("async", 1, .6))).headline())
        .isEqualTo("No mode reached 1% relative suboptimality; sync was closest with F = 0.5.");
  }

  @Test
  void theClosestModeIsTheOneWithTheBestFinalObjective() {
    Verdict verdict =
        Verdict.of(
            file(null, 0.0, run("sync", 1, .6, .5), run("async", 1, .3, .7), run("mllib", 1, .2)));

    assertThat(verdict.headline()).endsWith("sync was closest with F = 0.5.");
  }

  @Test
  void aStragglerDoesNotBreakATieOnTheRealWorkers() {
    Verdict verdict =
        Verdict.of(
            file(
                null,
                0.0,
                run("async", 1.4, .01),
                run("sync", 1, .01),
                run("async", 1.5, .01).settings(SLOW),
                run("sync", 5, .01).settings(SLOW)));

    assertThat(verdict.headline())
        .isEqualTo(
            "Undecided: sync reached 1% relative suboptimality in 1 s, but async took 1.4 s. --seeds 9 should settle it.");
    assertThat(verdict.answers().get(1)).contains("slower), use async.");
  }

  @Test
  void aModeThatIsFasterWithAStragglerIsCalledNoisy() {
    Verdict verdict =
        Verdict.of(
            file(
                null,
                0.0,
                run("async", 2, .01),
                run("sync", 1, .01),
                run("async", 1.5, .01).settings(SLOW),
                run("sync", 0.99, .01).settings(SLOW)));

    assertThat(verdict.notes())
        .filteredOn(note -> note.contains("suggests noise"))
        .singleElement()
        .asString()
        .startsWith("async took less time with a straggler than without");
  }

  @Test
  void aClearDifferenceSettlesAfterThreeRunsASmallOneAfterFiveAndAnExactTieAfterNine() {
    assertThat(List.of(isSettled(2, 2), isSettled(1.2, 4), isSettled(1, 8))).containsOnly(false);
    assertThat(List.of(isSettled(2, 3), isSettled(1.2, 5), isSettled(1, 9))).containsOnly(true);
  }

  private static boolean isSettled(double ratio, int seeds) {
    HandMade[] runs = new HandMade[2 * seeds];
    for (int seed = 0; seed < seeds; seed++) {
      runs[2 * seed] = run("sync", 1, .01).seed(seed);
      runs[2 * seed + 1] = run("async", ratio, .01).seed(seed);
    }
    return Verdict.of(file(null, 0.0, runs)).contests().get(0).entries().get(0).settled();
  }

  @Test
  void theTerminalStatesSamplingTheTimeLimitAndMissingModes() {
    RunsFile runs = file(null, 0.0, run("sync", 1, .01), run("async", 2, .01));
    Protocol protocol =
        new Protocol(
            Protocol.OUT_OF_TIME,
            300.0,
            "about 10 of 99 rows",
            false,
            List.of("gossip"),
            null,
            Map.of());
    RunsFile limited =
        new RunsFile(2, null, null, runs.problem(), runs.data(), protocol, runs.runs(), null);

    assertThat(String.join("\n", Verdict.of(RunsJson.read("f", ReportFiles.json(limited))).lines()))
        .contains(
            "a sample: about 10 of 99 rows",
            "limit of 5 min ended the comparison before",
            "no run finished: gossip");
  }

  @Test
  void withoutAnOptimumOneLuckySeedDoesNotLeaveTheRankingEmpty() {
    Verdict verdict =
        Verdict.of(
            file(
                null,
                null,
                run("sync", 1, .1),
                run("sync", 1, .15).seed(2),
                run("async", 3, .15),
                run("async", 3, .15).seed(2)));

    assertThat(verdict.headline())
        .startsWith("Use sync: it reached 10% suboptimality relative to the best run first");
  }

  @Test
  void aModeKeepsItsLabelBesideMllibAndWithoutItsSibling() {
    Map<String, String> slowRing =
        Map.of("aggregation", "all-reduce", "stragglers", "worker 3: 5.0x");
    Verdict verdict =
        Verdict.of(
            file(
                null,
                0.0,
                run("sync", 4, .01).settings(Map.of("aggregation", "tree")),
                run("sync", 1, .01).settings(Map.of("aggregation", "all-reduce")),
                run("mllib", 9, .01),
                run("sync", 5, .01).settings(slowRing)));

    assertThat(verdict.contests().get(1).first()).containsExactly("sync all-reduce");
  }

  @Test
  void aMissIsDescribedByARunThatMissed() {
    Verdict verdict =
        Verdict.of(
            file(
                null, 0.0, run("sync", 1, .01), run("async", 2, .01), run("async", 9, .5).seed(2)));

    assertThat(verdict.reason()).startsWith("async did not get there within 9 s");
    assertThat(verdict.table().rows().get(1).cells())
        .extracting(ResultTable.Cell::text)
        .endsWith("over 1", "over 10", "9 s");
  }

  @Test
  void aModeThatWasStoppedTooSoonIsNotPresentedAsBeaten() {
    HandMade sync = run("sync", 3, .01);
    String note = "async was stopped before the winner's time, so it could still be faster.";

    assertThat(Verdict.of(file(null, 0.0, sync, run("async", 2, .5).timeline(2, 0, 0))).notes())
        .contains(note);
    assertThat(Verdict.of(file(null, 0.0, sync, run("async", 4, .5).timeline(4, 0, 0))).notes())
        .doesNotContain(note);
  }

  private static List<String> first(HandMade... runs) {
    return Verdict.of(file(null, 0.0, runs)).contests().get(0).first();
  }
}
