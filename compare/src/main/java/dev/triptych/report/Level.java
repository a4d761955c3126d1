package dev.triptych.report;

import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * An objective to reach. It belongs to the problem, not to a run: F* + share · (F₀ − F*), F₀ being
 * the objective at the start. Where F* is not known the lowest objective of any run stands for it.
 *
 * @param share of the way from the start to the optimum that is left; 0 for a target that the user
 *     gave
 * @param objective F at or below which a run has reached it
 * @param words what a run did that reached it, such as {@code reached 1% relative suboptimality}
 */
public record Level(double share, double objective, String words) {
  /** The one that a verdict speaks of. */
  public static final double HEADLINE = 0.01;

  /** The last one that a run is asked to reach. */
  public static final double FINEST = 0.001;

  private static final double[] SHARES = {0.1, HEADLINE, FINEST};

  /**
   * The way of a problem.
   *
   * @param start F₀
   * @param end F*, or the lowest objective of any run
   * @param isKnown whether it is F*
   */
  public record Way(double start, double end, boolean isKnown) {
    /** Null if no run improved. */
    static @Nullable Way of(RunsFile file) {
      double start = Double.NEGATIVE_INFINITY;
      double lowest = Double.POSITIVE_INFINITY;
      boolean onlyMllib = file.runs().stream().allMatch(Run::isYardstick);
      for (Run run : file.runs()) {
        if (!run.trace().isEmpty() && (onlyMllib || !run.isYardstick())) {
          start = Math.max(start, run.trace().get(0).objective());
        }
        lowest = Math.min(lowest, run.lowestObjective());
      }
      Double optimum = file.problem().optimum();
      return lowest < start
          ? new Way(start, optimum == null ? lowest : optimum, optimum != null)
          : null;
    }
  }

  /** The target if the user gave one; else 10 %, 1 % and .1 %. */
  static List<Level> of(Way way, @Nullable Double target) {
    if (target != null) {
      return List.of(new Level(0, target, "reached the target F ≤ " + Words.objective(target)));
    }
    String where =
        way.isKnown ? "relative suboptimality" : "suboptimality relative to the best run";
    return Arrays.stream(SHARES)
        .mapToObj(
            share ->
                new Level(
                    share,
                    objective(way.end, way.start, share),
                    "reached %s %s".formatted(Words.percent(share), where)))
        .toList();
  }

  /** F* + share · (F₀ − F*). */
  public static double objective(double optimum, double start, double share) {
    return optimum + share * (start - optimum);
  }

  /** Of several the one that a verdict speaks of; null for none. */
  static @Nullable Level headline(List<Level> levels) {
    return levels.isEmpty() ? null : levels.get(levels.size() / 2);
  }

  /**
   * Where on an axis a run reaches it, between two trace points on the straight line from one to
   * the other; infinite if never. A point counts only if the next one is there too.
   */
  double reachedAt(Run run, ToDoubleFunction<Point> axis) {
    int i = firstReaching(run.trace());
    if (i == run.trace().size()) {
      return Double.POSITIVE_INFINITY;
    }
    Point before = run.trace().get(Math.max(0, i - 1));
    Point after = run.trace().get(i);
    double fall = before.objective() - after.objective();
    double part = fall > 0 ? Math.min(1, (before.objective() - objective) / fall) : 1;
    double from = axis.applyAsDouble(before);
    return from + Math.max(0, part) * (axis.applyAsDouble(after) - from);
  }

  /** Returns the phase in which a run reached the level, or else ended; null without phases. */
  @Nullable String phaseOf(Run run) {
    List<Point> trace = run.trace();
    int i = Math.min(firstReaching(trace), trace.size() - 1);
    return i < 0 ? null : trace.get(i).phase();
  }

  /** Returns the position of the first point that counts, or the length of the trace. */
  private int firstReaching(List<Point> trace) {
    for (int i = 0; i < trace.size(); i++) {
      boolean stays = i + 1 == trace.size() || trace.get(i + 1).objective() <= objective;
      if (trace.get(i).objective() <= objective && stays) {
        return i;
      }
    }
    return trace.size();
  }
}
