package dev.triptych.report;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.plan.ExecutorSpeeds;
import dev.triptych.core.training.Decision;
import dev.triptych.report.WholeFits.Candidate;
import dev.triptych.report.WholeFits.Timing;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Puts a ranking of whole fits into sentences. */
record FitText(RunsFile file, WholeFits ranking) {

  String headline() {
    Candidate advised = ranking.advised();
    Candidate given = ranking.given();

    String time =
        Words.seconds(advised.seconds())
            + (typical(advised).share() < 1
                ? " on %s of the %s".formatted(Words.percent(typical(advised).share()), rows())
                : file.sample() != null ? " on a sample" : "");
    List<Candidate> open = ranking.open();
    if (!open.isEmpty()) {
      return "Undecided: use %s for now. Its %s took %s, but %s. %s"
          .formatted(
              advised.label(),
              advised.isCold() ? "warm-up" : "whole fit",
              time,
              Words.and(open.stream().map(this::outcome).toList()),
              remedy());
    }
    if (!ranking.isDecided(file.usesSample())) {
      return "Undecided: use %s for now. Its whole fit took %s, too close to %s to rank them on all rows. A larger --budget compares them on more rows."
          .formatted(
              advised.label(),
              time,
              Words.and(ranking.unbeaten().stream().map(Candidate::label).toList()));
    }
    String start =
        "Use %s: its %s took %s"
            .formatted(advised.label(), advised.isCold() ? "warm-up" : "whole fit", time);
    if (given != null && ranking.isWorse(given)) {
      return "%s, and the model of %s was worse.".formatted(start, given.label());
    }
    Candidate next = runnerUp();
    if (next == null) {
      List<String> worse =
          ranking.finished().stream()
              .filter(each -> !each.isBaseline() && !each.equals(advised))
              .map(Candidate::label)
              .toList();
      FitQuality quality = advised.quality();
      return worse.isEmpty() || quality == null
          ? start + "."
          : "%s, and the held-out %s of %s was worse."
              .formatted(start, quality.metric(), Words.and(worse));
    }
    if (!WholeFits.beats(advised, next)) {
      return start + ", and no fit of that quality was clearly faster.";
    } else if (advised.isCold() == next.isCold()) {
      return "%s, versus %s for %s.".formatted(start, Words.seconds(next.seconds()), next.label());
    }
    return "%s, and its warm-up %s, versus %s for the warm-up of %s."
        .formatted(start, warmUp(advised), warmUp(next), next.label());
  }

  private static String warmUp(Candidate candidate) {
    return Words.seconds(Objects.requireNonNull(candidate.inRound(0)).seconds());
  }

  /** Returns the given candidate if it lost, or else the fastest rival. */
  private @Nullable Candidate runnerUp() {
    return ranking.rivals().stream()
        .filter(each -> each.run() != null)
        .min(
            Comparator.comparing((Candidate each) -> !each.asGiven())
                .thenComparingDouble(Candidate::seconds))
        .orElse(null);
  }

  /** A warm-up is stated beside that of the advised candidate. */
  private String outcome(Candidate candidate) {
    if (candidate.timings().isEmpty()) {
      return candidate.label() + " did not run";
    } else if (candidate.run() != null && !candidate.isCold()) {
      return candidate.label() + " took " + Words.seconds(candidate.seconds());
    }
    Candidate advised = ranking.advised();
    return "the warm-up of %s %s %s%s"
        .formatted(
            candidate.label(),
            candidate.run() == null ? "was stopped after" : "took",
            Words.seconds(candidate.timings().get(0).seconds()),
            advised.isCold() || advised.inRound(0) == null
                ? ""
                : " (%s: %s)".formatted(advised.label(), warmUp(advised)));
  }

  private String remedy() {
    Double budget = file.limitingBudget();
    if (budget == null) {
      return "--seeds %d without a budget should settle it.".formatted(WholeFits.MAX_PAIRS);
    }
    double slowest =
        ranking.finished().stream().mapToDouble(Candidate::seconds).max().orElseThrow();
    double more = WholeFits.MAX_PAIRS * (1 + ranking.open().size()) * slowest;
    return "--budget %dm should settle it.".formatted((long) Math.ceil((budget + more) / 60));
  }

