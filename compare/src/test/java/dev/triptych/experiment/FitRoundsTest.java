package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.report.WholeFits;
import dev.triptych.report.WholeFits.Candidate;
import dev.triptych.report.WholeFits.Timing;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FitRoundsTest {
  private static Candidate candidate(String label, double seconds, int numRounds) {
    return new Candidate(
        label,
        label.equals("a"),
        0,
        "",
        null,
        IntStream.range(0, numRounds)
            .mapToObj(round -> new Timing(round, 1, 1, true, seconds, Map.of()))
            .toList());
  }

  @ParameterizedTest
  @CsvSource({"90, false", "110, true"})
  void warmFitsComeBeforeFurtherCandidates(double left, boolean expected) {
    WholeFits ranking = new WholeFits(List.of(candidate("a", 60, 1), candidate("b", 20, 1)), null);

    assertThat(FitRounds.affordsAnother(ranking, left)).isEqualTo(expected);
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
        new WholeFits(List.of(new Candidate("a", true, 0, "", null, timings)), null);

    assertThat(FitRounds.next(ranking, seconds.length, left, 0)).hasSize(expected);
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
    "0.3, 2, 99, 0, ab",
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

    assertThat(
            FitRounds.next(ranking, round, left, spare).stream()
                .map(Candidate::label)
                .collect(Collectors.joining()))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"3, 2, 2, false", "3, 2, 4, true", "3, 1, 2, true"})
  void onlyWarmTimesRuleOutMoreReplicas(
      double seconds, int numRounds, double growth, boolean expected) {
    Candidate rival = candidate("b", seconds, numRounds);
    WholeFits ranking = new WholeFits(List.of(candidate("a", 1, 2), rival), null);
    assertThat(FitRounds.couldLead(ranking, rival, growth)).isEqualTo(expected);
  }
}
