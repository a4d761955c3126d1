package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.experiment.Scheduler.Need;
import dev.triptych.experiment.Scheduler.Round;
import dev.triptych.report.RunsFile.Question;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SchedulerTest {
  private static final Variant FAST =
      new Variant(Mode.SYNC, Map.of(), "sync", false, Question.BEST_EFFORT);
  private static final Variant CLOSE =
      new Variant(Mode.ASYNC, Map.of(), "async", false, Question.BOTH);
  private static final Variant SLOW =
      new Variant(Mode.GOSSIP, Map.of(), "gossip", false, Question.BEST_EFFORT);
  private static final Variant SHARED = FAST.answering(Question.SAME_OPTIMIZER);
  private static final Map<String, Double> SECONDS =
      Map.of("sync", 1.0, "async", 1.05, "gossip", 10.0, SHARED.label(), 3.0);

  private final Scheduler scheduler =
      new Scheduler(
          Stream.of(FAST, CLOSE, SLOW, SHARED)
              .flatMap(each -> Stream.of(each, slowed(each)))
              .toList(),
          true);
  private final List<Round> rounds = new ArrayList<>();

  private static Variant slowed(Variant variant) {
    return new Variant(
        variant.mode(), variant.choices(), variant.label(), true, variant.question());
  }

  /** Plays a comparison in which the close pair needs nine runs, and returns its duration. */
  private double play(double budget) {
    Map<Variant, Need> needs = new LinkedHashMap<>();
    double used = 0;
    for (Round round; (round = next(needs, budget - used)) != null; ) {
      rounds.add(round);
      for (Variant variant : round.variants()) {
        double ratio = SECONDS.get(variant.label());
        double seconds = ratio * (round.isDeep() ? 2 : variant.slowed() ? 1.5 : 1);
        used += seconds;
        if (!round.isDeep()) {
          scheduler.expect(variant, seconds);
        }
        Need ofClose = count(variant) < 9 ? Need.DECISIVE : Need.CLOSE;
        needs.put(variant, ratio < 2 ? ofClose : count(variant) < 3 ? Need.OPEN : Need.NONE);
      }
    }
    return used;
  }

  private Round next(Map<Variant, Need> needs, double secondsLeft) {
    return scheduler.next(needs, secondsLeft, secondsLeft);
  }

  private long count(Variant variant) {
    return rounds.stream()
        .filter(round -> !round.isDeep() && round.variants().contains(variant))
        .count();
  }

  @Test
  void withTimeToSpareOnlyTheCloseModesAreRepeatedUntilSettled() {
    play(10_000);

    assertThat(List.of(count(FAST), count(CLOSE), count(SLOW), count(slowed(SLOW))))
        .containsExactly(9L, 9L, 5L, 5L);
    assertThat(scheduler.isOutOfTime()).isFalse();
    assertThat(rounds)
        .filteredOn(Round::isDeep)
        .hasSize(2)
        .allSatisfy(round -> assertThat(round.variants()).containsOnly(FAST, CLOSE, SLOW));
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
        .containsExactly(6L, 5L, 1L, 0L);
    assertThat(scheduler.isOutOfTime()).isTrue();
  }

  @Test
  void aSkippedStragglerRunsBeforeATieIsRepeated() {
    Map<Variant, Need> needs = new LinkedHashMap<>();
    for (Variant variant : next(needs, 10).variants()) {
      scheduler.expect(variant, 1);
      needs.put(variant, Need.DECISIVE);
    }
    // The time left covers two more rounds and nothing else, but they turn out to be short.
    assertThat(next(needs, 7).variants()).containsExactlyInAnyOrder(FAST, CLOSE, SLOW);
    needs.keySet().forEach(variant -> scheduler.expect(variant, 0.1));
    assertThat(next(needs, 6).variants())
        .contains(SHARED, slowed(FAST), slowed(CLOSE), slowed(SLOW));
  }

  @Test
  void theFinerLevelWaitsUntilTheRankingIsSettledIfTimeIsShort() {
    play(200);
    assertThat(scheduler.isOutOfTime()).isFalse();
    assertThat(rounds.stream().filter(round -> round.isDeep()))
        .containsExactly(rounds.get(rounds.size() - 1));
  }

  @Test
  void aTieIsSettledBeforeTheStragglersThirdRun() {
    play(115);
    assertThat(List.of(count(FAST), count(SHARED), count(slowed(FAST))))
        .containsExactly(9L, 3L, 2L);
    assertThat(scheduler.isOutOfTime()).isFalse();
  }

  @Test
  void noBudgetIsExceededOnceTheFirstRoundFits() {
    for (double budget = 13; budget < 400; budget += 7) {
      assertThat(new SchedulerTest().play(budget)).isLessThanOrEqualTo(budget);
    }
  }
}
