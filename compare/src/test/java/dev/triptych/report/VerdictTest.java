package dev.triptych.report;

import static dev.triptych.report.HandMade.file;
import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;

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
        .isEqualTo("async reached 1% relative suboptimality first, in 2 s.");
    assertThat(verdict.contests().get(0).entries())
        .extracting(Contest.Entry::result)
        .containsExactly("8 s", "2 s", "99 ms");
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
    assertThat(first(tie)).containsExactly("sync", "async");
  }

  @Test
  void notReachedIsAResult() {
    Verdict verdict = Verdict.of(file(null, 0.0, run("sync", 1, .01), run("gossip", 2, .5, .3)));

    assertThat(verdict.headline()).startsWith("sync reached 1%");
    assertThat(verdict.contests().get(0).entries().get(1).result()).isEqualTo("not within 4 s");
    assertThat(verdict.reason())
        .startsWith("On homogeneous workers, gossip did not reach the target within 4 s");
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
        .isEqualTo("Use sync on homogeneous workers, but async with one worker five times slower.");
    assertThat(verdict.reason())
        .isEqualTo(
            "With one worker five times slower, sync took two times as long as async: a pass took 5 s"
                + " versus 2.5 s, mainly because of waiting for the slowest worker (3.9 s versus 0 s).");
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

    assertThat(verdict.headline())
        .isEqualTo(
            "Use async: it was fastest on homogeneous workers and with one worker five times slower.");
  }

  @Test
  void aTargetOfTheUserIsTheOnlyLevel() {
    Verdict verdict = Verdict.of(file(0.5, 0.0, run("sync", 1, .5), run("async", 3, .4)));

    assertThat(verdict.levels()).extracting(Level::objective).containsExactly(0.5);
    assertThat(verdict.headline()).isEqualTo("sync reached the target F ≤ 0.5 first, in 1 s.");
  }

  @Test
  void withoutAnOptimumTheLowestObjectiveOfAnyRunStandsForIt() {
    Verdict verdict = Verdict.of(file(null, null, run("sync", 1, .5, .3), run("async", 1, .6, .4)));

    assertThat(verdict.headline())
        .startsWith("sync reached 1% suboptimality relative to the best run first");
  }

  @Test
  void runsThatNeverImproveHaveNoWinner() {
    assertThat(Verdict.of(file(null, 0.0, run("sync", 1, 1.5))).headline())
        .startsWith("No run improved on the initial objective.");
    assertThat(Verdict.of(file(null, 0.0, run("sync", 1, 90).divergedAt(7))).headline())
        .startsWith("sync diverged at update 7.");
    assertThat(Verdict.of(file(null, 0.0, run("sync", 1, .5), run("async", 1, .6))).headline())
        .isEqualTo("No run reached 1% relative suboptimality; sync was closest with F = 0.5.");
  }

  private static List<String> first(HandMade... runs) {
    return Verdict.of(file(null, 0.0, runs)).contests().get(0).first();
  }
}
