package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Run;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.ToDoubleFunction;

/**
 * The recommendation in one sentence. It follows the modes' own plans; a straggler is only a
 * what-if.
 */
final class Headline {
  private Headline() {}

  static String withoutProgress(List<Run> runs) {
    if (!runs.stream().allMatch(Run::diverged)) {
      return "No run improved on the initial objective. Try more --epochs or another --step-size.";
    }
    List<String> when =
        runs.stream()
            .map(run -> run.mode() + " diverged at update " + run.divergedAtUpdate())
            .toList();
    return Words.and(when) + ". Try a smaller --step-size.";
  }

  static String of(RunsFile file, Level level, List<Contest> contests) {
    Contest main = Contests.decisive(contests);
    return main == null
        ? withoutWinner(file, level, contests.get(0))
        : recommendation(file, level, main);
  }

  private static String withoutWinner(RunsFile file, Level level, Contest contest) {
    ToDoubleFunction<Entry> excess = entry -> finalExcess(level, file.runs().get(entry.run()));
    Entry closest =
        contest.entries().stream()
            .filter(Entry::contends)
            .min(Comparator.comparingDouble(excess))
            .orElseThrow();
    double least = excess.applyAsDouble(closest);
    if (!Double.isFinite(least)) {
      return "No mode %s.".formatted(level.words());
    }
    return "No mode %s; %s was closest with %s%s."
        .formatted(
            level.words(),
            closest.label(),
            level.objective() == null ? "" : "F = ",
            Words.objective(
                level.value()
                    + (level.quantity() == Level.Quantity.HELD_OUT_SCORE ? -least : least)));
  }

  /** A run ends with its last weights or, if held-out rows rank it, with the best ones. */
  private static double finalExcess(Level level, Run run) {
    return run.trace().stream()
        .skip(level.objective() == null ? 0 : Math.max(0, run.trace().size() - 1))
        .mapToDouble(level::excess)
        .min()
        .orElse(Double.POSITIVE_INFINITY);
  }

  private static String recommendation(RunsFile file, Level level, Contest contest) {
    String time = Objects.requireNonNull(contest.fastest()).result();
    String where = contest.isPlain() ? "" : " " + contest.where();
    List<String> first = contest.first();
    Doubt doubt = Doubt.of(file, level, contest);
    if (doubt != null) {
      return "Undecided: %s %s in %s%s, but %s. %s"
          .formatted(
              Objects.requireNonNull(contest.fastest()).label(),
              level.words(),
              time,
              where,
              doubt.what(),
              doubt.remedy());
    } else if (contest.numContenders() == 1) {
      return "%s %s in %s%s.".formatted(first.get(0), level.words(), time, where);
    }
    String slowest =
        contest.entries().stream()
            .filter(entry -> entry.label().equals(first.get(first.size() - 1)))
            .findFirst()
            .orElseThrow()
            .result();
    return first.size() == 1
        ? "Use %s: it %s first, in %s%s.".formatted(first.get(0), level.words(), time, where)
        : "Use %s: they %s in %s%s."
            .formatted(
                Words.or(first),
                level.words(),
                time.equals(slowest) ? time : time + " to " + slowest,
                where);
  }
}
