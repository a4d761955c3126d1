package dev.triptych.experiment;

import dev.triptych.report.WholeFits;
import dev.triptych.report.WholeFits.Candidate;
import dev.triptych.report.WholeFits.Timing;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Chooses the candidates of each round of whole fits after the warm-up. Reads no clock. */
final class FitRounds {
  private static final int MIN_ROUNDS = 3;
  private static final int MAX_ROUNDS = 9;

  /** Noise and JIT compilation can reverse a smaller ratio of two times. */
  private static final double CONTENDING_RATIO = 1.3;

  private static final double SETTLED_SPEEDUP = 1.1;

  /** The least time of a warm fit, relative to its warm-up. */
  private static final double WARM_SHARE = 0.5;

  private FitRounds() {}

  /**
   * Returns the candidates in their order, or none after the last round.
   *
   * @param round from 1
   * @param secondsLeft for fits that can change the advice
   * @param spareSeconds for fits that only make the times more precise. A leader that is still
   *     getting faster may also take half of the other seconds.
   */
  static List<Candidate> next(
      WholeFits ranking, int round, double secondsLeft, double spareSeconds) {
    Candidate advised = ranking.advised();
    List<Candidate> all =
        ranking.candidates().stream().filter(each -> isRepeatable(each, round)).toList();
    if (round > MAX_ROUNDS || !all.contains(advised)) {
      return List.of();
    }
    List<Candidate> close =
        Stream.concat(
                Stream.of(advised),
                ranking.rivals().stream()
                    .filter(all::contains)
                    .filter(
                        each ->
                            each.asGiven()
                                || !WholeFits.beats(advised, each)
                                || (round > 1 && WholeFits.ratio(each, advised) < CONTENDING_RATIO))
                    .sorted(
                        Comparator.comparing((Candidate each) -> !each.asGiven())
                            .thenComparingDouble(Candidate::seconds)))
            .toList();
    boolean isNeeded =
        round == 1
            || ranking.open().stream().anyMatch(all::contains)
            || (round <= MIN_ROUNDS && close.size() > 1 && !advised.asGiven());
    boolean isUseful =
        round <= (close.size() > 1 ? WholeFits.MAX_PAIRS : MIN_ROUNDS) || isSpeedingUp(advised);
    List<Candidate> chosen = new ArrayList<>();
    if ((isNeeded || isUseful) && cost(all) <= spareSeconds) {
      chosen.addAll(all);
    } else if (isNeeded || isUseful) {
      chosen.addAll(close);
      while (!chosen.isEmpty() && cost(chosen) > (isNeeded ? secondsLeft : spareSeconds)) {
        chosen.remove(chosen.size() - 1);
      }
    }
    if (chosen.isEmpty()
        && isSpeedingUp(advised)
        && cost(List.of(advised)) <= (secondsLeft + spareSeconds) / 2) {
      chosen.add(advised);
    }
    Collections.rotate(chosen, 1 - round);
    return chosen;
  }

  /** Returns true if one more warm-up leaves time for two warm fits of each candidate so far. */
  static boolean affordsAnother(WholeFits ranking, double secondsLeft) {
    List<Candidate> warm =
        ranking.candidates().stream().filter(each -> isRepeatable(each, 1)).toList();
    double warmUp = warm.stream().mapToDouble(Candidate::seconds).min().orElse(0);
    return warmUp + 2 * cost(warm) <= secondsLeft;
  }

  /** Returns false if linear scaling to this many times the replicas would not take the lead. */
  static boolean couldLead(WholeFits ranking, Candidate candidate, double growth) {
    return WholeFits.ratio(candidate, ranking.advised()) < growth;
  }

  /** A candidate that has missed a round would be colder than the others. */
  private static boolean isRepeatable(Candidate candidate, int round) {
    return candidate.timings().stream()
        .anyMatch(each -> each.round() == round - 1 && each.finished());
  }

  /** Returns true if one of the latest two fits was clearly the fastest so far. */
  private static boolean isSpeedingUp(Candidate candidate) {
    List<Double> times =
        candidate.timings().stream().map(each -> each.seconds() / each.share()).toList();
    int numEarlier = Math.max(1, times.size() - 2);
    return SETTLED_SPEEDUP * Collections.min(times) < Collections.min(times.subList(0, numEarlier));
  }

  private static double cost(List<Candidate> candidates) {
    return candidates.stream()
        .map(FitRounds::latest)
        .mapToDouble(each -> each.round() == 0 ? WARM_SHARE * each.seconds() : each.seconds())
        .sum();
  }

  private static Timing latest(Candidate candidate) {
    return candidate.timings().get(candidate.timings().size() - 1);
  }
}
