package dev.triptych.report;

import dev.triptych.report.RunsFile.Run;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * The times of one mode over those of the fastest, seed by seed.
 *
 * @param ratios ascending; infinite where the mode missed the level
 * @param ofMedians the ratio of the two median times
 */
record Pairing(List<Double> ratios, double ofMedians) {
  /** Runs after which a clear difference is trusted. */
  static final int MIN_RUNS = 3;

  private static final double TIE = 1.1;
  private static final double TIE_OF_ONE_RUN = 1.5;
  static final double CLEAR_RATIO = 1.5;
  private static final int RUNS_FOR_SMALL_DIFFERENCE = 5;
  static final int RUNS_FOR_TIE = 9;

  /** Compares the medians if the two have no seed in common. */
  static Pairing of(List<Run> runs, List<Run> fastest, ToDoubleFunction<Run> seconds) {
    List<Double> pairs =
        fastest.stream()
            .flatMap(
                first ->
                    runs.stream()
                        .filter(run -> run.seed() == first.seed())
                        .map(run -> seconds.applyAsDouble(run) / seconds.applyAsDouble(first)))
            .filter(ratio -> !ratio.isNaN())
            .sorted()
            .toList();
    double ofMedians = median(runs, seconds) / median(fastest, seconds);
    return new Pairing(pairs.isEmpty() ? List.of(ofMedians) : pairs, ofMedians);
  }

  static <T> double median(List<T> items, ToDoubleFunction<T> value) {
    double[] sorted = items.stream().mapToDouble(value).sorted().toArray();
    int half = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[half] : (sorted[half - 1] + sorted[half]) / 2;
  }

  double median() {
    return median(ratios, Double::doubleValue);
  }

  /** Returns the range of the ratios as text, or an empty string for a single pair. */
  String range() {
    double highest = ratios.get(ratios.size() - 1);
    if (ratios.size() == 1 || !Double.isFinite(highest)) {
      return "";
    }
    String from = Words.significant(ratios.get(0), ratios.get(0) < TIE ? 3 : 2);
    String to = Words.significant(highest, 2);
    return from.equals(to) ? from : from + " to " + to;
  }

  boolean isTie() {
    return ratios.size() == 1
        ? ratios.get(0) < TIE_OF_ONE_RUN
        : median() < TIE
            || (ratios.get(0) <= 1
                && Double.isFinite(median())
                && !(isWide() && hasLostSignificantly()));
  }

  /** Returns true if the difference would matter, unless it is noise. */
  private boolean isWide() {
    return ofMedians >= CLEAR_RATIO;
  }

  /** A one-sided sign test at 5%, by the normal approximation. */
  private boolean hasLostSignificantly() {
    return 2 * numLost() - 1 - ratios.size() >= 1.645 * Math.sqrt(ratios.size());
  }

  private long numLost() {
    return ratios.stream().filter(ratio -> ratio > 1).count();
  }

  /** Returns true if the runs show neither a clear difference nor that there is none. */
  boolean isUndecided() {
    if (ratios.get(0) >= CLEAR_RATIO) {
      return false;
    }
    boolean isClose = ratios.size() >= MIN_RUNS && Math.max(median(), ofMedians) < TIE;
    return (isTie() && isWide()) || !(isClose || isSettled());
  }

  /** Returns true if further runs are unlikely to change which of the two is recommended. */
  boolean isSettled() {
    if (isTie()) {
      // Once the fastest mode has won a majority of all planned pairs, the rest cannot change that.
      return ratios.size() >= RUNS_FOR_TIE || (numLost() > RUNS_FOR_TIE / 2 && !isWide());
    }
    return ratios.size() >= (ratios.get(0) < CLEAR_RATIO ? RUNS_FOR_SMALL_DIFFERENCE : MIN_RUNS);
  }
}
