package dev.triptych.report;

import static dev.triptych.core.InvalidInputException.require;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The fits that a comparison timed from the call to the model: {@code fits} in {@code runs.json}.
 *
 * @param sampleShare of all rows that the comparison loaded; absent without a sample, or if unknown
 */
public record WholeFits(List<Candidate> candidates, @Nullable Double sampleShare) {
  /** The setting of a run that names its candidate. */
  public static final String CANDIDATE = "candidate";

  /**
   * One way to fit.
   *
   * @param asGiven whether it is what runs without advice
   * @param run position of its first run in the file; absent if no fit finished
   * @param layout such as {@code 2 replicas of 4 cores}
   * @param quality on rows that its warm-up did not train on, if measured
   */
  public record Candidate(
      String label,
      boolean asGiven,
      @Nullable Integer run,
      String layout,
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

  public WholeFits {
    require(
        sampleShare == null || sampleShare > 0,
        "sampleShare: expected a positive number, got %s",
        sampleShare);
  }

  void check(int numRuns) {
    require(
        candidates.stream().anyMatch(each -> each.run != null),
        "fits: expected a candidate with a run");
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
              each.quality,
              each.timings));
    }
    return new WholeFits(all, other.sampleShare);
  }
}
