package dev.triptych.report;

import dev.triptych.report.WholeFits.Candidate;
import dev.triptych.report.WholeFits.Timing;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the fastest whole fit of about the best held-out quality. The fit as given stays the
 * choice unless another clearly beats it. Internal; public for the experiments.
 *
 * @param candidates of which at least one has finished a fit
 */
public record FitRanking(List<Candidate> candidates) {
  /** The latest rounds that are compared; a difference that they do not show is a tie. */
  public static final int MAX_PAIRS = 5;

  private static final double MIN_RATIO = 1.1;
  private static final double MIN_RATIO_OF_TWO_PAIRS = 1.25;

  /** What JIT compilation can add to a first fit, on new executors with busy cores. */
  private static final double COLD_SECONDS = 60;

  /** Returns the candidate to use. */
  public Candidate advised() {
    Comparator<Candidate> byTime = Comparator.comparingDouble(FitRanking::secondsOnAllRows);
    List<Candidate> good =
        ranked().stream().filter(each -> each.run() != null && !isWorse(each)).toList();
    Candidate given = given();
    return given == null || !good.contains(given)
        ? Collections.min(good, byTime)
        : good.stream()
            .filter(each -> mayReplace(each, given) && beats(each, given))
            .min(byTime)
            .orElse(given);
  }

  private static double secondsOnAllRows(Candidate candidate) {
    return candidate.seconds() / Objects.requireNonNull(candidate.typical()).share();
  }

  @Nullable Candidate given() {
    return candidates.stream().filter(Candidate::asGiven).findFirst().orElse(null);
  }

  /** MLlib is only a baseline, unless nothing else finished. */
  private List<Candidate> ranked() {
    List<Candidate> own =
        candidates.stream().filter(each -> !each.label().startsWith("mllib")).toList();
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
    // A small part of the rows can get another plan. Cancelled fits give lower bounds.
    return rival.timings().stream()
        .noneMatch(
            each -> {
              Timing own = advised.inRound(each.round());
              return own != null
                  && own.finished()
                  && own.share() > 0.5
                  && MIN_RATIO * each.seconds() >= own.seconds();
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
