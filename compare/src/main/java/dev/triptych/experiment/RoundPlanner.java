package dev.triptych.experiment;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next round of a comparison that repeats until its rankings are settled. A round
 * interleaves all conditions. If time is short, best effort has priority over the same optimizer,
 * and both over the straggler. Reads no clock.
 */
final class RoundPlanner {
  // Rounds of all variants: the first are needed for a ranking, the others only if time remains.
  private static final int FULL_ROUNDS = 3;
  private static final int MAX_FULL_ROUNDS = 5;
  private static final int ROUNDS_OF_A_TIE = 9;
  private static final int MAX_ROUNDS = 12;
  private static final double CONTENDING_RATIO = 2;

  // Guesses for runs of a kind that has not been timed yet, relative to an ordinary run.
  private static final double UNTIMED_COST = 1.5;
  private static final double DEEP_COST = 2.5;

  /** Starting and evaluating weigh more in a short run. */
  private static final double SHORT_RUN_COST = 2;

  // Shares of the remaining time that the first and each later deep round may take.
  private static final double FIRST_DEEP_SHARE = 0.3;
  private static final double LATER_DEEP_SHARE = 0.05;
  // The same for a first deep round after the rankings are settled.
  private static final double LAST_DEEP_SHARE = 0.5;

  /**
   * A variant's place in its ranking.
   *
   * @param ratio its time over the fastest one's, or a lower bound; infinite if it cannot win
   */
  record Rank(double ratio, boolean isSettled) {
    /** Combines the places of a variant that answers both questions. */
    Rank and(Rank other) {
      return new Rank(Math.min(ratio, other.ratio), isSettled && other.isSettled);
    }
  }

  private final List<Variant> main;
  private final List<Variant> extra;
  private final List<Variant> whatIf;
  private final boolean hasLevels;
  // False after whole fits, when the straggler matters more than a settled ranking.
  private final boolean recommends;
  private final Map<Variant, Double> wallSeconds = new HashMap<>();
  private final Map<Variant, Double> deepWallSeconds = new HashMap<>();
  private int rounds;
  private int deepRounds;
  private boolean isOutOfTime;

  /** Plans rounds of these variants; {@code hasLevels} if there is a finer level to run to. */
  RoundPlanner(List<Variant> variants, boolean hasLevels) {
    boolean hasControl =
        variants.stream().anyMatch(each -> !each.slowed() && each.mode() != Mode.MLLIB);
    List<Variant> ranked = only(variants, each -> !hasControl || !each.slowed());
    this.recommends = !variants.stream().allMatch(Variant::isExtra);
    this.main = only(ranked, each -> !recommends || !each.isExtra());
    this.extra = only(ranked, each -> !main.contains(each));
    this.whatIf = only(variants, each -> hasControl && each.slowed());
    this.hasLevels = hasLevels;
  }

  /** Records the wall-clock time of a run, evaluation included. */
  void record(Variant variant, boolean isDeep, double seconds) {
    (isDeep ? deepWallSeconds : wallSeconds).put(variant, seconds);
  }

  /** Expects a variant's later runs to end after this share of its recorded run's training. */
  void shorten(Variant variant, double share) {
    wallSeconds.computeIfPresent(
        variant, (unused, seconds) -> seconds * Math.min(1, SHORT_RUN_COST * share));
  }

  /** Returns true if the last round left a ranking unsettled, or a group without any run. */
  boolean isOutOfTime() {
    return isOutOfTime;
  }

