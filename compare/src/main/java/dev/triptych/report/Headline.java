package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Protocol;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The recommendation of a race in one sentence, or why there is none. It follows the modes' own
 * plans; a straggler is only a what-if.
 */
final class Headline {
  private static final double MIN_BUDGET_FACTOR = 2;

  private Headline() {}

  static String of(Race race) {
    if (race.main != null) {
      return recommendation(race.main);
    } else if (race.level != null) {
      return withoutWinner(race.contests.get(0));
    } else if (!race.raced.stream().allMatch(Run::diverged)) {
      return "No run improved on the initial objective. Try more --epochs or another --step-size.";
    }
    List<String> when =
        race.raced.stream()
            .map(run -> run.mode() + " diverged at update " + run.divergedAtUpdate())
            .toList();
    return Words.and(when) + ". Try a smaller --step-size.";
  }

  private static String withoutWinner(Contest contest) {
    Level level = contest.level();
    Entry closest =
        Collections.min(
            contest.contenders(), Comparator.comparingDouble(entry -> finalExcess(level, entry)));
    double least = finalExcess(level, closest);
    if (!Double.isFinite(least) || closest.disagrees()) {
      return "No mode %s.".formatted(level.words());
    }
    double value =
        level.value() + (level.quantity() == Level.Quantity.HELD_OUT_SCORE ? -least : least);
    return "No mode %s; %s was closest with %s%s."
        .formatted(
            level.words(),
            closest.label(),
            level.objective() == null ? "" : "F = ",
            Words.objective(value));
  }

  /** A run ends with its last weights or, if held-out rows rank it, with the best ones. */
  private static double finalExcess(Level level, Entry entry) {
    List<Point> trace = entry.typical().trace();
    return trace.stream()
        .skip(level.objective() == null ? 0 : Math.max(0, trace.size() - 1))
        .mapToDouble(level::excess)
        .min()
        .orElse(Double.POSITIVE_INFINITY);
  }

  private static String recommendation(Contest contest) {
    List<Entry> ranked = contest.contenders();
    List<String> first = contest.first();
    String reached = contest.level().words();
    String time = ranked.get(0).result();
    String where = contest.unlessPlain(" ");
    String doubt = doubt(contest, ranked.get(0));
    if (!doubt.isEmpty()) {
      return "Undecided: %s %s in %s%s, but %s"
          .formatted(first.get(0), reached, time, where, doubt);
    } else if (ranked.size() == 1) {
      return "%s %s in %s%s.".formatted(first.get(0), reached, time, where);
    } else if (first.size() == 1) {
      return "Use %s: it %s first, in %s%s.".formatted(first.get(0), reached, time, where);
    }
    String slowest = ranked.get(first.size() - 1).result();
    return "Use %s: they %s in %s%s."
        .formatted(
            Words.or(first), reached, time.equals(slowest) ? time : time + " to " + slowest, where);
  }

  /**
   * Returns what the runs leave open and what would settle it, or an empty string if their ranking
   * can be recommended. Simulated times have no noise.
   */
  private static String doubt(Contest contest, Entry fastest) {
    RunsFile file = contest.file();
    List<String> open = new ArrayList<>();
    double factor = MIN_BUDGET_FACTOR;
    int numPairs = Integer.MAX_VALUE;
    double needed = Pairing.CLEAR_RATIO * fastest.orNever();
    for (Entry entry : contest.entries()) {
      if (file.isSimulated() || !entry.contends() || entry.equals(fastest)) {
        continue;
      }
      if (entry.seconds() != null && entry.pairs().isUndecided()) {
        open.add(entry.label() + " took " + entry.result());
        numPairs = Math.min(numPairs, entry.pairs().ratios().size());
        factor = Math.max(factor, (double) Pairing.RUNS_FOR_TIE / numPairs);
      } else if (contest.stoppedEarly().contains(entry)) {
        open.add(entry.label() + " was stopped after " + Words.seconds(entry.secondsRun()));
        factor = Math.max(factor, needed / Math.max(entry.secondsRun(), needed / 100));
      }
    }
    List<String> missing = new ArrayList<>(file.unfinished());
    missing.removeIf(label -> label.endsWith(Protocol.SAME_OPTIMIZER_SUFFIX));
    if (!missing.isEmpty()) {
      open.add(Words.and(missing) + " finished no run");
    }
    return open.isEmpty()
        ? ""
        : Words.and(open) + ". " + remedy(file.limitingBudget(), factor, numPairs);
  }

  private static String remedy(@Nullable Double budget, double factor, int numPairs) {
    boolean isClose = numPairs < Integer.MAX_VALUE;
    if (isClose && numPairs >= Pairing.RUNS_FOR_TIE) {
      return "The times vary too much; repeat it on an idle machine or with more rows.";
    }
    return budget == null
        ? "--seeds %d should settle it."
            .formatted(isClose ? Pairing.RUNS_FOR_TIE : Pairing.MIN_RUNS)
        : "--budget %dm should settle it.".formatted((long) Math.ceil(factor * budget / 60));
  }
}
