package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.ToDoubleFunction;

/** Says whether another level has another winner, and whether the test metric can tell. */
final class Precision {
  private Precision() {}

  /** Returns a few sentences, or an empty string if the winner is the same by every measure. */
  static String of(Race race, Contest main) {
    int position = race.contests.indexOf(main);
    boolean isObjective = main.level().objective() != null;
    Level other = isObjective ? race.heldOut.nearBest() : Level.headline(race.levels);
    return Words.joined(
        " ",
        isObjective ? otherLevels(race, main, position) : "",
        other == null ? "" : otherCriterion(main, race.at(other).get(position)));
  }

  private static String otherLevels(Race race, Contest main, int position) {
    List<String> others = new ArrayList<>();
    Level last = main.level();
    for (Level level : race.levels) {
      Contest contest = race.at(level).get(position);
      Entry fastest = contest.fastest();
      if (race.isMeasured(contest, level)
          && fastest != null
          && !contest.first().contains(main.first().get(0))) {
        others.add(
            "%s is faster to %s (%s)"
                .formatted(fastest.label(), Words.percent(level.share()), fastest.result()));
        last = level;
      }
    }
    if (others.isEmpty()) {
      return "";
    }
    String tested =
        last.share() > main.level().share()
            ? testMetric(race.file, last, main.level())
            : testMetric(race.file, main.level(), last);
    return "The winner depends on the precision: %s%s.%s"
        .formatted(Words.and(others), main.unlessPlain(" "), tested);
  }

  /** Returns a sentence if the other criterion, held-out loss or objective, has another winner. */
  private static String otherCriterion(Contest main, Contest other) {
    Entry fastest = other.fastest();
    if (fastest == null || !Collections.disjoint(main.first(), other.first())) {
      return "";
    }
    Level level = other.level();
    String subject =
        level.objective() == null ? "The held-out rows name" : "The training objective names";
    return "%s another winner: %s %s first, in %s."
        .formatted(subject, fastest.label(), level.words(), fastest.result());
  }

  /** Compares the metric within runs that passed both levels, against its standard error. */
  private static String testMetric(RunsFile file, Level coarse, Level fine) {
    Long numRows = file.data().testRows();
    if (numRows == null) {
      return " Add --holdout 0.2 or --test to see whether a test metric changes.";
    }
    ToDoubleFunction<Point> metric =
        point -> Objects.requireNonNullElse(point.testMetric(), Double.NaN);
    List<Run> runs =
        file.runs().stream()
            .filter(
                run -> Double.isFinite(coarse.reachedAt(run, metric) + fine.reachedAt(run, metric)))
            .toList();
    if (runs.isEmpty()) {
      return "";
    }
    double before = Pairing.median(runs, run -> coarse.reachedAt(run, metric));
    double after = Pairing.median(runs, run -> fine.reachedAt(run, metric));
    boolean isRmse =
        file.runs().stream().anyMatch(run -> run.finalTestMetrics().containsKey("rmse"));
    double error =
        isRmse ? after / Math.sqrt(2.0 * numRows) : Math.sqrt(after * (1 - after) / numRows);
    return " Test %s is %s at %s and %s at %s, a difference %s the standard error of the test set (%s)."
        .formatted(
            isRmse ? "RMSE" : "accuracy",
            Words.significant(before, 4),
            Words.percent(coarse.share()),
            Words.significant(after, 4),
            Words.percent(fine.share()),
            Math.abs(after - before) > error ? "beyond" : "within",
            new BigDecimal(error).round(new MathContext(2)).toPlainString());
  }
}
