package dev.triptych.experiment;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next round of a comparison that repeats until its ranking is settled. The ranking on
 * the real workers has priority over the one with a straggler. Reads no clock.
 */
final class RoundPlanner {
  // Rounds of all variants: the first are needed for a ranking, the others only if they are cheap.
  private static final int FULL_ROUNDS = 3;
  private static final int CHEAP_FULL_ROUNDS = 5;
  private static final double CHEAP_SHARE = 0.25;

  private static final int MAX_ROUNDS = 12;
  private static final int MAX_STRAGGLER_ROUNDS = 5;
  private static final double CONTENDING_RATIO = 2;

  // Guesses for runs of a kind that has not been timed yet, relative to an ordinary run.
  private static final double STRAGGLER_COST = 2;
  private static final double DEEP_COST = 2.5;

  // Shares of the remaining time that the first and each later deep round may take.
  private static final double FIRST_DEEP_SHARE = 0.5;
  private static final double LATER_DEEP_SHARE = 0.15;

  /**
   * A variant's place in its ranking.
   *
   * @param ratio its time over the fastest one's, or a lower bound; infinite if it cannot win
   */
  record Rank(double ratio, boolean isSettled) {}

  private final List<Variant> main;
  private final List<Variant> whatIf;
  private final boolean hasLevels;
  private final Map<Variant, Double> wallSeconds = new HashMap<>();
  private final Map<Variant, Double> deepWallSeconds = new HashMap<>();
  private int mainRounds;
  private int whatIfRounds;
  private int deepRounds;
  private boolean isOutOfTime;

  /** Plans rounds of these variants; {@code hasLevels} if there is a finer level to run to. */
  RoundPlanner(List<Variant> variants, boolean hasLevels) {
    boolean hasControl =
        variants.stream().anyMatch(each -> !each.slowed() && each.mode() != Mode.MLLIB);
    this.main = variants.stream().filter(each -> !hasControl || !each.slowed()).toList();
    this.whatIf = variants.stream().filter(each -> hasControl && each.slowed()).toList();
    this.hasLevels = hasLevels;
  }

  /** Records the wall-clock time of a run, evaluation included. */
  void record(Variant variant, boolean isDeep, double seconds) {
    (isDeep ? deepWallSeconds : wallSeconds).put(variant, seconds);
  }

  /** Returns true if the last call of {@link #next} had no time for a round that was needed. */
  boolean isOutOfTime() {
    return isOutOfTime;
  }

  /** Returns the next round, or null. Variants without a rank are not run again. */
  @Nullable Round next(Map<Variant, Rank> ranks, double secondsLeft) {
    if (mainRounds == 0) {
      return Round.rotated(main, mainRounds++, false);
    }
    List<Variant> ofMain = needed(main, mainRounds, MAX_ROUNDS, ranks, secondsLeft);
    List<Variant> ofWhatIf =
        whatIfRounds == 0
            ? whatIf.stream().filter(each -> ranks.containsKey(control(each))).toList()
            : needed(whatIf, whatIfRounds, MAX_STRAGGLER_ROUNDS, ranks, secondsLeft);
    List<Variant> contenders = contenders(ofMain, ranks);
    double reserve =
        cost(contenders, false) * Math.max(ofMain.isEmpty() ? 0 : 1, FULL_ROUNDS - mainRounds);
    boolean fitsWhatIf = !ofWhatIf.isEmpty() && cost(ofWhatIf, false) + reserve <= secondsLeft;
    if (fitsWhatIf && (ofMain.isEmpty() || (mainRounds > 1 && whatIfRounds < mainRounds))) {
      return Round.rotated(ofWhatIf, whatIfRounds++, false);
    }
    if (!ofMain.isEmpty()) {
      double share = deepRounds == 0 ? FIRST_DEEP_SHARE : LATER_DEEP_SHARE;
      if (hasLevels && mainRounds < FULL_ROUNDS && cost(ofMain, true) <= share * secondsLeft) {
        deepRounds++;
        return Round.rotated(ofMain, mainRounds++, true);
      }
      // A full round must leave time to repeat the close ones.
      double later = cost(contenders, false) * Math.max(0, FULL_ROUNDS - 1 - mainRounds);
      if (cost(ofMain, false) + later <= secondsLeft) {
        return Round.rotated(ofMain, mainRounds++, false);
      }
      if (cost(contenders, false) <= secondsLeft) {
        return Round.rotated(contenders, mainRounds++, false);
      }
    }
    isOutOfTime =
        Stream.concat(ofMain.stream(), ofWhatIf.stream())
            .map(ranks::get)
            .anyMatch(rank -> rank == null || !rank.isSettled);
    return null;
  }

  private List<Variant> needed(
      List<Variant> variants,
      int rounds,
      int maxRounds,
      Map<Variant, Rank> ranks,
      double secondsLeft) {
    Map<Variant, Rank> ranked = new LinkedHashMap<>();
    variants.stream()
        .filter(
            each -> ranks.containsKey(each) && (each.mode() != Mode.MLLIB || variants.size() == 1))
        .forEach(each -> ranked.put(each, ranks.get(each)));
    if (rounds >= maxRounds
        || ranked.values().stream().allMatch(rank -> Double.isInfinite(rank.ratio))) {
      return List.of();
    }
    boolean isCheap = cost(List.copyOf(ranked.keySet()), false) <= CHEAP_SHARE * secondsLeft;
    if (rounds >= (isCheap ? CHEAP_FULL_ROUNDS : FULL_ROUNDS)) {
      ranked.values().removeIf(Rank::isSettled);
    }
    return List.copyOf(ranked.keySet());
  }

  /** Returns the two fastest variants and any others that are close. */
  private static List<Variant> contenders(List<Variant> variants, Map<Variant, Rank> ranks) {
    ToDoubleFunction<Variant> ratio = each -> Objects.requireNonNull(ranks.get(each)).ratio;
    double second =
        variants.stream()
            .mapToDouble(ratio)
            .filter(Double::isFinite)
            .sorted()
            .limit(2)
            .max()
            .orElse(1);
    return variants.stream()
        .filter(each -> ratio.applyAsDouble(each) <= Math.max(CONTENDING_RATIO, second))
        .toList();
  }

  private double cost(List<Variant> variants, boolean isDeep) {
    double sum = 0;
    for (Variant variant : variants) {
      double guess = STRAGGLER_COST * wallSeconds.getOrDefault(control(variant), 0.0);
      double ordinary = wallSeconds.getOrDefault(variant, guess);
      sum += isDeep ? deepWallSeconds.getOrDefault(variant, DEEP_COST * ordinary) : ordinary;
    }
    return sum;
  }

  private static Variant control(Variant variant) {
    return new Variant(variant.mode(), variant.way(), variant.label(), false);
  }
}
