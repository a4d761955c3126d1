package dev.triptych.report;

import dev.triptych.report.RunsFile.Question;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.report.RunsFile.Slowdown;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.commons.collections4.ListUtils;
import org.jspecify.annotations.Nullable;

/**
 * The runs of a file, ranked by their training time to a level. They are divided into contests, by
 * question and by kind of workers.
 */
final class Race {
  /** In fewer steps, a late start looks like a slow worker. */
  private static final int MIN_TELLING_STEPS = 100;

  private final boolean areUneven;
  final RunsFile file;
  final List<Series> all;
  final HeldOut heldOut;

  /** The runs that set the level, one for each series. */
  final List<Run> raced;

  /** Null if no run improved. */
  final Level.@Nullable Way way;

  /** The levels of the objective that are examined. */
  final List<Level> levels;

  /** The level of the headline, or null if no run improved. */
  final @Nullable Level level;

  /** All contests at that level. */
  final List<Contest> contests;

  /** Those that the verdict explains: beside whole fits, only the ones with the same optimizer. */
  final List<Contest> explained;

  /** The contest that the explanation starts from, or null if none has a winner. */
  final @Nullable Contest main;

  Race(RunsFile file) {
    this.file = file;
    this.all = Series.of(file.runs());
    this.areUneven =
        !file.isSimulated()
            && all.stream().anyMatch(each -> each.runs().stream().allMatch(Race::hasUnevenWorkers));
    this.heldOut = new HeldOut(file.problem(), all);
    // Whole fits choose their own validation rows, so the other runs alone set the level.
    boolean hasFits = file.fits() != null;
    List<Series> setters = hasFits && !where(Run::isExtra).isEmpty() ? where(Run::isExtra) : all;
    this.raced = setters.stream().map(Series::representative).toList();
    this.way =
        Level.Way.of(
            file.problem(), setters.stream().flatMap(each -> each.runs().stream()).toList());
    Level ofHeldOut = new HeldOut(file.problem(), setters).ranking();
    this.levels =
        way == null || (ofHeldOut != null && !way.isKnown())
            ? List.of()
            : Level.of(way, file.problem().target());
    // Without an optimum, one lucky seed can put 1% out of reach for every mode's median.
    // So can the little time that whole fits leave.
    Level usual = Level.headline(levels);
    boolean isOutOfReach =
        way != null
            && (!way.isKnown() || hasFits)
            && usual != null
            && of(null, Series.without(setters, Run::isExtra), usual).get(0).fastest() == null;
    this.level = ofHeldOut != null ? ofHeldOut : isOutOfReach ? levels.get(0) : usual;
    this.contests = level == null ? List.of() : at(level);
    this.explained = contests.stream().filter(each -> !hasFits || each.isExtra()).toList();
    this.main =
        explained.stream()
            .filter(each -> (hasFits || !each.isExtra()) && each.fastest() != null)
            .findFirst()
            .orElse(null);
  }

  /** Best effort comes first, and within a question homogeneous workers. */
  List<Contest> at(Level ranking) {
    List<Series> own = where(run -> !run.isExtra());
    if (own.isEmpty()) {
      return of(null, all, ranking);
    }
    boolean isNamed = !where(run -> Question.of(run) != null).isEmpty();
    boolean isShared = where(run -> Question.of(run) != Question.BOTH).isEmpty();
    List<Contest> found =
        of(isShared ? Question.BOTH : isNamed ? Question.BEST_EFFORT : null, own, ranking);
    if (own.size() < all.size()) {
      List<Series> shared = where(run -> run.isExtra() || Question.of(run) == Question.BOTH);
      of(Question.SAME_OPTIMIZER, shared, ranking).stream()
          .filter(contest -> contest.entries().size() > 1)
          .forEach(found::add);
    }
    return found;
  }

  /** MLlib, which cannot be slowed down, appears in each contest. */
  private List<Contest> of(@Nullable Question question, List<Series> field, Level ranking) {
    List<Series> baselines =
        field.stream().filter(each -> each.representative().isYardstick()).toList();
    Map<String, List<Series>> byWorkers =
        field.stream()
            .filter(each -> !baselines.contains(each))
            .sorted(
                Comparator.comparing((Series each) -> each.slowed().hasStragglers())
                    .thenComparing(each -> each.slowed().seconds() != null))
            .collect(Collectors.groupingBy(this::workers, LinkedHashMap::new, Collectors.toList()));
    if (byWorkers.isEmpty()) {
      byWorkers.put(Contest.HOMOGENEOUS, List.of());
    }
    boolean hasTree =
        field.stream()
                .anyMatch(
                    each -> "tree".equals(each.representative().settings().get("aggregation")))
            || (question == null && file.unfinished().contains("sync"));
    List<Contest> found = new ArrayList<>();
    byWorkers.forEach(
        (workers, modes) -> {
          List<Series> here = ListUtils.union(modes, baselines);
          here.sort(
              Comparator.comparingInt(each -> question == null ? 0 : order(each.representative())));
          List<Contest.Entry> entries = Contest.rank(file, ranking, here, labels(here, hasTree));
          found.add(
              new Contest(
                  file, ranking, question, workers, here.get(0).slowed().hasStragglers(), entries));
        });
    return found;
  }

  /** Both questions list the modes in one order, although they share some runs. */
  private int order(Run run) {
    return run.isYardstick()
        ? all.size()
        : where(other -> other.mode().equals(run.mode())).get(0).position();
  }

  /** Plain "sync" means tree aggregation, even in a contest that a tree run is missing from. */
  private static List<String> labels(List<Series> here, boolean hasTree) {
    List<String> labels = new ArrayList<>(Series.labels(here));
    int sync = labels.indexOf("sync");
    if (hasTree && sync >= 0) {
      String aggregation =
          here.get(sync).representative().settings().getOrDefault("aggregation", "tree");
      labels.set(sync, aggregation.equals("tree") ? "sync" : "sync " + aggregation);
    }
    return labels;
  }

  private String workers(Series series) {
    Slowdown slowdown = series.slowed();
    return slowdown.hasStragglers()
        ? Words.joined(" and workers ", slowdown.stragglers(), slowdown.throttle())
        : Words.joined(
            " ",
            file.isSimulated() ? "simulated" : "",
            areUneven ? Contest.UNEVEN : Contest.HOMOGENEOUS,
            slowdown.throttle());
  }

  /** Free-running workers show their speeds in the numbers of their steps. */
  private static boolean hasUnevenWorkers(Run run) {
    LongSummaryStatistics steps =
        run.workers().stream().mapToLong(RunsFile.Worker::batches).summaryStatistics();
    return run.staleness() != null
        && !run.slowed().hasStragglers()
        && steps.getMax() >= MIN_TELLING_STEPS
        && 2 * steps.getMin() < steps.getMax();
  }

  private List<Series> where(Predicate<Run> test) {
    return all.stream().filter(each -> test.test(each.representative())).toList();
  }

  /** Returns false if a mode of the contest was told to stop before a level. */
  boolean isMeasured(Contest contest, Level other) {
    return contest.entries().stream()
        .noneMatch(entry -> all.get(entry.series()).stoppedBefore(other));
  }
}
