package dev.triptych.report;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonValue;
import dev.triptych.core.training.Phase;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A quality to reach. An objective belongs to the problem, not to a run: F* + share · (F₀ − F*), F₀
 * being the {@linkplain #start start}. Where F* is not known the lowest objective of any run stands
 * for it. {@link HeldOut} defines the other levels.
 *
 * @param share of the way from the start to the optimum that is left; 0 for any other level
 * @param value of the quantity, at which a run has reached it
 * @param words what a run did that reached it, such as {@code reached 1% relative suboptimality}
 */
public record Level(double share, double value, String words, Quantity quantity) {
  /** What a level measures. */
  public enum Quantity {
    OBJECTIVE,
    HELD_OUT_LOSS,
    /** AUC or accuracy. */
    HELD_OUT_SCORE,
    /** RMSE or deviance. */
    HELD_OUT_ERROR;

    /** Returns the field of a trace point that holds it. */
    @JsonValue
    public String field() {
      return this == OBJECTIVE
          ? "objective"
          : this == HELD_OUT_LOSS ? "validationLoss" : "validationMetric";
    }
  }

  /** The one that a verdict speaks of. */
  public static final double HEADLINE = 0.01;

  /** The last one that a run is asked to reach. */
  public static final double FINEST = 0.001;

  /** Of the progress of gossip's mean, the share that its worst node may lack. */
  private static final double MAX_LAG = 0.1;

  private static final double[] SHARES = {0.1, HEADLINE, FINEST};

  /**
   * The way of a problem.
   *
   * @param start F₀
   * @param end F*, or the lowest objective of any run
   * @param isKnown whether it is F*
   */
  public record Way(double start, double end, boolean isKnown) {
    /** Returns the share of the way that is left at a point. */
    double left(Point point) {
      return (point.objective() - end) / (start - end);
    }

    /** Null if no run improved. */
    static @Nullable Way of(RunsFile.Problem problem, List<Run> runs) {
      double start = Double.NEGATIVE_INFINITY;
      double lowest = Double.POSITIVE_INFINITY;
      boolean onlyMllib = runs.stream().allMatch(Run::isYardstick);
      for (Run run : runs) {
        if (!run.trace().isEmpty() && (onlyMllib || !run.isYardstick())) {
          start = Math.max(start, run.trace().get(0).objective());
        }
        lowest = Math.min(lowest, run.lowestObjective());
      }
      Double optimum = problem.optimum();
      double end = optimum == null ? lowest : optimum;
      return lowest < start
          ? new Way(Level.start(problem, start, end), end, optimum != null)
          : null;
    }
  }

  /**
   * Returns F₀: the objective of the best constant, unless that is no better than the initial one
   * or as good as the end. Without an intercept the optimum may barely beat the constant, so F₀
   * stays the initial objective if all levels beat the constant anyway.
   */
  public static double start(RunsFile.Problem problem, double initial, double end) {
    Double constant = problem.constant();
    return constant == null
            || !beats(end, constant)
            || (!problem.intercept() && objective(end, initial, SHARES[0]) < constant)
        ? initial
        : Math.min(initial, constant);
  }

  /** Returns true if a loss is below a constant's by more than the precision of an optimum. */
  static boolean beats(double loss, double constant) {
    return loss < constant - 1e-4 * Math.abs(constant);
  }

  /** The target if the user gave one; else 10 %, 1 % and .1 %. */
  static List<Level> of(Way way, @Nullable Double target) {
    if (target != null) {
      return List.of(
          new Level(
              0, target, "reached the target F ≤ " + Words.objective(target), Quantity.OBJECTIVE));
    }
    String where =
        way.isKnown ? "relative suboptimality" : "suboptimality relative to the best run";
    return Arrays.stream(SHARES)
        .mapToObj(
            share ->
                new Level(
                    share,
                    objective(way.end, way.start, share),
                    "reached %s %s".formatted(Words.percent(share), where),
                    Quantity.OBJECTIVE))
        .toList();
  }

  /** Returns F at the level, or null for a held-out quality. */
  @JsonProperty
  public @Nullable Double objective() {
    return quantity == Quantity.OBJECTIVE ? (Double) value : null;
  }

  /** F* + share · (F₀ − F*). */
  public static double objective(double optimum, double start, double share) {
    return optimum + share * (start - optimum);
  }

  boolean isReachedByConstant(RunsFile.Problem problem) {
    Double constant =
        quantity == Quantity.OBJECTIVE
            ? problem.constant()
            : quantity == Quantity.HELD_OUT_LOSS ? problem.heldOutConstant() : null;
    return constant != null && constant <= value;
  }

  /** Of several the one that a verdict speaks of; null for none. */
  static @Nullable Level headline(List<Level> levels) {
    return levels.isEmpty() ? null : levels.get(levels.size() / 2);
  }

  /**
   * Returns where on an axis a run reaches the level, or infinity. That is interpolated between two
   * trace points, but never from the start, where a curve is far from straight.
   */
  double reachedAt(Run run, ToDoubleFunction<Point> axis) {
    int i = firstReaching(run);
    if (i == run.trace().size()) {
      return Double.POSITIVE_INFINITY;
    }
    Point before = run.trace().get(Math.max(0, i - 1));
    Point after = run.trace().get(i);
    double fall = excess(before) - excess(after);
    double part =
        i > 1 && fall > 0 && Double.isFinite(fall) ? Math.max(0, excess(before) / fall) : 1;
    double from = axis.applyAsDouble(before);
    return part == 1 ? axis.applyAsDouble(after) : from + part * (axis.applyAsDouble(after) - from);
  }

  /** Returns the training time until a run reaches the level, or infinity. */
  double seconds(Run run) {
    return reachedAt(run, Point::seconds);
  }

  /** Returns the payload that a run has sent by then, or infinity. */
  double bytes(Run run) {
    return reachedAt(run, point -> Objects.requireNonNullElse(point.bytes(), 0L));
  }

  /** Returns how far a point is from the level; at most 0 once it is there. */
  double excess(Point point) {
    Double found =
        switch (quantity) {
          case OBJECTIVE -> (Double) point.objective();
          case HELD_OUT_LOSS -> point.validationLoss();
          case HELD_OUT_SCORE, HELD_OUT_ERROR -> point.validationMetric();
        };
    if (found == null) {
      return Double.POSITIVE_INFINITY;
    }
    return quantity == Quantity.HELD_OUT_SCORE ? value - found : found - value;
  }

  /** Returns the trace up to the point that reaches the level, or all of it. */
  List<Point> traceOf(Run run) {
    return run.trace().subList(0, Math.min(firstReaching(run) + 1, run.trace().size()));
  }

  /** Returns true if a run missed the level because its nodes did not agree, or never could. */
  boolean isMissedByNodes(Run run) {
    return !run.diverged()
        && firstReaching(run) == run.trace().size()
        && (run.cannotAgree()
            || run.trace().stream()
                .anyMatch(point -> excess(point) <= 0 && !nodesAgree(run, point)));
  }

  /**
   * Returns false if gossip's graph allows no consensus, or its worst node is far behind the mean.
   * Few points have the nodes' objectives, so the lag is that of the nearest one, scaled by the
   * square of the consensus distance.
   */
  private static boolean nodesAgree(Run run, Point point) {
    double distance = Objects.requireNonNullElse(point.consensusDistance(), 0.0);
    if (distance == 0
        || !(point.phase() == null || point.phase().equals(Phase.MAIN.optionName()))) {
      return true;
    }
    double lag =
        run.trace().stream()
            .filter(
                each ->
                    !each.nodeObjectives().isEmpty()
                        && Objects.requireNonNullElse(each.consensusDistance(), 0.0) > 0)
            .min(Comparator.comparingDouble(each -> Math.abs(each.epochs() - point.epochs())))
            .map(
                near ->
                    (Collections.max(near.nodeObjectives()) - near.objective())
                        * Math.pow(distance / Objects.requireNonNull(near.consensusDistance()), 2))
            .orElse(0.0);
    return !run.cannotAgree()
        && lag <= MAX_LAG * Math.abs(run.trace().get(0).objective() - point.objective());
  }

  /** Returns the phase in which a run reached the level, or else ended; null without phases. */
  @Nullable String phaseOf(Run run) {
    List<Point> trace = traceOf(run);
    return trace.isEmpty() ? null : trace.get(trace.size() - 1).phase();
  }

  /**
   * Returns the position of the first point that counts, or the length of the trace. An objective
   * counts only if the next one is there too and no very stale gradient undoes it, whereas a fit
   * keeps its best held-out weights.
   */
  private int firstReaching(Run run) {
    List<Point> trace = run.trace();
    int setback =
        IntStream.range(1, trace.size())
            .filter(
                i ->
                    quantity == Quantity.OBJECTIVE
                        && excess(trace.get(i)) > 0
                        && Finding.isStaleArrival(run, i))
            .max()
            .orElse(0);
    for (int i = setback; i < trace.size(); i++) {
      boolean stays =
          quantity != Quantity.OBJECTIVE || i + 1 == trace.size() || excess(trace.get(i + 1)) <= 0;
      if (excess(trace.get(i)) <= 0 && stays && nodesAgree(run, trace.get(i))) {
        return i;
      }
    }
    return trace.size();
  }
}
