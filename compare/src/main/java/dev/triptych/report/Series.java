package dev.triptych.report;

import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.apache.commons.lang3.math.NumberUtils;

/**
 * Runs that differ in nothing but the seed; a single run is a series of one.
 *
 * @param position among the series of the file
 * @param indices of the runs in their file, ascending
 * @param runs the same runs
 * @param median index in the file of the one that stands for all: the middle one in time
 */
record Series(int position, List<Integer> indices, List<Run> runs, int median) {
  /** Settings that tell what happened in a run, or where, rather than what was asked for. */
  static final Set<String> OUTCOMES =
      Set.of(
          ("seed bytes tasks servers-lost longest-pause shards-moved missed-nodes rejoined-nodes"
                  + " checkpoints resumed target restarts membership underrepresented-workers"
                  + "  refinement decommissioned-executors replica-moves "
                  + Run.HELD_OUT_STOP)
              .split(" "));

  /** The series of a file, in the order of their first runs. A seed that comes twice is no seed. */
  static List<Series> of(List<Run> runs) {
    Map<Object, List<Integer>> groups = new LinkedHashMap<>();
    for (int i = 0; i < runs.size(); i++) {
      groups.computeIfAbsent(key(runs.get(i)), unused -> new ArrayList<>()).add(i);
    }
    List<List<Integer>> parts = new ArrayList<>();
    for (List<Integer> group : groups.values()) {
      long seeds = group.stream().map(i -> runs.get(i).seed()).distinct().count();
      if (seeds == group.size()) {
        parts.add(group);
      } else {
        group.forEach(i -> parts.add(List.of(i)));
      }
    }
    parts.sort(Comparator.comparing(part -> part.get(0)));
    List<Series> all = new ArrayList<>();
    for (List<Integer> part : parts) {
      all.add(
          new Series(all.size(), part, part.stream().map(runs::get).toList(), middle(part, runs)));
    }
    return all;
  }

  private static Object key(Run run) {
    if (run.settings().containsKey(WholeFits.CANDIDATE)) { // Each seed has its own plan.
      return Arrays.asList(run.settings().get(WholeFits.CANDIDATE), run.source());
    }
    Map<String, String> asked = new TreeMap<>(run.settings());
    asked.keySet().removeAll(OUTCOMES);
    return Arrays.asList(run.mode(), run.algorithm(), asked, run.source());
  }

  private static int middle(List<Integer> part, List<Run> runs) {
    List<Run> deepest = deepest(part.stream().map(runs::get).toList());
    List<Integer> sorted =
        part.stream()
            .filter(i -> deepest.contains(runs.get(i)))
            .sorted(Comparator.comparingDouble(i -> runs.get(i).trainSeconds()))
            .toList();
    return sorted.get((sorted.size() - 1) / 2);
  }

  /** Returns the runs with the lowest target; the others show only part of the curve. */
  private static List<Run> deepest(List<Run> runs) {
    ToDoubleFunction<Run> target =
        run -> NumberUtils.toDouble(run.settings().get("target"), Double.NEGATIVE_INFINITY);
    double lowest = runs.stream().mapToDouble(target).min().orElseThrow();
    return runs.stream().filter(run -> target.applyAsDouble(run) == lowest).toList();
  }

  /** Returns the runs that count at a level. */
  List<Run> attempts(Level level) {
    return level.share() == Level.FINEST ? deepest(runs) : runs;
  }

  /** Returns the run with the median time to a level; of two in the middle, the slower. */
  Run medianAt(Level level) {
    List<Run> sorted =
        attempts(level).stream().sorted(Comparator.comparingDouble(level::seconds)).toList();
    return sorted.get(sorted.size() / 2);
  }

  /** Returns the position of one of its runs in the file. */
  int indexOf(Run run) {
    return indices.get(runs.indexOf(run));
  }

  /** Returns a run that missed a level, preferably the representative. */
  Run miss(Level level) {
    return Stream.concat(Stream.of(representative()), attempts(level).stream())
        .filter(run -> Double.isInfinite(level.seconds(run)))
        .findFirst()
        .orElse(representative());
  }

  /** Returns true if the runs were told to stop before a level, and so say nothing about it. */
  boolean stoppedBefore(Level level) {
    return attempts(level).stream()
        .allMatch(
            run ->
                run.stopReason().equals("target-reached")
                    && run.trace().stream().allMatch(point -> level.excess(point) > 0));
  }

  /** Leaves out some series, unless that would leave none. */
  static List<Series> without(List<Series> all, Predicate<Run> isLeftOut) {
    List<Series> rest =
        all.stream().filter(each -> !isLeftOut.test(each.representative())).toList();
    return rest.isEmpty() ? all : rest;
  }

  RunsFile.Slowdown slowed() {
    return representative().slowed();
  }

  /** A short name for each. */
  static List<String> labels(List<Series> all) {
    return Labels.of(all.stream().map(Series::representative).toList());
  }

  /** The run that stands for all. */
  Run representative() {
    return runs.get(indices.indexOf(median));
  }
}
