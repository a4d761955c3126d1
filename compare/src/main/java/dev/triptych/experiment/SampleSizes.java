package dev.triptych.experiment;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Chooses how many of the loaded rows a comparison fits. It starts with a sample that every mode
 * finishes soon, and grows it while the measured times allow. Reads no clock.
 */
final class SampleSizes {
  /** The multiplications of a pass over the first sample. */
  private static final double FIRST_WORK = 1 << 22;

  /** A model that is not convex takes more epochs, and its mini-batches cost more than a pass. */
  private static final double NONCONVEX_COST = 8;

  private static final double MIN_EXAMPLES = 2000;

  /** A smaller step would cost nearly as much again, and show little more. */
  private static final double MIN_GROWTH = 3;

  private static final double MAX_GROWTH = 16;

  /** Time grows like this power of the rows, because some costs are fixed. */
  private static final double EXPONENT = 0.8;

  /** Compilation takes most of the first sample's time. */
  private static final double WARM_SHARE_OF_FIRST = 0.25;

  private final TreeMap<Double, Double> secondsByShare = new TreeMap<>();

  /** Returns the share to start with, given the work of a pass over all examples. */
  static double first(double work, boolean isConvex, long numExamples) {
    return rounded(
        Math.max(
            FIRST_WORK / (isConvex ? work : NONCONVEX_COST * work),
            MIN_EXAMPLES / (double) numExamples));
  }

  /** Returns the share to try after one that was too small to be fitted. */
  static double after(double tooSmall) {
    return rounded(MAX_GROWTH * tooSmall);
  }

  private static double rounded(double share) {
    return MIN_GROWTH * share > 1 ? 1 : new BigDecimal(share, new MathContext(2)).doubleValue();
  }

  /** Notes the time of one fit in every mode. */
  void record(double share, double seconds) {
    secondsByShare.put(share, seconds);
  }

  double measured(double share) {
    return Objects.requireNonNull(secondsByShare.get(share));
  }

  /** Returns the expected time of another fit in every mode, on the largest sample so far. */
  double secondsOfRound() {
    return (secondsByShare.size() == 1 ? WARM_SHARE_OF_FIRST : 1)
        * secondsByShare.lastEntry().getValue();
  }

  /** Returns a larger share whose warm-up and first round fit into these seconds, or null. */
  @Nullable Double next(double seconds) {
    double share = secondsByShare.lastKey();
    double affordable = Math.pow(Math.max(0, seconds) / (2 * secondsOfRound()), 1 / EXPONENT);
    if (share == 1) {
      return null;
    } else if (share * Math.min(affordable, 2 * MAX_GROWTH) >= 1) {
      return 1.0;
    }
    double grown = share * Math.min(affordable, MAX_GROWTH);
    return affordable < MIN_GROWTH
        ? null
        : (Double) new BigDecimal(grown, new MathContext(2)).doubleValue();
  }

  /** Returns the largest share whose round takes at most these seconds, or else the smallest. */
  double within(double seconds) {
    return secondsByShare.descendingMap().entrySet().stream()
        .filter(each -> each.getValue() <= seconds)
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(secondsByShare.firstKey());
  }
}
