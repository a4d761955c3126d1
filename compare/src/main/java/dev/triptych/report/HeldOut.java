package dev.triptych.report;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.report.Level.Quantity;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.List;
import java.util.Objects;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/** Levels of quality on held-out rows, which the settings of the runs describe. */
record HeldOut(RunsFile.Problem problem, List<Series> all) {
  /** Of the way from the best loss to that of a constant; about the spread between good runs. */
  private static final double SHARE = 0.03;

  /** The same from the best NDCG to that of the most popular items, since few hits decide it. */
  private static final double SHARE_OF_RANKINGS = 0.1;

  /** Of the best loss, which can be a small part of the initial one. */
  private static final double MAX_EXCESS = 0.2;

  /** Returns the level that ranks the runs, or null if the objective does. */
  @Nullable Level ranking() {
    String text = setting(Run.RANKED_BY);
    if (text == null || text.equals(Run.NEAR_BEST)) {
      return text == null ? null : nearBest();
    }
    try {
      QualityTarget target = QualityTarget.parse(text);
      Metric metric = target.metric();
      return level(
          metric == null ? "loss" : metric.label,
          Words.significant(target.value(), 6),
          target.value(),
          metric == null
              ? Quantity.HELD_OUT_LOSS
              : target.isHigherBetter() ? Quantity.HELD_OUT_SCORE : Quantity.HELD_OUT_ERROR);
    } catch (InvalidInputException e) {
      return null; // A later version may have other targets.
    }
  }

  private static Level level(String name, String shown, double value, Quantity quantity) {
    return new Level(0, value, "reached a held-out %s of %s".formatted(name, shown), quantity);
  }

  /**
   * Returns a loss near the best of any run, or null unless all modes have held-out curves. If that
   * run was lucky, the level rises until the median run of some mode reaches it.
   */
  @Nullable Level nearBest() {
    List<Run> modes =
        all.stream().map(Series::representative).filter(run -> !run.isYardstick()).toList();
    if (modes.isEmpty()
        || !modes.stream().allMatch(run -> run.settings().containsKey(Run.HELD_OUT_METRIC))) {
      return null;
    }
    double best = bestLoss();
    double start =
        modes.stream().mapToDouble(run -> losses(run).findFirst().orElse(0)).max().orElseThrow();
    if (!(best < start)) {
      return null;
    }
    Double constant = problem.heldOutConstant();
    if (constant != null && Level.beats(best, constant)) {
      start = Math.min(start, constant);
    }
    double typical = ownPlans().stream().mapToDouble(HeldOut::medianLoss).min().orElseThrow();
    double share = isRanking() ? SHARE_OF_RANKINGS : SHARE;
    double near = best + Math.min(share * (start - best), MAX_EXCESS * Math.abs(best));
    double loss = typical < start ? Math.max(near, typical) : near;
    return level(quantity(), value(loss), loss, Quantity.HELD_OUT_LOSS);
  }

  /** Returns true if the loss is 1 − NDCG. */
  boolean isRanking() {
    return Metric.NDCG.label.equals(setting(Run.HELD_OUT_METRIC));
  }

  String quantity() {
    return isRanking() ? Metric.NDCG.label : "loss";
  }

  /** Writes a loss as the {@link #quantity}. */
  String value(double loss) {
    return Words.significant(isRanking() ? 1 - loss : loss, 4);
  }

  /** Returns the lowest loss of the runs that set the level. */
  double bestLoss() {
    return ownPlans().stream()
        .flatMap(each -> each.runs().stream())
        .filter(run -> !run.settings().containsKey(Run.HELD_OUT_STOP))
        .mapToDouble(HeldOut::bestLoss)
        .min()
        .orElse(Double.POSITIVE_INFINITY);
  }

  static double bestLoss(Run run) {
    return losses(run).min().orElse(Double.POSITIVE_INFINITY);
  }

  private static double medianLoss(Series series) {
    double[] sorted = series.runs().stream().mapToDouble(HeldOut::bestLoss).sorted().toArray();
    return sorted[sorted.length / 2];
  }

  /** Leaves out MLlib, the shared optimizer and stragglers, where there are runs without them. */
  private List<Series> ownPlans() {
    List<Series> own = Series.without(Series.without(all, Run::isYardstick), Run::isExtra);
    return Series.without(own, run -> run.slowed().hasStragglers());
  }

  /** Returns the value of a setting in the first series that has it. */
  @Nullable String setting(String name) {
    return all.stream()
        .map(each -> each.representative().settings().get(name))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private static DoubleStream losses(Run run) {
    return run.trace().stream()
        .map(Point::validationLoss)
        .filter(Objects::nonNull)
        .mapToDouble(Double::doubleValue);
  }
}
