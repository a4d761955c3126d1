package dev.triptych.report;

import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.report.RunsFile.Run;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/** Sync minimizes the objective sooner, and async predicts better. */
class HeldOutVerdictTest {
  private static Verdict verdict(String ranking) {
    HandMade[] runs = {
      run("sync", 1, .1, .01, .001).heldOut(.7, .6, .65),
      run("async", 2, .3, .2, .01).heldOut(.6, .5, .55)
    };
    if (ranking != null) {
      Arrays.stream(runs).forEach(run -> run.setting(Run.RANKED_BY, ranking));
    }
    return Verdict.of(RunsJson.read("f", ReportFiles.json(HandMade.file(null, 0.0, runs))));
  }

  @Test
  void theObjectiveRanksByDefaultAndAnotherWinnerIsNamed() {
    Verdict verdict = verdict(null);

    assertThat(verdict.headline()).startsWith("Use sync: it reached 1%");
    assertThat(verdict.precision())
        .isEqualTo(
            "The held-out rows name another winner: async reached a held-out loss of 0.515 first, in 3.7 s.");
  }

  @Test
  void aModeThatFitsBetterAndPredictsWorseHasOverfit() {
    Verdict verdict = verdict(Run.NEAR_BEST);

    assertThat(verdict.headline())
        .isEqualTo("Use async: it reached a held-out loss of 0.515 first, in 3.7 s.");
    assertThat(verdict.reason())
        .isEqualTo(
            "sync did not get there because it overfit: its objective fell to 0.001, below async's 0.215, but its best held-out loss was 0.6.");
    assertThat(verdict.precision())
        .startsWith("The training objective names another winner: sync reached 1%");
    assertThat(verdict.notes())
        .contains("The level is near the best held-out loss of any run, 0.5.");
  }

  @Test
  void oneLuckyRunDoesNotLeaveTheRankingEmpty() {
    HandMade[] runs = {
      run("sync", 1, .1).heldOut(.5),
      run("sync", 1, .1).heldOut(.6).seed(2),
      run("async", 1, .1).heldOut(.7)
    };
    Arrays.stream(runs).forEach(run -> run.setting(Run.RANKED_BY, Run.NEAR_BEST));

    assertThat(Verdict.of(HandMade.file(null, null, runs)).headline())
        .startsWith("Use sync: it reached a held-out loss of 0.6 first");
  }

  @Test
  void aScoreIsReachedFromBelow() {
    assertThat(verdict("auc=0.675").headline())
        .isEqualTo(
            "Undecided: sync reached a held-out AUC of 0.675 in 1.5 s, but async took 2 s. --seeds 9 should settle it.");
    assertThat(verdict("auc=0.9").headline())
        .isEqualTo("No mode reached a held-out AUC of 0.9; async was closest with 0.75.");
  }

  @Test
  void aModeThatRanOutOfTimeWhileImprovingHasNotOverfit() {
    HandMade[] runs = {
      run("sync", 9, .1, .01, .001)
          .heldOut(.7, .6, .52)
          .outOfTime()
          .setting(Run.RANKED_BY, Run.NEAR_BEST),
      run("async", 2, .3, .2, .01).heldOut(.6, .5, .55).setting(Run.RANKED_BY, Run.NEAR_BEST)
    };

    assertThat(Verdict.of(HandMade.file(null, 0.0, runs)).reason())
        .startsWith("sync did not get there within 27 s");
  }
}
