package dev.triptych.report;

import dev.triptych.report.RunsFile.Run;
import dev.triptych.report.RunsFile.Slowdown;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Divides the series of a file into contests, by question and by kind of workers. */
record Contests(RunsFile file, List<Series> all) {
  static final String HOMOGENEOUS = "homogeneous workers";

  /** Returns the first contest of the modes' own plans that has a winner, or null. */
  static @Nullable Contest decisive(List<Contest> contests) {
    return contests.stream()
        .filter(
            contest -> contest.question() != Question.SAME_OPTIMIZER && !contest.first().isEmpty())
        .findFirst()
        .orElse(null);
  }

  /** Best effort comes first, and within a question homogeneous workers. */
  List<Contest> at(Level level) {
    List<Integer> own = where(run -> Question.of(run) != Question.SAME_OPTIMIZER);
    if (own.isEmpty()) {
      return of(null, where(run -> true), level);
    }
    boolean isNamed = !where(run -> Question.of(run) != null).isEmpty();
    boolean isShared = where(run -> Question.of(run) != Question.BOTH).isEmpty();
    List<Contest> contests =
        new ArrayList<>(
            of(isShared ? Question.BOTH : isNamed ? Question.BEST_EFFORT : null, own, level));
    if (own.size() < all.size()) {
      List<Integer> shared =
          where(
              run ->
                  Question.of(run) == Question.SAME_OPTIMIZER || Question.of(run) == Question.BOTH);
      of(Question.SAME_OPTIMIZER, shared, level).stream()
          .filter(contest -> contest.entries().size() > 1)
          .forEach(contests::add);
    }
    return contests;
  }

  /** MLlib, which cannot be slowed down, appears in each contest. */
  private List<Contest> of(@Nullable Question question, List<Integer> positions, Level level) {
    Map<String, List<Integer>> byWorkers = new LinkedHashMap<>();
    positions.stream()
        .filter(i -> !run(i).isYardstick())
        .sorted(
            Comparator.comparing((Integer i) -> run(i).slowed().hasStragglers())
                .thenComparing(i -> run(i).slowed().seconds() != null))
        .forEach(
            i ->
                byWorkers
                    .computeIfAbsent(workers(run(i).slowed()), unused -> new ArrayList<>())
                    .add(i));
    if (byWorkers.isEmpty()) {
      byWorkers.put(HOMOGENEOUS, new ArrayList<>());
    }
    Integer cores = file.environment() == null ? null : file.environment().cores();
    boolean hasTree =
        positions.stream().anyMatch(i -> "tree".equals(run(i).settings().get("aggregation")))
            || (question == null
                && file.protocol() != null
                && file.protocol().unfinished().contains("sync"));
    List<Contest> contests = new ArrayList<>();
    byWorkers.forEach(
        (workers, series) -> {
          positions.stream().filter(i -> run(i).isYardstick()).forEach(series::add);
          series.sort(Comparator.comparingInt(i -> question == null ? 0 : order(run(i))));
          boolean slowed = run(series.get(0)).slowed().hasStragglers();
          contests.add(
              Contest.of(
                  question, workers, slowed, level, all, series, labels(series, hasTree), cores));
        });
    return contests;
  }

  /** Both questions list the modes in one order, although they share some runs. */
  private int order(Run run) {
    return run.isYardstick() ? all.size() : where(other -> other.mode().equals(run.mode())).get(0);
  }

  /** Plain "sync" means tree aggregation, even in a contest that a tree run is missing from. */
  private List<String> labels(List<Integer> positions, boolean hasTree) {
    List<String> labels = new ArrayList<>(Series.labels(positions.stream().map(all::get).toList()));
    int sync = labels.indexOf("sync");
    if (hasTree && sync >= 0) {
      String aggregation = run(positions.get(sync)).settings().getOrDefault("aggregation", "tree");
      labels.set(sync, aggregation.equals("tree") ? "sync" : "sync " + aggregation);
    }
    return labels;
  }

  private String workers(Slowdown slowdown) {
    String homogeneous = file.isSimulated() ? "simulated " + HOMOGENEOUS : HOMOGENEOUS;
    return (slowdown.hasStragglers() ? slowdown.stragglers() : homogeneous)
        + (slowdown.seconds() == null
            ? ""
            : (slowdown.hasStragglers() ? " and workers " : " ") + slowdown.throttle());
  }

  private List<Integer> where(Predicate<Run> test) {
    return IntStream.range(0, all.size()).filter(i -> test.test(run(i))).boxed().toList();
  }

  private Run run(int series) {
    return all.get(series).representative();
  }
}
