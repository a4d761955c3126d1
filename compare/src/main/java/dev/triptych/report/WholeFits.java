package dev.triptych.report;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.metrics.FitQuality;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The fits that a comparison timed from the call to the model: {@code fits} in {@code runs.json}.
 * The fastest of about the best held-out quality is advised, but the fit as given stays the advice
 * unless another clearly beats it. A ranking needs a candidate that has finished a fit.
 *
 * @param sampleShare of all rows that the comparison loaded; absent without a sample, or if unknown
 * @param fitShare of the loaded rows, for the timed fits
 * @param smaller the samples that preceded that of the candidates' fits
 * @param raceShare of the loaded rows, for the runs with the same optimizer
 */
public record WholeFits(
    List<Candidate> candidates,
    @Nullable Double sampleShare,
    @Nullable Double fitShare,
    List<Sample> smaller,
    @Nullable Double raceShare) {
  /** The setting of a run that names its candidate. */
  public static final String CANDIDATE = "candidate";

  /** The latest rounds that are compared; a difference that they do not show is a tie. */
  public static final int MAX_PAIRS = 5;

  static final double MIN_RATIO = 1.1;

  private static final double MIN_RATIO_OF_TWO_PAIRS = 1.25;

  /** What JIT compilation can add to a first fit, on new executors with busy cores. */
  private static final double COLD_SECONDS = 60;

  /**
   * One way to fit.
   *
   * @param asGiven whether it is what runs without advice
   * @param run position of its first run in the file; absent if no fit finished
   * @param layout such as {@code 2 replicas of 4 cores}
   * @param slowHost how its plan spared a slow host an equal share of the rows; absent if it did
   *     not
   * @param quality on rows that its warm-up did not train on, if measured
   */
  public record Candidate(
      String label,
      boolean asGiven,
      @Nullable Integer run,
      String layout,
      @Nullable String slowHost,
      @Nullable FitQuality quality,
      List<Timing> timings) {

    /** Returns the fit whose time is reported, or null if none finished. */
    public @Nullable Timing typical() {
      List<Timing> sorted =
          counted().stream().sorted(Comparator.comparingDouble(Timing::seconds)).toList();
      // If each repetition was faster than the one before, the latest predicts the next best.
      boolean isWarmingUp =
          haveOneSeed(sorted)
              && IntStream.range(1, sorted.size())
                  .allMatch(k -> sorted.get(k).round < sorted.get(k - 1).round);
      return sorted.isEmpty() ? null : sorted.get(isWarmingUp ? 0 : (sorted.size() - 1) / 2);
    }

    private static boolean haveOneSeed(List<Timing> fits) {
      return fits.stream().map(Timing::seed).distinct().count() == 1;
    }

    /** Repetitions of one seed keep getting faster, so only the latest three count. */
    List<Timing> counted() {
      List<Timing> finished = timings.stream().filter(Timing::finished).toList();
      List<Timing> warm = finished.stream().filter(each -> each.round > 0).toList();
      return warm.isEmpty()
          ? finished
          : warm.subList(haveOneSeed(warm) ? Math.max(0, warm.size() - 3) : 0, warm.size());
    }

    boolean isBaseline() {
      return label.startsWith("mllib");
    }

    /** Returns true if its only finished fit is its warm-up. */
    boolean isCold() {
      Timing typical = typical();
      return typical != null && typical.round == 0;
    }

    /** Returns the time of the typical fit, or infinity. */
    public double seconds() {
      Timing typical = typical();
      return typical == null ? Double.POSITIVE_INFINITY : typical.seconds;
    }

    @Nullable Timing inRound(int round) {
      return timings.stream().filter(each -> each.round == round).findFirst().orElse(null);
    }
  }

  /**
   * One fit.
   *
   * @param round 0 for the warm-up
   * @param share of the loaded rows that it was given
   * @param finished false if it was cancelled after these seconds
   * @param stages its seconds, by the name of the stage
   */
  public record Timing(
      int round,
      long seed,
      double share,
      boolean finished,
      double seconds,
      Map<String, Double> stages) {
    public Timing {
      require(
          seconds > 0 && share > 0,
          "expected positive seconds and a positive share, got %s and %s",
          seconds,
          share);
    }
  }

  /** The seconds of each candidate's warm-up on a share of the loaded rows. */
  public record Sample(double share, Map<String, Double> seconds) {}

  public WholeFits(List<Candidate> candidates, @Nullable Double sampleShare) {
    this(candidates, sampleShare, null, List.of(), null);
  }

  public WholeFits {
    require(
        sampleShare == null || sampleShare > 0,
        "sampleShare: expected a positive number, got %s",
        sampleShare);
  }

  void check(int numRuns) {
    require(!finished().isEmpty(), "fits: expected a candidate with a run");
    for (Candidate each : candidates) {
      require(
          each.run == null
              ? each.typical() == null
              : each.typical() != null && each.run >= 0 && each.run < numRuns,
          "fits: expected a run below %d for each candidate with a finished fit, and for no other",
          numRuns);
    }
  }

  /** Appends the candidates of a merged file, whose runs start at an offset. */
  WholeFits plus(WholeFits other, String source, int offset) {
    List<Candidate> all = new ArrayList<>(candidates);
    for (Candidate each : other.candidates) {
      all.add(
          new Candidate(
              each.label + " " + source,
              each.asGiven && offset == 0,
              each.run == null ? null : (Integer) (each.run + offset),
              each.layout,
              each.slowHost,
              each.quality,
              each.timings));
    }
    return new WholeFits(all, other.sampleShare, other.fitShare, List.of(), other.raceShare);
  }

  /** Returns the candidate to use. */
  public Candidate advised() {
    Comparator<Candidate> byTime = Comparator.comparingDouble(WholeFits::secondsOnAllRows);
    List<Candidate> good =
        ranked().stream().filter(each -> each.run() != null && !isWorse(each)).toList();
    Candidate given = given();
    if (given == null || !good.contains(given)) {
      return Collections.min(good, byTime);
    }
    List<Candidate> possible = good.stream().filter(each -> mayReplace(each, given)).toList();
    return possible.stream()
        .filter(each -> beats(each, given))
        .min(byTime)
        .or(() -> possible.stream().filter(each -> promisesMore(each, given)).min(byTime))
        .orElse(given);
  }

  /**
   * Without warm fits to compare, a fit that spares a slow host is likelier to win than one that
   * waits for it.
   */
  private static boolean promisesMore(Candidate rival, Candidate given) {
    Timing own = rival.inRound(0);
    Timing other = given.inRound(0);
    return rival.slowHost != null
        && given.slowHost == null
        && ratios(rival, given).isEmpty()
        && own != null
        && other != null
        && own.seconds() < other.seconds();
  }

  private static double secondsOnAllRows(Candidate candidate) {
    return candidate.seconds() / Objects.requireNonNull(candidate.typical()).share();
  }

  /** Returns the candidates that have finished a fit. */
  public List<Candidate> finished() {
    return candidates.stream().filter(each -> each.run != null).toList();
  }

  @Nullable Candidate given() {
    return candidates.stream().filter(Candidate::asGiven).findFirst().orElse(null);
  }

  /** MLlib is only a baseline, unless nothing else finished. */
  private List<Candidate> ranked() {
    List<Candidate> own = candidates.stream().filter(each -> !each.isBaseline()).toList();
    return own.stream().anyMatch(each -> each.run() != null) ? own : candidates;
  }

  /** Returns the other candidates whose quality would allow them to be advised. */
  public List<Candidate> rivals() {
    Candidate advised = advised();
    return ranked().stream()
        .filter(each -> !each.equals(advised) && !isWorse(each))
        .filter(each -> each.asGiven() || mayReplace(each, advised))
        .toList();
  }

  /** Returns the rivals that more fits could show to be clearly faster. */
  public List<Candidate> open() {
    Candidate advised = advised();
    return rivals().stream().filter(each -> isOpen(each, advised)).toList();
  }

  /** Returns the rivals that ran, and that the advised candidate has not clearly beaten. */
  List<Candidate> unbeaten() {
    Candidate advised = advised();
    return rivals().stream()
        .filter(
            each ->
                !each.timings.isEmpty()
                    && !beats(advised, each)
                    && !wasStoppedAbove(each, advised, Pairing.CLEAR_RATIO))
        .toList();
  }

  /** A tie on a sample decides nothing, because fixed costs hide the differences of all rows. */
  public boolean isDecided(boolean isOfSample) {
    return open().isEmpty() && (!isOfSample || unbeaten().isEmpty());
  }

  /** Returns the advised candidate, and the rivals that are known to be about as fast. */
  List<Candidate> first() {
    Candidate advised = advised();
    return Stream.concat(
            Stream.of(advised),
            rivals().stream()
                .filter(each -> !ratios(each, advised).isEmpty() && !beats(advised, each)))
        .toList();
  }

  private static boolean isOpen(Candidate rival, Candidate advised) {
    List<Double> ratios = ratios(rival, advised);
    if (!ratios.isEmpty()) {
      return ratios.size() < MAX_PAIRS && ratio(rival, advised) <= 1 / MIN_RATIO;
    }
    return !beats(advised, rival) && !wasStoppedAbove(rival, advised, 1 / MIN_RATIO);
  }

  /** A stopped fit took at least its seconds, which bounds it against one of the same round. */
  private static boolean wasStoppedAbove(Candidate rival, Candidate advised, double ratio) {
    return rival.timings().stream()
        .anyMatch(
            each -> {
              Timing own = advised.inRound(each.round());
              return each.round() > 0
                  && !each.finished()
                  && own != null
                  && own.finished()
                  && each.seconds() / own.seconds() > ratio;
            });
  }

  boolean isWorse(Candidate candidate) {
    FitQuality own = candidate.quality();
    return own != null
        && ranked().stream()
            .filter(each -> each.run() != null)
            .map(Candidate::quality)
            .anyMatch(other -> other != null && own.isClearlyWorseThan(other));
  }

  static boolean mayReplace(Candidate rival, Candidate other) {
    return rival.quality() == null
        || other.quality() == null
        || rival.quality().isAboutAsGoodAs(other.quality());
  }

  /** Returns true if the first is clearly faster. The fewer pairs, the larger the gap must be. */
  public static boolean beats(Candidate fast, Candidate slow) {
    List<Double> ratios = ratios(slow, fast);
    return switch (ratios.size()) {
      case 0 -> {
        Timing own = fast.inRound(0);
        Timing other = slow.inRound(0);
        yield own != null
            && own.finished()
            && other != null
            && other.seconds() - COLD_SECONDS >= MIN_RATIO_OF_TWO_PAIRS * own.seconds();
      }
      case 1 -> ratios.get(0) >= Pairing.CLEAR_RATIO;
      case 2 -> ratios.get(0) >= MIN_RATIO_OF_TWO_PAIRS;
      default -> ratio(slow, fast) >= MIN_RATIO && ratios.get(ratios.size() / MAX_PAIRS) > 1;
    };
  }

  /** Returns the median of one's warm times over the other's, round by round; 1 without any. */
  public static double ratio(Candidate one, Candidate other) {
    List<Double> ratios = ratios(one, other);
    return ratios.isEmpty() ? 1 : Pairing.median(ratios, Double::doubleValue);
  }

  /** Returns those ratios in ascending order. */
  private static List<Double> ratios(Candidate one, Candidate other) {
    List<Double> ratios = new ArrayList<>();
    for (Timing own : one.timings()) {
      Timing paired = other.inRound(own.round());
      if (own.round() > 0 && own.finished() && paired != null && paired.finished()) {
        ratios.add(own.seconds() / paired.seconds());
      }
    }
    int numPairs = Math.max(MAX_PAIRS, one.counted().size());
    return ratios.stream().skip(Math.max(0, ratios.size() - numPairs)).sorted().toList();
  }
}
