package dev.triptych.report;

import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.report.RunsFile.Question;
import org.junit.jupiter.api.Test;

class TwoQuestionsTest {
  private static HandMade asked(Question question, HandMade run) {
    return run.setting(Question.SETTING, question.optionName())
        .setting("optimizer", "averaged-adagrad");
  }

  private static HandMade lbfgs() {
    return asked(Question.BEST_EFFORT, run("sync", 1, .1, .01))
        .algorithm("lbfgs")
        .setting("sync-algorithm", "lbfgs")
        .phases("warm-start", "main")
        .timeline(1, 0, 0);
  }

  private static HandMade async() {
    return asked(Question.BOTH, run("async", 4, .1, .01)).algorithm("asp").timeline(1, 3, 0);
  }

  private static HandMade syncSgd(double secondsPerPass) {
    return asked(Question.SAME_OPTIMIZER, run("sync", secondsPerPass, .1, .01)).timeline(1, 0, 0);
  }

  private static Verdict verdict(HandMade... runs) {
    return Verdict.of(HandMade.file(null, 0.0, runs));
  }

  @Test
  void theHeadlineFollowsTheDefaultPlansEvenIfASharedOptimizerIsFaster() {
    Verdict verdict = verdict(lbfgs(), async(), syncSgd(.25));

    assertThat(verdict.headline())
        .isEqualTo("Use sync: it reached 1% relative suboptimality first, in 2 s.");
    assertThat(verdict.contests())
        .extracting(Contest::title)
        .containsExactly("Best effort", "Same optimizer");
    assertThat(verdict.answers().get(1))
        .startsWith("With the same optimizer, sync was fastest. async took 16 times as long");
  }

  @Test
  void theOptimizerIsTheReasonOnlyIfSharingOneClosesTheGap() {
    assertThat(verdict(lbfgs(), async(), syncSgd(1)).reason())
        .contains("because of communication")
        .doesNotContain("optimizer");
    assertThat(verdict(lbfgs(), async(), syncSgd(4)).reason())
        .endsWith(
            "The optimizer decided this rather than the architecture: sync ran local AdaGrad, then L-BFGS, and async ran AdaGrad.");
  }

  @Test
  void theTableNamesWhatRanAndWhatAStragglerCosts() {
    String slow = "worker 3: 5.0x";
    HandMade inWarmStart =
        asked(Question.BEST_EFFORT, run("sync", 3, .01, .001))
            .algorithm("lbfgs")
            .phases("warm-start", "main");
    Verdict verdict =
        verdict(
            inWarmStart,
            async(),
            syncSgd(2),
            asked(Question.BOTH, run("async", 6, .1, .01))
                .algorithm("asp")
                .setting("stragglers", slow),
            syncSgd(6).setting("stragglers", slow));

    assertThat(
            verdict.table().lines().stream()
                .skip(1)
                .map(line -> line.strip().replaceAll(" {2,}", "|")))
        .containsExactly(
            "Optimizer|Time|Passes|Updates|Per pass|Simulated straggler",
            "Best effort|sync|local AdaGrad|3 s|1|–|3 s|–",
            "async|AdaGrad|8 s|2|–|4 s|12 s (1.5×)",
            "Same optimizer|sync|AdaGrad|4 s|2|20|2 s|12 s (3×)",
            "async|AdaGrad|8 s|2|20|4 s|12 s (1.5×)");
  }

  @Test
  void runsThatAllShareTheirStepsAnswerOneQuestion() {
    Verdict verdict = verdict(asked(Question.BOTH, run("sync", 1, .01)), async());

    assertThat(verdict.contests()).extracting(Contest::title).containsExactly("Same optimizer");
    assertThat(verdict.headline()).startsWith("Use sync:");
  }

  @Test
  void noLevelIsInterpolatedFromTheStart() {
    assertThat(verdict(run("sync", 1, 0), run("async", 1, .02, 0)).contests().get(0).entries())
        .extracting(Contest.Entry::seconds)
        .containsExactly(1.0, 1.5);
  }

  @Test
  void theMedianIsARunThatCanBeDrawn() {
    Contest.Entry entry =
        verdict(run("sync", 3, .01), run("sync", 1, .01).seed(2))
            .contests()
            .get(0)
            .entries()
            .get(0);

    assertThat(entry.run()).isZero();
    assertThat(entry.seconds()).isEqualTo(3);
  }
}