  /**
   * Names a slow host, the stage that cost the runner-up most, and the candidates that lost on
   * quality.
   */
  String reason() {
    Candidate advised = ranking.advised();
    List<String> sentences = new ArrayList<>();
    Candidate next = runnerUp();
    if (next == null
        || !WholeFits.beats(advised, next)
        || next.isCold() != advised.isCold()
        || typical(next).share() != typical(advised).share()) {
      anySlowHost().ifPresent(sentences::add);
    } else {
      slowHost(advised.label(), planOf(advised), next.label(), planOf(next))
          .or(this::anySlowHost)
          .ifPresent(sentences::add);
      Map<String, Double> own = typical(advised).stages();
      typical(next).stages().entrySet().stream()
          .max(
              Comparator.comparingDouble(
                  stage -> stage.getValue() - own.getOrDefault(stage.getKey(), 0.0)))
          .ifPresent(
              stage ->
                  sentences.add(
                      "%s lost most time in %s: %s, versus %s."
                          .formatted(
                              next.label(),
                              stage.getKey(),
                              Words.seconds(stage.getValue()),
                              own.containsKey(stage.getKey())
                                  ? Words.seconds(own.get(stage.getKey()))
                                  : "none")));
    }
    FitQuality best = advised.quality();
    for (Candidate other : ranking.candidates()) {
      FitQuality quality = other.quality();
      if (best != null
          && !other.isBaseline()
          && quality != null
          && other.isCold() == advised.isCold()
          && other.seconds() < advised.seconds()
          && (ranking.isWorse(other) || !WholeFits.mayReplace(other, advised))) {
        sentences.add(
            "%s took less time, but its held-out %s was %s, versus %s."
                .formatted(
                    other.label(),
                    quality.metric(),
                    Words.significant(quality.value(), 4),
                    Words.significant(best.value(), 4)));
      }
    }
    if (next != null
        && ranking.open().isEmpty()
        && !next.isCold()
        && WholeFits.MIN_RATIO * next.seconds() < advised.seconds()) {
      sentences.add(
          "%s took %s, but was not clearly faster round by round."
              .formatted(next.label(), Words.seconds(next.seconds())));
    }
    ranking.candidates().stream()
        .filter(each -> each.isBaseline() && !each.equals(advised) && !each.timings().isEmpty())
        .forEach(each -> sentences.add(baseline(each)));
    return String.join(" ", sentences);
  }

  /** Compares MLlib's fit with the advised one; both are warm, or both are warm-ups. */
  private String baseline(Candidate mllib) {
    Candidate advised = ranking.advised();
    boolean areWarm = mllib.run() != null && !mllib.isCold() && !advised.isCold();
    Timing own = areWarm ? typical(advised) : advised.timings().get(0);
    Timing other = areWarm ? typical(mllib) : mllib.timings().get(0);
    double ratio = other.seconds() / own.seconds();
    String times = Words.seconds(other.seconds()) + ", versus " + Words.seconds(own.seconds());
    String time =
        !areWarm
            ? "MLlib's warm-up %s %s for that of %s"
                .formatted(other.finished() ? "took" : "was stopped after", times, advised.label())
            : ratio < Pairing.CLEAR_RATIO
                ? "MLlib took %s for %s".formatted(times, advised.label())
                : "MLlib took %s times as long as %s (%s)"
                    .formatted(Words.significant(ratio, 2), advised.label(), times);
    FitQuality ours = advised.quality();
    FitQuality theirs = mllib.quality();
    if (ours == null || theirs == null) {
      return time + ".";
    }
    return ours.isAboutAsGoodAs(theirs) && theirs.isAboutAsGoodAs(ours)
        ? "%s, at about the same held-out %s.".formatted(time, ours.metric())
        : "%s; its held-out %s was %s, versus %s."
            .formatted(
                time,
                ours.metric(),
                Words.significant(theirs.value(), 4),
                Words.significant(ours.value(), 4));
  }

  private List<Decision> planOf(Candidate candidate) {
    return file.runs().get(Objects.requireNonNull(candidate.run())).plan();
  }

  private Optional<String> anySlowHost() {
    return slowHost(ranking.finished().stream().map(this::planOf).toList());
  }

  /** Names a slow host that one of these plans has found. */
  static Optional<String> slowHost(List<List<Decision>> plans) {
    return plans.stream()
        .flatMap(plan -> ExecutorSpeeds.lineIn(plan).stream())
        .findFirst()
        .map(line -> "A host was slow: " + line.reason() + ".");
  }

