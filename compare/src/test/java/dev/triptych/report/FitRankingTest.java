package dev.triptych.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.training.Decision;
import dev.triptych.report.WholeFits.Candidate;
import dev.triptych.report.WholeFits.Timing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FitRankingTest {
  /** The first time is the warm-up's, and a negative one was cancelled. */
  private static Candidate candidate(String label, String times, FitQuality quality) {
    List<Timing> timings = new ArrayList<>();
    for (String time : times.split(" +")) {
      double seconds = Double.parseDouble(time);
      timings.add(new Timing(timings.size(), 1, 1, seconds > 0, Math.abs(seconds), Map.of()));
    }
    return new Candidate(
        label,
        label.equals("given"),
        timings.get(0).finished() ? 0 : null,
        "",
        label.equals("sparing") ? "no replica there" : null,
        quality,
        timings);
  }

  private static FitQuality loss(double mean, double noise) {
    return new FitQuality(
        "loss", mean, List.of(mean + noise, mean - noise, mean + noise, mean - noise));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          9 1 1 1     | 2 0.95 0.95 0.95      | given | true
          9 1 1 1     | 2 0.85 0.85 0.85      | rival | true
          9 1 1 1     | 2 0.85 1.1 0.85       | given | false
          9 1 1 1 1 1 | 2 0.8 1.1 0.8 0.8 0.8 | rival | true
          9 1 1 1 1 1 | 2 0.8 1.1 0.8 1.1 0.8 | given | true
          9 1         | 2 0.8                 | given | false
          9 1         | 2 0.6                 | rival | true
          9 1         | 2                     | given | false
          9 1         | 10                    | given | false
          9 1         | 900                   | given | true
          9 1         | -9                    | given | false
          35 14.5     | -37                   | given | false
          9 1         | -90                   | given | true
          9 1         | 9 -1                  | given | true
          9 1         | -3                    | given | false
          61          | 22                    | given | false
          900         | 400                   | rival | true
          """)
  void theGivenFitStaysUnlessAnotherIsClearlyFaster(
      String given, String rival, String advised, boolean isDecided) {
    WholeFits ranking =
        new WholeFits(
            List.of(candidate("given", given, null), candidate("rival", rival, null)), null);

    assertThat(ranking.advised().label()).isEqualTo(advised);
    assertThat(ranking.open().isEmpty()).isEqualTo(isDecided);
  }

  private static String drawn(Random random, boolean mayBeStopped) {
    int count = random.nextInt(1, 7);
    boolean isStopped = mayBeStopped && random.nextBoolean();
    return IntStream.range(0, count)
        .mapToObj(
            k ->
                (isStopped && k == count - 1 ? "-" : "")
                    + (k == 0 ? 100 : 10) * Math.exp(random.nextGaussian()))
        .collect(Collectors.joining(" "));
  }

  private static WholeFits ranking(String given, String rival) {
    return new WholeFits(
        List.of(candidate("given", given, null), candidate("rival", rival, null)), null);
  }

  @Test
  void aDecisionRestsOnTwoFitsOfOneKind() {
    Random random = new Random(1);
    for (int k = 0; k < 5000; k++) {
      WholeFits fits = ranking(drawn(random, false), drawn(random, true));
      Candidate winner = fits.advised();
      Candidate loser = fits.candidates().get(winner.asGiven() ? 1 : 0);
      boolean hasEvidence =
          loser.timings().stream()
              .anyMatch(
                  other -> {
                    Timing own = winner.inRound(other.round());
                    return own != null
                        && own.finished()
                        && (other.round() == 0
                            ? other.seconds() > own.seconds() + 60
                            : other.finished() || 1.1 * other.seconds() > own.seconds());
                  });

      assertThat(hasEvidence || !fits.open().isEmpty()).as("%s", fits).isTrue();
    }
  }

  @Test
  void aRivalThatTakesLongerNeverReopensADecision() {
    Random random = new Random(2);
    for (int k = 0; k < 5000; k++) {
      String given = drawn(random, false);
      String rival = drawn(random, true);
      WholeFits before = ranking(given, rival);
      String[] times = rival.split(" ");
      int round = random.nextInt(times.length);
      double seconds = Double.parseDouble(times[round]);
      Timing own = before.given().inRound(round);
      // A stopped fit may also turn out to finish, no sooner than the given one.
      boolean finishes = seconds < 0 && random.nextBoolean();
      double longer = seconds * (1 + 3 * random.nextDouble());
      times[round] =
          String.valueOf(finishes ? Math.max(-longer, own == null ? 0 : own.seconds()) : longer);
      WholeFits after = ranking(given, String.join(" ", times));

      if (before.advised().asGiven() && before.open().isEmpty()) {
        assertThat(after.advised().asGiven() && after.open().isEmpty())
            .as("%s versus %s, then %s", given, rival, String.join(" ", times))
            .isTrue();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "1 1 1, 1.01, 0, rival",
    "1 1 1, 1.05, 0, given",
    "1 1 1, 1.05, 0.5, given",
    "4 4 4, 0.99, 0, given",
    "4 4 4, 0.975, 0.01, given",
    "4 4 4, 0.975, 0.001, rival",
    "4 4 4, 0.9, 0.01, rival",
    "4 4 4, 0.9, 0.5, given"
  })
  void qualityCountsIfTheDifferenceIsNeitherSmallNorNoise(
      String times, double loss, double noise, String advised) {
    WholeFits ranking =
        new WholeFits(
            List.of(
                candidate("given", "2 2 2", loss(1, 0)),
                candidate("rival", times, loss(loss, noise))),
            null);

    assertThat(ranking.advised().label()).isEqualTo(advised);
  }

  @ParameterizedTest
  @CsvSource({
    "2 1 1 1, 1, true",
    "2 1 1 1, 0.1, false",
    "2 1.3 1.3 1.3, 0.1, true",
    "2 -1, 0.1, false",
    "2 -20, 0.1, true"
  })
  void aTieOnASampleIsUndecided(String rival, double share, boolean isDecided) {
    List<Candidate> candidates =
        List.of(candidate("given", "9 1 1 1", null), candidate("rival", rival, null));
    WholeFits ranking = new WholeFits(candidates, null, share, List.of(), null);
    RunsFile plain = HandMade.file(null, null, HandMade.run("sync", 1, 1, 0.5));
    RunsFile file =
        new RunsFile(
            RunsFile.SCHEMA,
            null,
            null,
            plain.problem(),
            plain.data(),
            null,
            plain.runs(),
            ranking);

    assertThat(new FitText(file, ranking).headline())
        .startsWith(isDecided ? "Use given" : "Undecided: use given for now.");
  }

  @Test
  void aVerdictWithoutARivalOfItsQualitySaysSo() {
    WholeFits ranking =
        new WholeFits(
            List.of(candidate("given", "9 2", loss(1, 0)), candidate("rival", "3", loss(2, 0))),
            null);

    assertThat(
            new FitText(HandMade.file(null, null, HandMade.run("sync", 1, 1, 0.5)), ranking)
                .headline())
        .isEqualTo("Use given: its whole fit took 2 s, and the held-out loss of rival was worse.");
  }

  @ParameterizedTest
  @CsvSource({"16, 12, sparing, false", "12, 16, given, false", "16 5 5, 12 6 6, given, true"})
  void aFitThatSparesASlowHostIsAdvisedUntilWarmFitsSayOtherwise(
      String given, String sparing, String advised, boolean isDecided) {
    WholeFits ranking =
        new WholeFits(
            List.of(candidate("given", given, null), candidate("sparing", sparing, null)), null);

    assertThat(ranking.advised().label()).isEqualTo(advised);
    assertThat(ranking.isDecided(false)).isEqualTo(isDecided);
  }

  @Test
  void aSlowHostIsTheReasonOnlyIfTheLoserGaveItAnEqualShare() {
    String evidence = "executor 1 on h1 read the input at 20% of the usual speed";
    List<Decision> fewer = List.of(new Decision("Slow hosts", "fewer rows there", evidence));
    List<Decision> equal =
        List.of(new Decision("Slow hosts", "as many rows there as elsewhere", evidence));

    assertThat(FitText.slowHost("async", fewer, "sync", equal))
        .contains(
            "sync waited for a slow host, whereas async had fewer rows there: " + evidence + ".");
    assertThat(FitText.slowHost("async", fewer, "sync", fewer)).isEmpty();
    assertThat(FitText.slowHost("gossip", equal, "sync", List.of())).isEmpty();
    assertThat(FitText.slowHost(List.of(List.of(), equal, fewer)))
        .contains("A host was slow: " + evidence + ".");
  }

  @Test
  void aHigherNdcgIsBetterAndMllibIsNotAdvised() {
    FitQuality high = new FitQuality(Metric.NDCG.label, 0.2, List.of());
    FitQuality low = new FitQuality(Metric.NDCG.label, 0.1, List.of());
    WholeFits ranking =
        new WholeFits(
            List.of(
                candidate("given", "2 2", low),
                candidate("rival", "3 3", high),
                candidate("mllib", "1 1", high)),
            null);

    assertThat(ranking.advised().label()).isEqualTo("rival");
  }

  @Test
  void theReportedTimeIsTheMedianOfTheLatestThreeUnlessTheyKeepFalling() {
    assertThat(candidate("given", "9 5 4 21 6 18 -0.5", null).seconds()).isEqualTo(18);
    assertThat(candidate("given", "9 5 4 3 2", null).seconds()).isEqualTo(2);
  }
}
