package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How to train, and why, in plain English. A pure function of the runs; terminal, {@code runs.json}
 * and report all show it.
 *
 * @param headline which mode to use, or who was first
 * @param reason the largest difference between the first and the others; perhaps empty
 * @param way from the start to the optimum, or null if no run improved
 * @param level that headline and reason speak of, or null if no run improved
 * @param levels all that were looked at
 * @param contests one for each kind of workers
 * @param notes what limits the answer
 */
public record Verdict(
    String headline,
    String reason,
    Level.@Nullable Way way,
    @Nullable Level level,
    List<Level> levels,
    List<Contest> contests,
    List<String> notes) {
  private static final String EVEN = "homogeneous workers";

  /** The verdict on some runs. */
  public static Verdict of(RunsFile file) {
    List<Series> all = Series.of(file.runs());
    List<Run> runs = all.stream().map(Series::representative).toList();
    Level.Way way = Level.Way.of(file);
    List<Level> levels = way == null ? List.of() : Level.of(way, file.problem().target());
    Level level = Level.headline(levels);
    List<Contest> contests = level == null ? List.of() : contests(level, all, runs);
    return new Verdict(
        level == null ? nothing(runs) : headline(level, contests, runs),
        level == null
            ? ""
            : (reason(contests, runs)
                    + atFinestLevel(levels, contests, all, runs)
                    + throttling(runs))
                .strip(),
        way,
        level,
        levels,
        contests,
        Notes.of(file, all));
  }

  /**
   * One for each kind of workers, even ones first. MLlib, whose workers are always its own, stands
   * beside the others in each.
   */
  private static List<Contest> contests(Level level, List<Series> all, List<Run> runs) {
    List<Integer> modes = new ArrayList<>();
    List<Integer> yardsticks = new ArrayList<>();
    for (int i = 0; i < runs.size(); i++) {
      (runs.get(i).isYardstick() ? yardsticks : modes).add(i);
    }
    modes.sort(Comparator.comparing(i -> SlowWorkers.of(runs.get(i)) != null));
    boolean onePace =
        modes.stream().map(i -> SlowWorkers.pace(runs.get(i))).distinct().count() == 1;
    Map<String, List<Integer>> byWorkers = new LinkedHashMap<>();
    if (modes.isEmpty()) {
      byWorkers.put(EVEN, new ArrayList<>());
    }
    for (int i : modes) {
      String slow = SlowWorkers.of(runs.get(i));
      String pace = SlowWorkers.pace(runs.get(i));
      String workers =
          (slow == null ? EVEN : slow) + (onePace || pace.isEmpty() ? "" : ", " + pace);
      byWorkers.computeIfAbsent(workers, unused -> new ArrayList<>()).add(i);
    }
    List<Contest> contests = new ArrayList<>();
    byWorkers.forEach(
        (workers, series) -> {
          series.addAll(yardsticks);
          boolean slowed = SlowWorkers.of(runs.get(series.get(0))) != null;
          contests.add(Contest.of(workers, slowed, level, all, series));
        });
    return contests;
  }

  private static String nothing(List<Run> runs) {
    if (!runs.stream().allMatch(Run::diverged)) {
      return "No run improved on the initial objective. Try more --epochs or another --step-size.";
    }
    List<String> when =
        runs.stream()
            .map(run -> run.mode() + " diverged at update " + run.divergedAtUpdate())
            .toList();
    return Words.and(when) + ". Try a smaller --step-size.";
  }

  private static String headline(Level level, List<Contest> contests, List<Run> runs) {
    List<Contest> decided = contests.stream().filter(c -> !c.first().isEmpty()).toList();
    if (decided.isEmpty()) {
      Run closest = Collections.min(runs, Comparator.comparingDouble(Run::lowestObjective));
      return "No run %s; %s was closest with F = %s."
          .formatted(level.words(), closest.mode(), Words.objective(closest.lowestObjective()));
    }
    Contest even = decided.get(0);
    if (decided.size() == 1 || even.numContenders() == 1) {
      StringBuilder words = new StringBuilder(alone(level, even));
      for (Contest contest : contests) {
        if (contest.first().isEmpty()) {
          words.append(" With ").append(contest.workers()).append(" no mode reached it.");
        } else if (contest != even) {
          words.append(" With ").append(contest.workers()).append(" it took ");
          words.append(contest.entries().get(0).result()).append('.');
        }
      }
      return words.toString();
    }
    Contest slowed = decided.get(decided.size() - 1);
    List<String> both = even.first().stream().filter(slowed.first()::contains).toList();
    if (both.isEmpty()) {
      return "Use %s on %s, but %s with %s."
          .formatted(
              Words.or(even.first()), even.workers(), Words.or(slowed.first()), slowed.workers());
    }
    boolean firstOnEven = even.first().size() == 1;
    boolean firstOnSlowed = slowed.first().size() == 1;
    String sentence;
    if (firstOnEven) {
      sentence =
          firstOnSlowed
              ? "Use %s: it was fastest on %s and with %s."
              : "Use %s: it was fastest on %s and tied for fastest with %s.";
    } else {
      sentence =
          firstOnSlowed
              ? "Use %1$s: it was fastest with %3$s and tied for fastest on %2$s."
              : "Use %s: no mode was clearly faster on %s or with %s.";
    }
    return sentence.formatted(Words.or(both), even.workers(), slowed.workers());
  }

  private static String alone(Level level, Contest contest) {
    Entry fastest = contest.fastest();
    String time = fastest == null ? "" : fastest.result();
    String where = contest.slowed() ? " with " + contest.workers() : "";
    return contest.first().size() > 1
        ? "%s were about equally fast%s: they %s in about %s."
            .formatted(Words.and(contest.first()), where, level.words(), time)
        : "%s %s%s in %s%s."
            .formatted(
                contest.first().get(0),
                level.words(),
                contest.numContenders() > 1 ? " first," : "",
                time,
                where);
  }

  /**
   * Why the others took longer: where their workers spent the additional time. Of the last contest
   * that has a reason: a slow worker tells the modes apart.
   */
  private static String reason(List<Contest> contests, List<Run> runs) {
    List<String> everywhere =
        contests.stream()
            .map(Contest::first)
            .filter(first -> !first.isEmpty())
            .reduce((a, b) -> a.stream().filter(b::contains).toList())
            .orElse(List.of());
    for (int i = contests.size() - 1; i >= 0; i--) {
      Contest contest = contests.get(i);
      Entry first =
          contest.entries().stream()
              .filter(e -> everywhere.contains(e.label()))
              .findFirst()
              .orElse(contest.fastest());
      List<Entry> later =
          contest.entries().stream()
              .filter(e -> e.contends() && !contest.first().contains(e.label()))
              .toList();
      if (first != null && !later.isEmpty()) {
        double longest = later.stream().mapToDouble(Entry::orNever).max().orElseThrow();
        // Of several that took about as long the first one is enough.
        Entry other =
            later.stream().filter(e -> 1.1 * e.orNever() >= longest).findFirst().orElseThrow();
        String where = (contest.slowed() ? "With " : "On ") + contest.workers() + ", ";
        return where + difference(first, other, runs);
      }
    }
    return "";
  }

  private static String difference(Entry first, Entry other, List<Run> runs) {
    Run run = runs.get(other.series());
    if (other.seconds() == null) {
      return run.diverged()
          ? "%s %s.".formatted(other.label(), other.result())
          : "%s did not reach the target%s."
              .formatted(other.label(), other.result().substring("not".length()));
    }
    String ratio = Words.times(other.orNever() / first.orNever());
    String cause = Cause.of(first, runs.get(first.series()), other, run);
    return "%s took %s as long as %s%s."
        .formatted(other.label(), ratio, first.label(), cause.isEmpty() ? "" : ": " + cause);
  }

  /**
   * Names the winner at the finest level wherever a mode that was fastest at the headline's is not.
   */
  private static String atFinestLevel(
      List<Level> levels, List<Contest> contests, List<Series> all, List<Run> runs) {
    Level finest = levels.get(levels.size() - 1);
    List<Contest> finer = contests(finest, all, runs);
    List<String> winners = new ArrayList<>();
    for (int k = 0; k < finer.size(); k++) {
      Contest contest = finer.get(k);
      if (!contest.first().isEmpty() && !contest.first().containsAll(contests.get(k).first())) {
        winners.add(
            Words.or(contest.first()) + (contest.slowed() ? " with " : " on ") + contest.workers());
      }
    }
    return winners.isEmpty()
        ? ""
        : " To reach %s, use %s."
            .formatted(Words.percent(finest.share()), String.join(", and ", winners));
  }

  private static String throttling(List<Run> runs) {
    List<String> paces =
        runs.stream().map(SlowWorkers::pace).filter(pace -> !pace.isEmpty()).distinct().toList();
    return paces.isEmpty() ? "" : " Workers were throttled to " + Words.or(paces) + ".";
  }
}
