package dev.triptych.report;

import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.report.RunsFile.Protocol;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The verdict names the algorithm that reached the level, which the settings may not. */
class PhaseVerdictTest {
  private static final String WARM = "warm-start";
  private static final String MAIN = "main";
  private static final String IN_WARM_START =
      "sync reached 1% relative suboptimality during the warm start, before any L-BFGS step:"
          + " workers ran AdaGrad locally and averaged their weights after each pass.";

  private static HandMade lbfgs(double... objectives) {
    return run("sync", 1, objectives)
        .algorithm("lbfgs")
        .settings(Map.of("sync-algorithm", "lbfgs"));
  }

  private static HandMade slowGossip() {
    return run("gossip", 1, .5, .4, .3, .2, .1, .05, .02, .01)
        .settings(Map.of("optimizer", "adagrad"));
  }

  private static RunsFile file(HandMade... runs) {
    RunsFile file = HandMade.file(null, 0.0, runs);
    Protocol protocol =
        new Protocol(Protocol.COMPLETE, null, null, false, List.of(), "like for like", Map.of());
    return new RunsFile(
        RunsFile.SCHEMA, null, null, file.problem(), file.data(), protocol, file.runs(), null);
  }

  @Test
  void lbfgsIsNotCreditedForALevelReachedInTheWarmStart() {
    RunsFile file = file(lbfgs(.1, .01, .001).phases(WARM, WARM, MAIN), slowGossip());

    assertThat(Verdict.of(file).reason()).endsWith("more passes (8 versus 2). " + IN_WARM_START);
    assertThat(Verdict.of(file).commands()).isEmpty();
    assertThat(Advice.of(file).reason()).endsWith(IN_WARM_START).doesNotContain("optimizer");
  }

  @Test
  void lbfgsSharesTheCreditWithItsWarmStart() {
    Verdict verdict = Verdict.of(file(lbfgs(.1, .02, .01).phases(WARM, WARM, MAIN), slowGossip()));

    assertThat(verdict.reason())
        .endsWith("sync ran local AdaGrad, then L-BFGS, and gossip ran AdaGrad.");
    assertThat(verdict.commands())
        .extracting(Verdict.Snippet::text)
        .containsExactly("like for like");
  }

  @Test
  void lbfgsIsNotBlamedForARunThatEndedInTheWarmStart() {
    Verdict verdict =
        Verdict.of(file(lbfgs(.5, .2, .1).phases(WARM, WARM, WARM), run("gossip", 1, .01)));

    assertThat(verdict.reason()).endsWith("more passes (over 3 versus 1).");
  }

  @Test
  void theWarmStartIsNamedInATie() {
    Verdict verdict = Verdict.of(file(lbfgs(.01).phases(WARM), run("gossip", 1, .01)));

    assertThat(verdict.reason()).isEqualTo(IN_WARM_START);
  }

  @Test
  void theMedianSeedDecidesRatherThanTheLongestRun() {
    Verdict verdict =
        Verdict.of(
            file(
                lbfgs(.1, .01).phases(WARM, WARM).seed(1),
                lbfgs(.1, .02, .01).phases(WARM, WARM, MAIN).seed(2),
                lbfgs(.1, .01, .001, .0001).phases(WARM, WARM, MAIN, MAIN).seed(3)));

    assertThat(verdict.reason()).isEqualTo(IN_WARM_START);
  }

  @Test
  void modelParallelismLacksOnlyWhatTheWinnerUsed() {
    HandMade model =
        slowGossip().settings(Map.of("sync-algorithm", "lbfgs", "parallelism", "model"));

    assertThat(Verdict.of(file(lbfgs(.01).phases(WARM), model)).reason())
        .endsWith("It also lacks the warm start, which needs whole rows.");
  }

  @Test
  void refinementIsNamedAndDoesNotSeparateSeeds() {
    Verdict verdict = Verdict.of(file(refined(1, "7 passes"), refined(2, "9 passes")));

    assertThat(verdict.reason())
        .isEqualTo(
            "async reached 1% relative suboptimality only during the refinement with synchronous L-BFGS.");
    assertThat(verdict.notes()).contains("Each mode ran for at most 5 epochs, plus refinement.");
  }

  private static HandMade refined(long seed, String refinement) {
    return run("async", 1, .1, .001)
        .phases(MAIN, "refinement")
        .seed(seed)
        .settings(Map.of("epochs", "5", "refinement", refinement));
  }
}