  /** Returns the next round, or null. Variants without a rank are not run again. */
  @Nullable Round next(Map<Variant, Rank> ranks, double secondsLeft) {
    if (rounds == 0) {
      return Round.rotated(main, rounds++, List.of());
    }
    List<Variant> ofMain = needed(main, ranks);
    List<Variant> contenders = contenders(ofMain, ranks);
    double reserve = !recommends ? 0 : cost(contenders, false) * Math.max(0, FULL_ROUNDS - rounds);
    // A group that was skipped for lack of time is reconsidered before every round.
    List<Variant> slowed =
        only(whatIf, each -> each.isExtra() || ranks.containsKey(each.withoutStraggler()));
    boolean hasWinner = !repeatable(main, ranks).isEmpty();
    List<Variant> ofExtra = needed(extra, ranks);
    isOutOfTime =
        !ofMain.isEmpty()
            || !ofExtra.isEmpty()
            || (hasWinner && !(untimed(extra).isEmpty() && untimed(slowed).isEmpty()));
    List<Variant> rest =
        hasWinner ? affordable(untimed(extra), untimed(slowed), secondsLeft - reserve) : List.of();
    if (!rest.isEmpty()) {
      return Round.rotated(rest, 0, List.of());
    }
    double later = Math.max(0, reserve - cost(contenders, false));
    if (cost(ofMain, false) + later > secondsLeft) {
      // What remains goes to the close modes.
      return !contenders.isEmpty() && cost(contenders, false) <= secondsLeft
          ? Round.rotated(contenders, rounds++, List.of())
          : null;
    }
    List<Variant> all =
        repeatable(Stream.of(main, extra, whatIf).flatMap(List::stream).toList(), ranks);
    // The finer level and the straggler's third run get only time that a tie would not need.
    double forTie = (ROUNDS_OF_A_TIE - FULL_ROUNDS) * cost(contenders, false);
    double spare = secondsLeft - (FULL_ROUNDS - rounds) * cost(all, false) - forTie;
    double share = deepRounds == 0 ? FIRST_DEEP_SHARE : LATER_DEEP_SHARE;
    boolean isDeep = hasLevels && rounds < FULL_ROUNDS && cost(ofMain, true) <= share * spare;
    deepRounds += isDeep ? 1 : 0;
    List<Variant> chosen = new ArrayList<>(ofMain);
    chosen.addAll(
        affordable(
            ofExtra,
            rounds < (spare >= 0 ? FULL_ROUNDS : FULL_ROUNDS - 1)
                ? needed(whatIf, ranks)
                : List.of(),
            secondsLeft - later - cost(ofMain, isDeep)));
    double settling = (ROUNDS_OF_A_TIE - rounds - 1) * cost(chosen, false);
    double lastDeep = hasLevels && deepRounds == 0 ? cost(main, true) / LAST_DEEP_SHARE : 0;
    if (rounds >= FULL_ROUNDS
        && rounds < MAX_FULL_ROUNDS
        && cost(all, false) + settling + lastDeep <= secondsLeft) {
      chosen = all;
    }
    return chosen.isEmpty()
        ? lastDeepRound(repeatable(main, ranks), secondsLeft)
        : Round.rotated(chosen, rounds++, isDeep ? ofMain : List.of());
  }

  private @Nullable Round lastDeepRound(List<Variant> variants, double secondsLeft) {
    if (!hasLevels
        || deepRounds > 0
        || variants.isEmpty()
        || cost(variants, true) > LAST_DEEP_SHARE * secondsLeft) {
      return null;
    }
    deepRounds++;
    return Round.rotated(variants, rounds++, variants);
  }

  /** Returns whole groups in the order of their priority, as long as they fit. */
  private List<Variant> affordable(List<Variant> ofExtra, List<Variant> slowed, double seconds) {
    List<Variant> chosen = new ArrayList<>();
    for (List<Variant> group :
        List.of(ofExtra, only(slowed, each -> !each.isExtra()), only(slowed, Variant::isExtra))) {
      if (!group.isEmpty() && cost(chosen, false) + cost(group, false) > seconds) {
        break;
      }
      chosen.addAll(group);
    }
    return chosen;
  }

  private List<Variant> untimed(List<Variant> variants) {
    return only(variants, each -> !wallSeconds.containsKey(each));
  }

  private List<Variant> needed(List<Variant> variants, Map<Variant, Rank> ranks) {
    return only(
        repeatable(variants, ranks),
        each -> rounds < FULL_ROUNDS || (rounds < MAX_ROUNDS && !rank(each, ranks).isSettled));
  }

  /** Leaves out MLlib beside other modes, and everything if no variant can win. */
  private static List<Variant> repeatable(List<Variant> variants, Map<Variant, Rank> ranks) {
    List<Variant> ranked =
        only(
            variants,
            each -> ranks.containsKey(each) && (each.mode() != Mode.MLLIB || variants.size() == 1));
    return ranked.stream().allMatch(each -> Double.isInfinite(rank(each, ranks).ratio))
        ? List.of()
        : ranked;
  }

  /** Returns the two fastest variants and any others that are close. */
  private static List<Variant> contenders(List<Variant> variants, Map<Variant, Rank> ranks) {
    ToDoubleFunction<Variant> ratio = each -> rank(each, ranks).ratio;
    double second =
        variants.stream()
            .mapToDouble(ratio)
            .filter(Double::isFinite)
            .sorted()
            .limit(2)
            .max()
            .orElse(1);
    return only(variants, each -> ratio.applyAsDouble(each) <= Math.max(CONTENDING_RATIO, second));
  }

  private double cost(List<Variant> variants, boolean isDeep) {
    return variants.stream()
        .mapToDouble(
            each ->
                isDeep ? deepWallSeconds.getOrDefault(each, DEEP_COST * cost(each)) : cost(each))
        .sum();
  }

  private double cost(Variant variant) {
    Double known = wallSeconds.get(variant);
    if (known != null) {
      return known;
    } else if (whatIf.contains(variant)) {
      return UNTIMED_COST * cost(variant.withoutStraggler());
    }
    return extra.contains(variant) ? UNTIMED_COST * cost(main, false) / main.size() : 0;
  }

  private static Rank rank(Variant variant, Map<Variant, Rank> ranks) {
    return Objects.requireNonNull(ranks.get(variant));
  }

  private static List<Variant> only(List<Variant> variants, Predicate<Variant> test) {
    return variants.stream().filter(test).toList();
  }
}
