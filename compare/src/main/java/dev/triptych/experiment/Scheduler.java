package dev.triptych.experiment;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the rounds of a comparison that repeats until its rankings are settled, by what they need
 * and what the budget affords. A round interleaves all conditions. If time is short, best effort
 * has priority over the same optimizer, and both over the straggler. Reads no clock.
 */
final class Scheduler {
  // Rounds of all variants: the first are needed for a ranking, the others only if time remains.
  static final int FULL_ROUNDS = 3;
  static final int ROUNDS_OF_A_TIE = 9;
  private static final int MAX_FULL_ROUNDS = 5;
  private static final int MAX_ROUNDS = 12;

  // Guesses for runs of a kind that has not been timed yet, relative to an ordinary run.
  private static final double UNTIMED_COST = 1.5;
  private static final double DEEP_COST = 2.5;

  /** Shares of the remaining time that the first and the second deep round may take. */
  private static final List<Double> DEEP_SHARES = List.of(0.5, 0.05);

  /** What another run of a variant would do for its ranking, the most urgent first. */
  enum Need {
    /** It can change the winner. */
    DECISIVE,
    /** It can change the variant's place or time. */
    OPEN,
    /** It makes the time of a leading variant more precise. */
    CLOSE,
    NONE
  }

  /**
   * One run of each variant.
   *
   * @param repetition from 0; runs with the same one form pairs in the verdict
   * @param isDeep whether the runs go on to the finest level instead of ending at the headline's
   */
  record Round(List<Variant> variants, int repetition, boolean isDeep) {
    /**
     * Rotates the modes by the repetition, so that none always runs first. A run with a straggler
     * is next to its control, alternately after and before it.
     */
    Round {
      List<String> labels =
          new ArrayList<>(variants.stream().map(Variant::label).distinct().toList());
      Collections.rotate(labels, -repetition);
      variants =
          variants.stream()
              .sorted(
                  Comparator.comparingInt((Variant each) -> labels.indexOf(each.label()))
                      .thenComparing(each -> each.slowed() == (repetition % 2 == 0)))
              .toList();
    }

    /** Returns text such as {@code round 1: sync, async, gossip}. */
    String inWords() {
      return "round %d%s: %s"
          .formatted(
              repetition + 1,
              variants.stream().anyMatch(Variant::slowed)
                  ? ", including a simulated straggler"
                  : "",
              String.join(", ", variants.stream().map(Variant::label).distinct().toList()));
    }
  }

  /** Takes groups of variants in the order of their priority, until one does not fit. */
  private final class Selection {
    private final Set<Variant> chosen = new HashSet<>();
    private boolean isFull;

    /** Adds a group if it and all earlier ones take at most these seconds. */
    void add(List<Variant> group, double seconds) {
      List<Variant> more = only(group, each -> !chosen.contains(each));
      isFull |= !more.isEmpty() && cost(chosen) + cost(more) > seconds;
      if (!isFull) {
        chosen.addAll(more);
      }
    }

    Round round(int repetition) {
      return new Round(only(all, chosen::contains), repetition, false);
    }
  }

  private final List<Variant> all;
  private final List<Variant> main;
  private final List<Variant> extra;
  private final List<Variant> whatIf;
  // False after whole fits, when the straggler matters more than a settled ranking.
  private final boolean recommends;
  private final Deque<Double> deepShares;
  private final Map<Variant, Double> wallSeconds = new HashMap<>();
  private int rounds;
  private boolean isOutOfTime;

  /** Schedules these variants; {@code hasLevels} if there is a finer level to run to. */
  Scheduler(List<Variant> variants, boolean hasLevels) {
    boolean hasControl =
        variants.stream().anyMatch(each -> !each.slowed() && each.mode() != Mode.MLLIB);
    this.all = variants;
    this.recommends = !variants.stream().allMatch(Variant::isExtra);
    this.whatIf = only(variants, each -> hasControl && each.slowed());
    this.extra = only(variants, each -> recommends && each.isExtra() && !whatIf.contains(each));
    this.main = only(variants, each -> !whatIf.contains(each) && !extra.contains(each));
    this.deepShares = new ArrayDeque<>(hasLevels ? DEEP_SHARES : List.of());
  }

