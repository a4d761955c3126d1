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

  /**
   * Returns a few sentences, or an empty string if the winner is the same at all levels.
   *
   * @param headline position of the level of the recommendation
   * @param byLevel the ranking on the same workers at each level, coarsest first
   */
  static String of(
      RunsFile file, List<Series> all, List<Level> levels, int headline, List<Contest> byLevel) {
    Contest main = byLevel.get(headline);
    List<String> others = new ArrayList<>();
    int lastOther = -1;

    for (int k = 0; k < levels.size(); k++) {
      Contest contest = byLevel.get(k);
      Entry fastest = contest.fastest();
      Level level = levels.get(k);
      if (isMeasured(all, level, contest)
          && fastest != null
          && !contest.first().contains(main.first().get(0))) {
        others.add(
            "%s is faster to %s (%s)"
                .formatted(
                    fastest.label(), Words.percent(levels.get(k).share()), fastest.result()));
        lastOther = k;
      }
    }
    if (others.isEmpty()) {
      return "";
    }
    return "The winner depends on the precision: %s%s.%s"
        .formatted(
            Words.and(others),
            main.isPlain() ? "" : " " + main.where(),
            testMetric(
                file,
                levels.get(Math.min(headline, lastOther)),
                levels.get(Math.max(headline, lastOther))));
  }

  /** Returns false if a mode was told to stop before the level. */
  static boolean isMeasured(List<Series> all, Level level, Contest contest) {
    return contest.entries().stream()
        .noneMatch(entry -> all.get(entry.series()).stoppedBefore(level));
  }

  /** Returns a sentence if the other criterion, held-out loss or objective, has another winner. */
  static String otherCriterion(Contest main, Level level, Contest contest) {
    Entry fastest = contest.fastest();
    return fastest == null || !Collections.disjoint(main.first(), contest.first())
        ? ""
        : "%s another winner: %s %s first, in %s."
            .formatted(
                level.objective() == null
                    ? "The held-out rows name"
                    : "The training objective names",
                fastest.label(),
                level.words(),
                fastest.result());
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
