package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Run;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/** The recommendation. It follows the first contest; a straggler is only a what-if. */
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

  static String of(Level level, List<Contest> contests, List<Run> runs) {
    Contest main = Verdict.decisive(contests);
    if (main == null) {
      Run closest = Collections.min(runs, Comparator.comparingDouble(Run::lowestObjective));
      return "No run %s; %s was closest with F = %s."
          .formatted(level.words(), closest.mode(), Words.objective(closest.lowestObjective()));
    }
    StringBuilder text = new StringBuilder(recommendation(level, main));
    for (Contest contest : contests) {
      if (!contest.equals(main)) {
        text.append(' ').append(Words.capitalized(contest.where())).append(whatIf(main, contest));
      }
    }
    return text.toString();
  }

  private static String recommendation(Level level, Contest contest) {
    String time = Objects.requireNonNull(contest.fastest()).result();
    String where = contest.workers().equals(Verdict.HOMOGENEOUS) ? "" : " " + contest.where();
    List<String> first = contest.first();
    if (contest.numContenders() == 1) {
      return "%s %s in %s%s.".formatted(first.get(0), level.words(), time, where);
    }
    return first.size() == 1
        ? "Use %s: it %s first, in %s%s.".formatted(first.get(0), level.words(), time, where)
        : "Use %s: it %s in %s%s, though %s not clearly slower."
            .formatted(
                first.get(0),
                level.words(),
                time,
                where,
                Words.and(first.subList(1, first.size())) + (first.size() == 2 ? " was" : " were"));
  }

  private static String whatIf(Contest main, Contest other) {
    Entry fastest = other.fastest();
    if (fastest == null) {
      return ", no mode reached it.";
    }
    if (other.numContenders() == 1) {
      return ", %s took %s."
          .formatted(main.numContenders() == 1 ? "it" : fastest.label(), fastest.result());
    }
    if (!other.first().contains(main.first().get(0))) {
      return ", use " + Words.or(other.first()) + ".";
    }
    return fastest.label().equals(main.first().get(0))
        ? ", it was also fastest."
        : ", %s was fastest, though not clearly.".formatted(fastest.label());
  }
}