  /** Expects a variant's next run to take this wall-clock time, evaluation included. */
  void expect(Variant variant, double seconds) {
    wallSeconds.put(variant, seconds);
  }

  /** Returns true if the last round left a ranking unsettled, or a group without any run. */
  boolean isOutOfTime() {
    return isOutOfTime;
  }

  /**
   * Returns the next round, or null. Until a time is known, that is one of the main variants.
   *
   * @param needs of the variants that may run again, the leading ones first
   * @param secondsLeft for decisive runs
   * @param spareSeconds the part of them for runs that only make times more precise. Open variants
   *     may also take half of the rest.
   */
  @Nullable Round next(Map<Variant, Need> needs, double secondsLeft, double spareSeconds) {
    if (wallSeconds.isEmpty()) {
      return new Round(main, rounds++, false);
    }
    List<Variant> ranked = only(needs.keySet(), main::contains);
    List<Variant> close = only(ranked, each -> needs.get(each) != Need.NONE);
    Predicate<Variant> isOpen =
        each ->
            rounds < MAX_ROUNDS
                && (needs.get(each) == Need.DECISIVE || needs.get(each) == Need.OPEN);
    List<Variant> decisive = only(ranked, isOpen.and(each -> needs.get(each) == Need.DECISIVE));
    List<List<Variant>> slowed =
        List.of(
            only(whatIf, each -> !each.isExtra() && needs.containsKey(each.withoutStraggler())),
            only(whatIf, Variant::isExtra));
    double reserve = recommends ? cost(decisive) : 0;

    // A group that was skipped for lack of time is reconsidered before every round.
    Selection missed = new Selection();
    for (List<Variant> group : ListUtils.union(List.of(extra), slowed)) {
      missed.add(
          only(group, each -> !ranked.isEmpty() && !wallSeconds.containsKey(each)),
          secondsLeft - reserve * Math.max(0, FULL_ROUNDS - rounds));
    }
    isOutOfTime = missed.isFull || Stream.concat(main.stream(), extra.stream()).anyMatch(isOpen);
    if (!missed.chosen.isEmpty()) {
      return missed.round(0);
    }

    Selection next = new Selection();
    double besideRanking = secondsLeft - reserve * Math.max(0, FULL_ROUNDS - rounds - 1);
    double besideTie = secondsLeft - cost(decisive) * Math.max(0, ROUNDS_OF_A_TIE - rounds - 1);
    decisive.forEach(each -> next.add(List.of(each), secondsLeft));
    for (Variant variant : only(ranked, isOpen)) {
      next.add(List.of(variant), Math.min(besideRanking, (secondsLeft + spareSeconds) / 2));
    }
    next.add(only(extra, isOpen), besideRanking);
    if (rounds < FULL_ROUNDS) {
      // The straggler's third run gets only time that a tie would not need.
      slowed.forEach(
          group ->
              next.add(only(group, isOpen), rounds < FULL_ROUNDS - 1 ? besideRanking : besideTie));
    }
    double forDeep = deepShares.isEmpty() ? 0 : DEEP_COST * cost(ranked) / deepShares.getFirst();
    if (rounds < (close.size() > 1 ? MAX_FULL_ROUNDS : FULL_ROUNDS)) {
      double seconds =
          Math.min(spareSeconds, rounds < FULL_ROUNDS ? besideRanking : besideTie - forDeep);
      next.add(close, seconds);
      next.add(only(all, needs::containsKey), seconds);
    }
    if (!next.chosen.isEmpty()) {
      return next.round(rounds++);
    } else if (forDeep == 0 || forDeep > secondsLeft) {
      return null;
    }
    deepShares.removeFirst();
    return new Round(only(all, ranked::contains), rounds++, true);
  }

  /** Returns the expected wall-clock time of one run of each variant. */
  double cost(Collection<Variant> variants) {
    return variants.stream().mapToDouble(this::cost).sum();
  }

  private double cost(Variant variant) {
    Double known = wallSeconds.get(variant);
    if (known != null) {
      return known;
    } else if (whatIf.contains(variant)) {
      return UNTIMED_COST * cost(variant.withoutStraggler());
    }
    return extra.contains(variant) ? UNTIMED_COST * cost(main) / main.size() : 0;
  }

  private static List<Variant> only(Collection<Variant> variants, Predicate<Variant> test) {
    return variants.stream().filter(test).toList();
  }
}
