package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Says who won each contest, and why.
 *
 * @param main the contest of the headline, or null if no mode reached the level with its own plan
 * @param runs one for each series
 */
record Answers(
    RunsFile file, Level level, List<Contest> contests, @Nullable Contest main, List<Run> runs) {

  /** Leaves the outcome of one contest to the headline. */
  String of(Contest contest) {
    List<String> sentences = new ArrayList<>();
    Cause cause = cause(contest);
    if (contest.question() == Question.SAME_OPTIMIZER
        || !contest.equals(main == null ? contests.get(0) : main)) {
      sentences.add(conditions(contest) + ", " + outcome(contest));
    }
    if (cause != null) {
      boolean needsConditions = contest.equals(main) && !contest.isPlain();
      sentences.add(
          (needsConditions ? Words.capitalized(contest.where()) + ", " : "") + cause.text());
    }
    if (contest.equals(main)) {
      sentences.addAll(Cause.phases(level, contest));
      sentences.addAll(ModelParallelReason.of(file, contest, runs, cause));
    }
    return String.join(" ", sentences);
  }

  private static String conditions(Contest contest) {
    if (contest.question() != Question.SAME_OPTIMIZER) {
      return Words.capitalized(contest.where());
    }
    return "With the same optimizer"
        + (contest.isPlain()
            ? ""
            : contest.slowed() ? " and " + contest.workers() : " " + contest.where());
  }

  private String outcome(Contest contest) {
    Entry fastest = contest.fastest();
    List<String> first = contest.first();
    if (fastest == null) {
      return "no mode reached it.";
    } else if (contest.numContenders() == 1) {
      return "%s took %s.".formatted(fastest.label(), fastest.result());
    }
    List<String> stopped = Doubt.stoppedEarly(file, contest);
    if (!stopped.isEmpty()) {
      return "%s led, but the time limit stopped %s too early to tell."
          .formatted(Words.and(first), Words.and(stopped));
    } else if (contest.question() == Question.SAME_OPTIMIZER || main == null) {
      return first.size() == 1 ? first.get(0) + " was fastest." : Words.and(first) + " tied.";
    } else if (!first.contains(main.first().get(0))) {
      return "use " + Words.or(first) + ".";
    }
    return first.size() == 1 ? first.get(0) + " was also fastest." : Words.and(first) + " tied.";
  }

  /**
   * Compares the winner with the nearest clearly slower entry, preferably of another mode. With a
   * straggler, it explains only why the recommended mode lost, if it did.
   */
  @Nullable Cause cause(Contest contest) {
    Entry fastest = contest.fastest();
    if (fastest == null || main == null) {
      return null;
    }
    Cause.Side fast = Cause.Side.of(fastest, runs);
    String recommended = main.first().get(0);
    boolean explainsAny =
        contest.equals(main)
            || contest.question() == Question.SAME_OPTIMIZER
            || main.first().size() == main.numContenders();
    return contest.entries().stream()
        .filter(entry -> entry.contends() && !contest.first().contains(entry.label()))
        .filter(entry -> file.isSimulated() || !Doubt.wasStoppedEarly(file, entry, fastest))
        .filter(entry -> explainsAny || entry.label().equals(recommended))
        .map(entry -> Cause.Side.of(entry, runs))
        .min(
            Comparator.comparing((Cause.Side side) -> !side.entry().label().equals(recommended))
                .thenComparing(side -> side.run().mode().equals(fast.run().mode()))
                .thenComparingDouble(side -> side.entry().orNever()))
        .map(
            slow ->
                new Cause(
                    fast,
                    slow,
                    overfitting(fastest, slow.entry()),
                    sharedRatio(contest, fast, slow)))
        .orElse(null);
  }

  /** Returns the ratio of two modes' times with the same optimizer, on the same workers. */
  private @Nullable Double sharedRatio(Contest contest, Cause.Side fast, Cause.Side slow) {
    Map<String, Double> seconds = new HashMap<>();
    contests.stream()
        .filter(
            each ->
                each.question() == Question.SAME_OPTIMIZER
                    && each.workers().equals(contest.workers()))
        .flatMap(each -> each.entries().stream())
        .forEach(entry -> seconds.put(runs.get(entry.series()).mode(), entry.orNever()));
    double ratio =
        seconds.getOrDefault(slow.run().mode(), Double.NaN)
            / seconds.getOrDefault(fast.run().mode(), Double.NaN);
    return Double.isNaN(ratio) || fast.run().mode().equals(slow.run().mode())
        ? null
        : (Double) ratio;
  }

  /** A mode overfits if it fits the training rows better than the winner and misses the level. */
  private Cause.@Nullable Overfitting overfitting(Entry winner, Entry loser) {
    Run run = file.runs().get(loser.run());
    double objective = level.reachedAt(file.runs().get(winner.run()), RunsFile.Point::objective);
    return level.objective() == null && loser.seconds() == null && run.lowestObjective() < objective
        ? new Cause.Overfitting(run.lowestObjective(), objective, HeldOut.bestLoss(run))
        : null;
  }
}
