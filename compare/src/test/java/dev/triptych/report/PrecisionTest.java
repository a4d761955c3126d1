package dev.triptych.report;

import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class PrecisionTest {
  private static String precision(Long testRows, HandMade... runs) {
    RunsFile file = HandMade.file(null, 0.0, runs);
    RunsFile.Data data = new RunsFile.Data("a", 100, 10, 500, testRows, Map.of());
    return Verdict.of(new RunsFile(null, null, file.problem(), data, file.runs())).precision();
  }

  @Test
  void anotherWinnerAtHigherPrecisionIsNamed() {
    HandMade sync = run("sync", 2, .01, .001);

    assertThat(precision(null, sync, run("gossip", 1, .01, .005)))
        .startsWith(
            "The winner depends on the precision: sync is faster to 0.1% (4 s). Add --holdout");
    assertThat(precision(null, sync, run("gossip", 1, .01, .001))).isEmpty();
  }

  @Test
  void theTestMetricIsJudgedByItsStandardError() {
    HandMade sync = run("sync", 1, .1, .01, .001).tested(.7, .79, .8);
    HandMade gossip = run("gossip", .5, .1, .01, .005);

    // sqrt(0.8 * 0.2 / n) is 0.04 for 100 rows and 0.004 for 10,000.
    assertThat(precision(100L, sync, gossip))
        .contains("accuracy is 0.79 at 1% and 0.8 at 0.1%", "within", "(0.040)");
    assertThat(precision(10_000L, sync, gossip)).contains("beyond", "(0.0040)");
  }

  @Test
  void runsThatWereToldToStopEarlyDoNotLoseAtTheFinestLevel() {
    HandMade sync = run("sync", 2, .01, .001).stoppedAt(.001);
    HandMade early = run("gossip", 1, .01).stoppedAt(.01);

    assertThat(precision(null, sync, early)).isEmpty();
    assertThat(Verdict.of(HandMade.file(null, 0.0, sync, early)).notes())
        .contains("The modes were not compared at 0.1%.");
    assertThat(
            precision(
                null,
                sync,
                early,
                run("gossip", 1, .01).stoppedAt(.01).seed(3),
                run("gossip", 1, .01, .001).stoppedAt(.001).seed(2)))
        .isEmpty();
  }
}
