package dev.triptych.report;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.triptych.core.training.Phase;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * The ranking of the modes at one level, on one kind of workers. A mode that is not clearly behind
 * the fastest ties with it, unless its median is behind that of one that is.
 *
 * @param question absent if the comparison did not distinguish the questions
 * @param workers such as {@code homogeneous workers}, with everything that is throttled or
 *     simulated
 * @param slowed whether there was a straggler
 * @param entries one for each mode or variant of it
 * @param first labels of the fastest mode and those that tie with it, fastest first; empty if none
 *     reached the level
 */
public record Contest(
    @Nullable Question question,
    String workers,
    boolean slowed,
    List<Entry> entries,
    List<String> first) {
  /**
   * The medians of one mode over its seeds.
   *
   * @param series position among the series of the file
   * @param runs positions of its runs in the file
   * @param run position of the run with the median time or, if that missed the level, of one that
   *     did
   * @param method what that run executed until the level
   * @param contends false for a baseline such as MLlib's estimator, which is not ranked
   * @param seconds until the level; absent if it was not reached
   * @param passes over the data until then
   * @param passesInVain of a run that missed the level, if the median did
   * @param phase in which that run reached the level, or ended; absent if the runs have no phases
   * @param ratio median of its times over the fastest mode's, seed by seed
   * @param ratioRange of those ratios as text; empty for a single pair
   * @param settled whether its rank needs no more runs
   * @param spent until the level, or in a whole run
   * @param result the seconds as text, or that it did not reach the level
   * @param spread range and number of the runs as text; empty for a single run
   * @param waited share of the time that its workers waited, as text
   */
  public record Entry(
      int series,
      List<Integer> runs,
      int run,
      String label,
      String method,
      boolean contends,
      @Nullable Double seconds,
      @Nullable Double passes,
      @Nullable Double passesInVain,
      @Nullable String phase,
      @Nullable Double ratio,
      String ratioRange,
      boolean settled,
      Breakdown spent,
      String result,
      String spread,
      String waited) {
    /** Runs without phases have only the main one. */
    boolean isIn(Phase other) {
      return phase == null ? other == Phase.MAIN : phase.equals(other.optionName());
    }

    /** Returns the seconds until the level, or infinity. */
    double orNever() {
      return seconds == null ? Double.POSITIVE_INFINITY : seconds;
    }
  }

  /** Returns a heading, such as {@code Best effort} or {@code Homogeneous workers}. */
  @JsonProperty
  public String title() {
    if (question == null) {
      return slowed ? "With " + workers : Words.capitalized(workers);
    }
    return question.title() + (isPlain() ? "" : ", " + where());
  }

  /** Returns true if the workers were neither slowed down nor simulated. */
  boolean isPlain() {
    return workers.equals(Contests.HOMOGENEOUS);
  }

  /** Returns the conditions as a phrase, such as {@code on homogeneous workers}. */
  String where() {
    return (slowed ? "with " : "on ") + workers;
  }

  /** Ranks the series at the given positions. {@code cores} is null if unknown or simulated. */
  static Contest of(
      @Nullable Question question,
      String workers,
      boolean slowed,
      Level level,
      List<Series> all,
      List<Integer> positions,
      List<String> labels,
      @Nullable Integer cores) {
    List<Series> here = positions.stream().map(all::get).toList();
    boolean onlyBaselines = here.stream().allMatch(s -> s.representative().isYardstick());
    Predicate<Series> contends = series -> onlyBaselines || !series.representative().isYardstick();
    ToDoubleFunction<Run> seconds = run -> level.reachedAt(run, Point::seconds);
    ToDoubleFunction<Series> medianSeconds =
        series -> seconds.applyAsDouble(series.medianAt(level));
    Series fastest =
        here.stream().filter(contends).min(Comparator.comparingDouble(medianSeconds)).orElseThrow();
    boolean hasWinner = Double.isFinite(medianSeconds.applyAsDouble(fastest));
    Function<Series, Pairing> pairing =
        s -> Pairing.of(s.attempts(level), fastest.attempts(level), seconds);
    boolean isLeadSettled =
        fastest.attempts(level).size() >= Pairing.MIN_RUNS
            && here.stream()
                .filter(contends)
                .allMatch(s -> s.equals(fastest) || pairing.apply(s).isSettled());
    List<Entry> entries = new ArrayList<>();
    List<Entry> first = new ArrayList<>();
    for (int i = 0; i < here.size(); i++) {
      Series series = here.get(i);
      List<Run> runs = series.attempts(level);
      boolean isRanked = hasWinner && contends.test(series);
      Pairing pairs = pairing.apply(series);
      double median = medianSeconds.applyAsDouble(series);
      boolean reached = Double.isFinite(median);
      Run typical = reached ? series.medianAt(level) : series.miss(level);

      Breakdown spent = Breakdown.of(runs, cores, reached ? median : typical.trainSeconds());
      Entry entry =
          new Entry(
              positions.get(i),
              series.indices(),
              series.indexOf(typical),
              labels.get(i),
              MethodName.of(typical, level.traceOf(typical)),
              contends.test(series),
              reached ? (Double) median : null,
              reached ? (Double) level.reachedAt(typical, Point::epochs) : null,
              reached || typical.trace().isEmpty()
                  ? null
                  : (Double) typical.trace().get(typical.trace().size() - 1).epochs(),
              level.phaseOf(typical),
              reached && Double.isFinite(pairs.median()) ? (Double) pairs.median() : null,
              pairs.range(),
              !isRanked || (series.equals(fastest) ? isLeadSettled : pairs.isSettled()),
              spent,
              reached ? Words.seconds(median) : failure(typical),
              spread(runs.stream().mapToDouble(seconds).sorted().toArray()),
              Words.share(spent.waiting() / Math.max(1e-12, spent.total())));
      entries.add(entry);
      if (isRanked && reached && (series.equals(fastest) || pairs.isTie())) {
        first.add(entry);
      }
    }
    double bestLoser =
        entries.stream()
            .filter(entry -> entry.contends && !first.contains(entry))
            .mapToDouble(Entry::orNever)
            .min()
            .orElse(Double.POSITIVE_INFINITY);
    first.removeIf(entry -> entry.orNever() > bestLoser);
    first.sort(Comparator.comparingDouble(Entry::orNever));
    return new Contest(
        question, workers, slowed, entries, first.stream().map(Entry::label).toList());
  }

  /**
   * Returns how many times slower a mode is than the fastest; a lower bound if it missed the level.
   */
  public double leastRatio(Entry entry) {
    Entry fastest = fastest();
    if (fastest == null || entry.result.startsWith("diverged")) {
      return Double.POSITIVE_INFINITY;
    }
    return entry.ratio != null ? entry.ratio : entry.spent.total() / fastest.orNever();
  }

  /** Returns {@link #first}, or nothing if the time limit stopped a mode that might have won. */
  public List<String> winners(RunsFile file) {
    return Doubt.stoppedEarly(file, this).isEmpty() ? first : List.of();
  }

  int numContenders() {
    return (int) entries.stream().filter(Entry::contends).count();
  }

  /** Returns the mode with the lowest median, or null if none reached the level. */
  @Nullable Entry fastest() {
    return entries.stream()
        .filter(entry -> entry.contends && entry.seconds != null)
        .min(Comparator.comparingDouble(Entry::orNever))
        .orElse(null);
  }

  private static String failure(Run run) {
    return run.diverged()
        ? "diverged at update " + run.divergedAtUpdate()
        : "not within " + Words.seconds(run.trainSeconds());
  }

  static String spread(double[] sorted) {
    int count = sorted.length;
    long reached = Arrays.stream(sorted).filter(Double::isFinite).count();
    if (count == 1) {
      return "";
    }
    return reached == count
        ? "%s to %s in %d runs"
            .formatted(Words.seconds(sorted[0]), Words.seconds(sorted[count - 1]), count)
        : "reached in %d of %d runs".formatted(reached, count);
  }
}