  /** Names a slow host if only the winner's plan has spared it an equal share. */
  static Optional<String> slowHost(
      String winner, List<Decision> itsPlan, String loser, List<Decision> otherPlan) {
    Decision spared = ExecutorSpeeds.spared(itsPlan);
    return spared == null || ExecutorSpeeds.spared(otherPlan) != null
        ? Optional.empty()
        : Optional.of(
            "%s waited for a slow host, whereas %s had %s: %s."
                .formatted(loser, winner, spared.value(), spared.reason()));
  }

  /** Returns what limits the recommendation. */
  List<String> notes() {
    List<String> notes = new ArrayList<>();
    if (file.usesSample()) {
      notes.add(sample());
    }
    // The first sample's times are mostly compilation.
    ranking.smaller().stream()
        .skip(1)
        .flatMap(each -> otherLeader(each).stream())
        .findFirst()
        .ifPresent(notes::add);
    Double raced = ranking.raceShare();
    if (raced != null && raced < 1 && file.runs().stream().anyMatch(RunsFile.Run::isExtra)) {
      notes.add(
          "The runs with the same optimizer used %s of the %s."
              .formatted(Words.percent(raced), rows()));
    }
    List<Candidate> cold = ranking.finished().stream().filter(Candidate::isCold).toList();
    if (!cold.isEmpty()) {
      notes.add(
          "The results of %s are those of a warm-up on %s of the %s, which includes JIT compilation."
              .formatted(
                  Words.and(cold.stream().map(Candidate::label).toList()),
                  Words.percent(typical(cold.get(0)).share()),
                  rows()));
    }
    ranking.candidates().stream()
        .filter(each -> each.run() == null && !ranking.open().contains(each))
        .forEach(each -> notes.add(Words.capitalized(outcome(each)) + "."));
    List<String> unscored =
        ranking.finished().stream()
            .filter(each -> each.quality() == null)
            .map(Candidate::label)
            .toList();
    if (!unscored.isEmpty()) {
      notes.add("The held-out quality of %s was not measured.".formatted(Words.and(unscored)));
    }
    return notes;
  }

  private String rows() {
    return file.sample() == null ? "rows" : "loaded rows";
  }

  private String sample() {
    Candidate advised = ranking.advised();
    Double loaded = file.sample() == null ? (Double) 1.0 : ranking.sampleShare();
    double fitted = typical(advised).share();
    String used =
        Words.joined(
            ", and of those ",
            Objects.requireNonNullElse(file.sample(), ""),
            fitted < 1
                ? Words.percent(fitted) + (file.sample() == null ? " of the rows" : "")
                : "");
    return "To fit the budget, the fits%s used a sample: %s. "
            .formatted(file.command() == null ? "" : " and their saved models", used)
        + (advised.isCold()
            ? "On all rows, the ranking may differ."
            : loaded == null
                ? "The number of all rows is unknown, so their plans and times may differ."
                : "On all rows, %s could take up to %s, and the ranking may differ."
                    .formatted(
                        advised.label(), Words.seconds(advised.seconds() / fitted / loaded)));
  }

  /** Names a candidate that clearly beat the advised one on a smaller sample. */
  private Optional<String> otherLeader(WholeFits.Sample sample) {
    String advised = ranking.advised().label();
    double own = sample.seconds().getOrDefault(advised, 0.0);
    return sample.seconds().entrySet().stream()
        .min(Map.Entry.comparingByValue())
        .filter(fastest -> Pairing.CLEAR_RATIO * fastest.getValue() <= own)
        .filter(
            fastest ->
                ranking.finished().stream()
                    .anyMatch(
                        now ->
                            now.label().equals(fastest.getKey())
                                && WholeFits.ratio(now, ranking.advised()) > 1))
        .map(
            fastest ->
                "The ranking changed with the sample's size: on %s of the %s, %s took %s, versus %s for %s."
                    .formatted(
                        Words.percent(sample.share()),
                        rows(),
                        fastest.getKey(),
                        Words.seconds(fastest.getValue()),
                        Words.seconds(own),
                        advised));
  }

  private static Timing typical(Candidate candidate) {
    return Objects.requireNonNull(candidate.typical());
  }
}
