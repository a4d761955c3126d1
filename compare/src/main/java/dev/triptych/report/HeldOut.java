package dev.triptych.report;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.QualityTarget;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.List;
import java.util.Objects;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/** Levels of quality on held-out rows, and the settings of a run that describe them. */
public final class HeldOut {
  /** Names the metric beside the loss, such as {@code AUC}. */
  public static final String METRIC = "held-out-metric";

  /** The value that the best constant prediction has in the metric of the verdict's table. */
  public static final String CONSTANT = "constant-metric";

  /** Is {@link #NEAR_BEST} or a {@link QualityTarget} if held-out quality decides the ranking. */
  public static final String RANKING = "ranked-by";

  public static final String NEAR_BEST = "held-out loss";

  /** Marks a run that could stop at the level, which earlier runs had set. */
  public static final String STOP = "held-out-stop";

  /** Of the way from the best loss to that of a constant; about the spread between good runs. */
  private static final double SHARE = 0.03;

  /** The same from the best NDCG to that of the most popular items, since few hits decide it. */
  private static final double SHARE_OF_RANKINGS = 0.1;

  /** Of the best loss, which can be a small part of the initial one. */
  private static final double MAX_EXCESS = 0.2;

  private HeldOut() {}

  /** Returns the level that ranks the runs, or null if the objective does. */
  static @Nullable Level ranking(RunsFile file, List<Series> all) {
    String text = setting(all, RANKING);
    if (text == null || text.equals(NEAR_BEST)) {
      return text == null ? null : nearBest(file, all);
    }
    try {
      return of(QualityTarget.parse(text));
    } catch (InvalidInputException e) {
      return null; // A later version may have other targets.
    }
  }

  /**
   * Returns a loss near the best of any run, or null unless all modes have held-out curves. If that
   * run was lucky, the level rises until the median run of some mode reaches it.
   */
  static @Nullable Level nearBest(RunsFile file, List<Series> all) {
    List<Series> modes = all.stream().filter(each -> !each.representative().isYardstick()).toList();
    if (modes.isEmpty()
        || modes.stream().anyMatch(each -> setting(List.of(each), METRIC) == null)) {
      return null;
    }
    double best = bestLoss(modes);
    double start =
        modes.stream()
            .mapToDouble(each -> losses(each.representative()).findFirst().orElse(0))
            .max()
            .orElseThrow();
    if (!(best < start)) {
      return null;
    }
    Double constant = file.problem().heldOutConstant();
    if (constant != null && Level.beats(best, constant)) {
      start = Math.min(start, constant);
    }
    double typical =
        ownPlans(modes).stream()
            .mapToDouble(
                each ->
                    each.runs().stream()
                        .mapToDouble(HeldOut::bestLoss)
                        .sorted()
                        .toArray()[each.runs().size() / 2])
            .min()
            .orElseThrow();
    double near =
        best
            + Math.min(
                (isRanking(all) ? SHARE_OF_RANKINGS : SHARE) * (start - best),
                MAX_EXCESS * Math.abs(best));
    double loss = typical < start ? Math.max(near, typical) : near;
    return new Level(
        0,
        loss,
        "reached a held-out %s of %s".formatted(quantity(all), value(all, loss)),
        Level.Quantity.HELD_OUT_LOSS);
  }

  /** Returns true if the loss is 1 − NDCG. */
  static boolean isRanking(List<Series> all) {
    return Metric.NDCG.label.equals(setting(all, METRIC));
  }

  static String quantity(List<Series> all) {
    return isRanking(all) ? Metric.NDCG.label : "loss";
  }

  /** Writes a loss as the {@link #quantity}. */
  static String value(List<Series> all, double loss) {
    return Words.significant(isRanking(all) ? 1 - loss : loss, 4);
  }

  /** Returns the lowest loss of the runs that set the level. */
  static double bestLoss(List<Series> all) {
    return ownPlans(all).stream()
        .flatMap(each -> each.runs().stream())
        .filter(run -> !run.settings().containsKey(STOP))
        .mapToDouble(HeldOut::bestLoss)
        .min()
        .orElse(Double.POSITIVE_INFINITY);
  }

  /** Leaves out stragglers where there are runs without them. */
  private static List<Series> ownPlans(List<Series> all) {
    List<Series> planned =
        all.stream()
            .filter(each -> Question.of(each.representative()) != Question.SAME_OPTIMIZER)
            .toList();
    List<Series> own = planned.isEmpty() ? all : planned;
    List<Series> controls =
        own.stream().filter(each -> !each.representative().slowed().hasStragglers()).toList();
    return controls.isEmpty() ? own : controls;
  }

  static double bestLoss(Run run) {
    return losses(run).min().orElse(Double.POSITIVE_INFINITY);
  }

  /** Returns the value of a setting in the first series that has it. */
  static @Nullable String setting(List<Series> all, String name) {
    return all.stream()
        .map(each -> each.representative().settings().get(name))
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(null);
  }

  private static Level of(QualityTarget target) {
    String value = Words.significant(target.value(), 6);
    if (target.metric() == null) {
      return new Level(
          0, target.value(), "reached a held-out loss of " + value, Level.Quantity.HELD_OUT_LOSS);
    }
    return new Level(
        0,
        target.value(),
        "reached a held-out " + target.metric().label + " of " + value,
        target.isHigherBetter() ? Level.Quantity.HELD_OUT_SCORE : Level.Quantity.HELD_OUT_ERROR);
  }

  private static DoubleStream losses(Run run) {
    return run.trace().stream()
        .map(Point::validationLoss)
        .filter(Objects::nonNull)
        .mapToDouble(Double::doubleValue);
  }
}
