package dev.triptych.report;

import static dev.triptych.report.HandMade.file;
import static dev.triptych.report.HandMade.run;
import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.report.RunsFile.Protocol;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class DoubtTest {
  /** Sync takes 1 s with every seed. */
  private static HandMade[] pairs(double... asyncSeconds) {
    return IntStream.range(0, asyncSeconds.length)
        .boxed()
        .flatMap(
            seed ->
                Stream.of(
                    run("sync", 1, .01).seed(seed),
                    run("async", asyncSeconds[seed], .01).seed(seed)))
        .toArray(HandMade[]::new);
  }

  private static String headline(
      @Nullable String sample, List<String> unfinished, HandMade... runs) {
    RunsFile plain = file(null, 0.0, runs);
    Protocol protocol =
        new Protocol(Protocol.OUT_OF_TIME, 60.0, sample, false, unfinished, null, Map.of());
    return Verdict.of(
            new RunsFile(
                3, null, null, plain.problem(), plain.data(), protocol, plain.runs(), null))
        .headline();
  }

  private static String headline(HandMade... runs) {
    return headline(null, List.of(), runs);
  }

  @Test
  void twiceTheTimeWithOneLuckyRunIsNoTie() {
    assertThat(headline(pairs(2, 0.9, 2.1)))
        .isEqualTo(
            "Undecided: sync reached 1% relative suboptimality in 1 s, but async took 2 s. --budget 3m should settle it.");
  }

  @Test
  void enoughRunsOutweighALuckyOne() {
    assertThat(headline(pairs(2, 0.9, 2, 2, 2, 2, 2, 2, 2))).startsWith("Use sync:");
  }

  @Test
  void moreTimeDoesNotHelpOnABusyMachine() {
    assertThat(headline(pairs(2, 0.9, 2, 0.8, 2, 0.7, 2, 2, 2)))
        .startsWith("Undecided:")
        .endsWith("idle machine or with more rows.");
  }

  @Test
  void closeOrClearTimesAreAVerdict() {
    assertThat(headline(pairs(1.05, 0.98, 1.02))).startsWith("Use sync or async:");
    assertThat(headline(pairs(1.2, 0.9, 1.2, 1.3, 1.2, 1.2))).startsWith("Use sync or async:");
    assertThat(headline(pairs(1.2, 1.3, 1.2, 1.3, 1.2))).startsWith("Use sync:");
    assertThat(headline(pairs(3))).startsWith("Use sync:");
  }

  @Test
  void aModeThatRanOutOfTimeEarlyIsNotBeaten() {
    assertThat(headline(run("sync", 10, .01), run("gossip", 1, .5).outOfTime()))
        .endsWith("but gossip was stopped after 1 s. --budget 15m should settle it.");
    assertThat(headline(run("sync", 10, .01), run("gossip", 16, .5).outOfTime()))
        .startsWith("Use sync:");
    assertThat(headline(null, List.of("gossip"), pairs(3)))
        .endsWith("but gossip finished no run. --budget 2m should settle it.");
  }

  @Test
  void theRecommendationNeedsNoRunsWithTheSameOptimizer() {
    assertThat(headline(null, List.of("sync (same optimizer)"), pairs(3))).startsWith("Use sync:");
  }

  @Test
  void aLargerBudgetIsNotSuggestedForASample() {
    assertThat(headline("1 of 9 rows", List.of(), pairs(1.3)))
        .endsWith("--seeds 9 should settle it.");
  }
}
