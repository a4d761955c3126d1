package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.report.Question;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RoundPlannerTest {
  private static final Variant FAST =
      new Variant(Mode.SYNC, "tree", "sync", false, Question.BEST_EFFORT);
  private static final Variant CLOSE =
      new Variant(Mode.ASYNC, "socket", "async", false, Question.BOTH);
  private static final Variant SLOW =
      new Variant(Mode.GOSSIP, "dpsgd", "gossip", false, Question.BEST_EFFORT);
  private static final Variant SHARED = FAST.answering(Question.SAME_OPTIMIZER);
  private static final Map<String, Double> SECONDS =
      Map.of("sync", 1.0, "async", 1.05, "gossip", 10.0, SHARED.label(), 3.0);

  private final RoundPlanner planner =
      new RoundPlanner(
          Stream.of(FAST, CLOSE, SLOW, SHARED)
              .flatMap(each -> Stream.of(each, slowed(each)))
              .toList(),
          true);
  private final List<Round> rounds = new ArrayList<>();

  private static Variant slowed(Variant variant) {
    return new Variant(variant.mode(), variant.way(), variant.label(), true, variant.question());
  }

  /** Plays a comparison in which the close pair needs nine runs, and returns its duration. */
  private double play(double budget) {
    Map<Variant, RoundPlanner.Rank> ranks = new HashMap<>();
    double used = 0;
    for (Round round; (round = planner.next(ranks, budget - used)) != null; ) {
      rounds.add(round);
      for (Variant variant : round.variants()) {
        double ratio = SECONDS.get(variant.label());
        double seconds = ratio * (round.isDeep(variant) ? 2 : variant.slowed() ? 1.5 : 1);
        used += seconds;
        planner.record(variant, round.isDeep(variant), seconds);
        ranks.put(variant, new RoundPlanner.Rank(ratio, count(variant) >= (ratio > 2 ? 3 : 9)));
      }
    }
    return used;
  }

  private long count(Variant variant) {
    return rounds.stream().filter(round -> round.variants().contains(variant)).count();
  }

  @Test
  void withTimeToSpareOnlyTheCloseModesAreRepeatedUntilSettled() {
    play(10_000);

    assertThat(List.of(count(FAST), count(CLOSE), count(SLOW), count(slowed(SLOW))))
        .containsExactly(9L, 9L, 5L, 5L);
    assertThat(planner.isOutOfTime()).isFalse();
    assertThat(rounds)
        .map(Round::deep)
        .filteredOn(deep -> !deep.isEmpty())
        .hasSize(2)
        .containsOnly(List.of(FAST, CLOSE, SLOW));
    assertThat(rounds.subList(2, 5))
        .as("each mode starts a round")
        .map(round -> round.variants().get(0).label())
        .doesNotHaveDuplicates();
  }

  @Test
  void aStragglerRunsNextToItsControlInAlternatingOrder() {
    play(10_000);

    for (Variant control : List.of(FAST, CLOSE, SLOW, SHARED)) {
      assertThat(rounds.subList(2, 6))
          .map(
              round ->
                  round.variants().indexOf(slowed(control)) - round.variants().indexOf(control))
          .containsExactly(-1, 1, -1, 1);
    }
  }

  @Test
  void aShortBudgetGoesToTheContendersOnTheRealWorkers() {
    assertThat(play(22)).isLessThanOrEqualTo(22);

    assertThat(List.of(count(FAST), count(CLOSE), count(SLOW), count(slowed(FAST))))
        .containsExactly(5L, 5L, 1L, 0L);
    assertThat(planner.isOutOfTime()).isTrue();
  }

  @Test
  void aSkippedStragglerRunsBeforeATieIsRepeated() {
    Map<Variant, RoundPlanner.Rank> ranks = new HashMap<>();
    for (Variant variant : planner.next(ranks, 10).variants()) {
      planner.record(variant, false, 1);
      ranks.put(variant, new RoundPlanner.Rank(1, false));
    }
    // The time left covers two more rounds and nothing else, but they turn out to be short.
    assertThat(planner.next(ranks, 7).variants()).containsExactlyInAnyOrder(FAST, CLOSE, SLOW);
    ranks.keySet().forEach(variant -> planner.record(variant, false, 0.1));
    assertThat(planner.next(ranks, 6).variants())
        .contains(SHARED, slowed(FAST), slowed(CLOSE), slowed(SLOW));
  }

  @Test
  void theFinerLevelWaitsUntilTheRankingIsSettledIfTimeIsShort() {
    play(200);
    assertThat(planner.isOutOfTime()).isFalse();
    assertThat(rounds.stream().filter(round -> !round.deep().isEmpty()))
        .containsExactly(rounds.get(rounds.size() - 1));
  }

  @Test
  void runsThatWillStopAtTheLevelAreRepeatedAfterALongFirstRound() {
    Map<Variant, RoundPlanner.Rank> ranks = new HashMap<>();
    for (Variant variant : planner.next(ranks, 80).variants()) {
      planner.record(variant, false, 20);
      planner.shorten(variant, 0.05);
      ranks.put(variant, new RoundPlanner.Rank(1, false));
    }
    assertThat(planner.next(ranks, 13).variants()).containsExactlyInAnyOrder(FAST, CLOSE, SLOW);
  }

  @Test
  void aTieIsSettledBeforeTheStragglersThirdRun() {
    play(115);
    assertThat(List.of(count(FAST), count(SHARED), count(slowed(FAST))))
        .containsExactly(9L, 3L, 2L);
    assertThat(planner.isOutOfTime()).isFalse();
  }

  @Test
  void noBudgetIsExceededOnceTheFirstRoundFits() {
    for (double budget = 13; budget < 400; budget += 7) {
      assertThat(new RoundPlannerTest().play(budget)).isLessThanOrEqualTo(budget);
    }
  }
}
