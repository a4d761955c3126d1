package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.experiment.Scheduler.Need;
import dev.triptych.experiment.Scheduler.Round;
import dev.triptych.report.RunsFile.Question;
import dev.triptych.report.WholeFits;
import dev.triptych.report.WholeFits.Candidate;
import dev.triptych.report.WholeFits.Timing;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FitMeasureTest {
  private static Candidate candidate(String label, double seconds, int numRounds) {
    return new Candidate(
        label,
        label.equals("a"),
        0,
        "",
        null,
        null,
        IntStream.range(0, numRounds)
            .mapToObj(round -> new Timing(round, 1, 1, true, seconds, Map.of()))
            .toList());
  }

  /** Returns the labels of a round, after earlier ones with all candidates. */
  private static String next(WholeFits fits, int round, double left, double spare) {
    Map<Variant, Need> needs = new LinkedHashMap<>();
    Scheduler scheduler =
        new Scheduler(fits.candidates().stream().map(FitMeasureTest::variant).toList(), false);
    fits.candidates().forEach(each -> needs.put(variant(each), Need.DECISIVE));
    fits.candidates().forEach(each -> scheduler.expect(variant(each), FitMeasure.cost(each)));
    for (int k = 1; k < round; k++) {
      assertThat(scheduler.next(needs, 1e6, 1e6).variants()).hasSameSizeAs(fits.candidates());
    }
    needs.clear();
    FitMeasure.needs(fits, round - 1).forEach((each, need) -> needs.put(variant(each), need));
    Round next = scheduler.next(needs, left, spare);
    return next == null
        ? ""
        : next.variants().stream().map(Variant::label).collect(Collectors.joining());
  }

  private static Variant variant(Candidate candidate) {
    return new Variant(Mode.SYNC, Map.of(), candidate.label(), false, Question.BEST_EFFORT);
  }

  @ParameterizedTest
  @CsvSource({"90, false", "110, true"})
  void warmFitsComeBeforeFurtherCandidates(double left, boolean expected) {
    WholeFits ranking = new WholeFits(List.of(candidate("a", 60, 1), candidate("b", 20, 1)), null);

    assertThat(FitMeasure.affordsAnother(ranking, left)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"9 4 2, 5, 1", "9 4 2 2.1, 5, 1", "9 4 2 2.1 1.9, 5, 0", "9 4 2, 3, 0"})
  void theLeaderRepeatsUntilItsTimeIsSteady(String times, double left, int expected) {
    String[] seconds = times.split(" ");
    List<Timing> timings =
        IntStream.range(0, seconds.length)
            .mapToObj(k -> new Timing(k, 1, 1, true, Double.parseDouble(seconds[k]), Map.of()))
            .toList();
    WholeFits ranking =
        new WholeFits(List.of(new Candidate("a", true, 0, "", null, null, timings)), null);

    assertThat(next(ranking, seconds.length, left, 0)).hasSize(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "1.05, 1, 99, 99, abc",
    "1.05, 2, 99, 99, bca",
    "1.05, 2, 99, 3, ba",
    "1.05, 2, 99, 0, ''",
    "0.8, 2, 99, 0, ba",
    "1.05, 1, 0.6, 0, a",
    "1.05, 4, 99, 0, ''",
    "1.05, 6, 99, 99, ''",
    "0.3, 2, 99, 0, ba",
    "3, 2, 99, 0, ''",
    "3, 4, 99, 99, ''"
  })
  void onlyAChallengeToTheGivenFitGetsTimeThatIsNotSpare(
      double second, int round, double left, double spare, String expected) {
    WholeFits ranking =
        new WholeFits(
            List.of(
                candidate("a", 1, round), candidate("b", second, round), candidate("c", 5, round)),
            null);

    assertThat(next(ranking, round, left, spare)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"3, 2, 2, false", "3, 2, 4, true", "3, 1, 2, true"})
  void onlyWarmTimesRuleOutMoreReplicas(
      double seconds, int numRounds, double growth, boolean expected) {
    Candidate rival = candidate("b", seconds, numRounds);
    WholeFits ranking = new WholeFits(List.of(candidate("a", 1, 2), rival), null);
    assertThat(FitMeasure.couldLead(ranking, rival, growth)).isEqualTo(expected);
  }
}
