package dev.triptych.report;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.StopReason;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Question;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.DoubleStream;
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
 */
public record Contest(
    @JsonIgnore RunsFile file,
    @JsonIgnore Level level,
    @Nullable Question question,
    String workers,
    boolean slowed,
    List<Entry> entries) {
  static final String HOMOGENEOUS = "homogeneous workers";
  static final String UNEVEN = "workers of uneven speed";

  /**
   * The medians of one mode over its seeds.
   *
   * @param series position among the series of the file
   * @param runs positions of its runs in the file
   * @param run position of the typical run in the file
   * @param method what that run executed until the level
   * @param contends false for a baseline such as MLlib's estimator, which is not ranked
   * @param seconds until the level; absent if it was not reached
   * @param passes over the data until then
   * @param updates until then, as well as the payload in {@code bytes}
   * @param disagrees whether it missed the level because gossip's nodes did not agree
   * @param phase in which that run reached the level, or ended; absent if the runs have no phases
   * @param ratio median of its times over the fastest mode's, seed by seed
   * @param settled whether its rank needs no more runs
   * @param spent until the level, or in a whole run
   * @param spread range and number of the runs as text; empty for a single run
   * @param typical the run with the median time or, if that missed the level, one that did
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
      @Nullable Double updates,
      @Nullable Double bytes,
      boolean disagrees,
      @Nullable String phase,
      @Nullable Double ratio,
      boolean settled,
      Breakdown spent,
      String spread,
      @JsonIgnore Run typical,
      @JsonIgnore Pairing pairs) {
    /** Returns the seconds as text, or that it did not reach the level. */
    @JsonProperty
    public String result() {
      if (seconds != null) {
        return Words.seconds(seconds);
      } else if (disagrees) {
        return "nodes disagree";
      }
      return typical.diverged()
          ? "diverged at update " + typical.divergedAtUpdate()
          : "not within " + Words.seconds(typical.trainSeconds());
    }

    boolean hasDiverged() {
      return seconds == null && typical.diverged();
    }

    /** Runs without phases have only the main one. */
    boolean isIn(Phase other) {
      return phase == null ? other == Phase.MAIN : phase.equals(other.optionName());
    }

    /** Returns the seconds until the level, or infinity. */
    double orNever() {
      return seconds == null ? Double.POSITIVE_INFINITY : seconds;
    }

    /** Returns the seconds until the level or, if it missed that, until the end of its run. */
    double secondsRun() {
      return seconds == null ? typical.trainSeconds() : seconds;
    }

    /** Returns the passes in those seconds. */
    double passesRun() {
      return passes == null ? Objects.requireNonNullElse(typical.passes(), 0.0) : passes;
    }

    /** Returns text such as {@code 3.5}, or {@code over 200} if it missed the level. */
    String passesInWords() {
      return (seconds == null ? "over " : "") + Words.significant(passesRun(), 2);
    }

    /** Returns the same for its updates. */
    String updatesInWords() {
      return updates == null
          ? Choice.text("over %,d", Objects.requireNonNullElse(typical.updates(), 0L))
          : Choice.text("%,.0f", updates);
    }

    /** Returns the payload of the whole run over its passes, or 0. */
    double bytesPerPass() {
      Point last =
          typical.trace().isEmpty() ? null : typical.trace().get(typical.trace().size() - 1);
      return last == null || last.bytes() == null || last.epochs() == 0
          ? 0
          : (double) last.bytes() / last.epochs();
    }

    boolean usesLbfgs() {
      return "lbfgs".equals(typical.settings().get("sync-algorithm"));
    }
  }

  /** Ranks some series, which have these labels. */
  static List<Entry> rank(RunsFile file, Level level, List<Series> here, List<String> labels) {
    boolean onlyBaselines = here.stream().allMatch(s -> s.representative().isYardstick());
    List<Series> contenders =
        here.stream().filter(s -> onlyBaselines || !s.representative().isYardstick()).toList();
    Series fastest =
        Collections.min(
            contenders, Comparator.comparingDouble(s -> level.seconds(s.medianAt(level))));
    boolean hasWinner = Double.isFinite(level.seconds(fastest.medianAt(level)));
    Function<Series, Pairing> pairing =
        s -> Pairing.of(s.attempts(level), fastest.attempts(level), level::seconds);
    boolean isLeadSettled =
        fastest.attempts(level).size() >= Pairing.MIN_RUNS
            && contenders.stream().allMatch(s -> s.equals(fastest) || pairing.apply(s).isSettled());
    List<Entry> entries = new ArrayList<>();
    for (Series series : here) {
      List<Run> runs = series.attempts(level);
      boolean contends = contenders.contains(series);
      Pairing pairs = pairing.apply(series);
      double median = level.seconds(series.medianAt(level));
      boolean reached = Double.isFinite(median);
      Run typical = reached ? series.medianAt(level) : series.miss(level);
      entries.add(
          new Entry(
              series.position(),
              series.indices(),
              series.indexOf(typical),
              labels.get(entries.size()),
              MethodName.of(typical, level.traceOf(typical)),
              contends,
              reached ? (Double) median : null,
              reached ? (Double) level.reachedAt(typical, Point::epochs) : null,
              reached ? (Double) level.reachedAt(typical, Point::updates) : null,
              reached ? (Double) level.bytes(typical) : null,
              level.isMissedByNodes(typical),
              level.phaseOf(typical),
              reached && Double.isFinite(pairs.median()) ? (Double) pairs.median() : null,
              !hasWinner
                  || !contends
                  || (series.equals(fastest) ? isLeadSettled : pairs.isSettled()),
              Breakdown.of(runs, file.cores(), reached ? median : typical.trainSeconds()),
              spread(runs.stream().mapToDouble(level::seconds)),
              typical,
              pairs));
    }
    return entries;
  }

  /** Returns the labels of the fastest mode and those that tie with it, fastest first, or none. */
  @JsonProperty
  public List<String> first() {
    Entry fastest = fastest();
    Predicate<Entry> ties =
        entry -> entry.seconds != null && (entry.equals(fastest) || entry.pairs.isTie());
    double bestLoser =
        contenders().stream()
            .filter(ties.negate())
            .mapToDouble(Entry::orNever)
            .min()
            .orElse(Double.POSITIVE_INFINITY);
    return contenders().stream()
        .filter(ties.and(entry -> entry.orNever() <= bestLoser))
        .map(Entry::label)
        .toList();
  }

  /** Returns {@link #first}, or nothing if the time limit stopped a mode that might have won. */
  public List<String> winners() {
    return stoppedEarly().isEmpty() ? first() : List.of();
  }

  /** Returns the modes whose run the budget ended before they had clearly lost. */
  List<Entry> stoppedEarly() {
    Entry fastest = fastest();
    if (fastest == null || file.isSimulated()) {
      return List.of();
    }
    return contenders().stream()
        .filter(
            entry ->
                entry.seconds == null
                    && entry.secondsRun() < Pairing.CLEAR_RATIO * fastest.orNever())
        .filter(entry -> !entry.typical.cannotAgree())
        .filter(entry -> entry.typical.stopReason().equals(StopReason.OUT_OF_TIME.optionName()))
        .toList();
  }

  /**
   * Returns how many times slower a mode is than the fastest; a lower bound if it missed the level.
   */
  public double leastRatio(Entry entry) {
    Entry fastest = fastest();
    if (fastest == null || entry.hasDiverged()) {
      return Double.POSITIVE_INFINITY;
    }
    return entry.ratio != null ? entry.ratio : entry.spent.total() / fastest.orNever();
  }

  /** Returns the entries that are ranked, fastest first. */
  public List<Entry> contenders() {
    return entries.stream()
        .filter(Entry::contends)
        .sorted(Comparator.comparingDouble(Entry::orNever))
        .toList();
  }

  /** Returns the mode with the lowest median, or null if none reached the level. */
  @Nullable Entry fastest() {
    Entry leader = contenders().get(0);
    return leader.seconds == null ? null : leader;
  }

  /** Returns a heading, such as {@code Best effort} or {@code Homogeneous workers}. */
  @JsonProperty
  public String title() {
    if (question == null) {
      return slowed ? "With " + workers : Words.capitalized(workers);
    }
    return question.title() + unlessPlain(", ");
  }

  /** Returns true if it only compares the architectures. */
  boolean isExtra() {
    return question == Question.SAME_OPTIMIZER;
  }

  /** Returns true if the workers were neither slowed down nor simulated. */
  boolean isPlain() {
    return workers.equals(HOMOGENEOUS) || workers.equals(UNEVEN);
  }

  /** Returns the conditions as a phrase, such as {@code on homogeneous workers}. */
  String where() {
    return (slowed ? "with " : "on ") + workers;
  }

  /** Returns that phrase after a separator, or nothing where the conditions need no mention. */
  String unlessPlain(String separator) {
    return isPlain() ? "" : separator + where();
  }

  /** Returns the range and number of some times, of which an infinite one missed the level. */
  static String spread(DoubleStream seconds) {
    double[] sorted = seconds.sorted().toArray();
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
