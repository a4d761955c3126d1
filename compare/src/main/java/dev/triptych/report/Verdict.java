package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which mode to use, and why. A pure function of the runs; the terminal, {@code runs.json} and the
 * report all show it.
 *
 * @param headline the recommendation
 * @param reason the largest difference between the fastest mode and a slower one; may be empty
 * @param precision other winners at other levels; may be empty
 * @param way from the start to the optimum, or null if no run improved
 * @param level that headline and reason refer to, or null if no run improved
 * @param levels all that were examined
 * @param contests one for each kind of workers
 * @param breakdown where the time went, on the workers of the recommendation
 * @param conditions what was throttled or simulated, for every chart; may be empty
 * @param notes what limits the answer
 * @param commands what to run next; the last ones reproduce the winner
 */
public record Verdict(
    String headline,
    String reason,
    String precision,
    Level.@Nullable Way way,
    @Nullable Level level,
    List<Level> levels,
    List<Contest> contests,
    @Nullable TextTable breakdown,
    String conditions,
    List<String> notes,
    List<Snippet> commands) {
  static final String HOMOGENEOUS = "homogeneous workers";

  /** Text to copy, with its purpose. */
  public record Snippet(String title, String text) {}

  /** Returns the verdict on some runs. */
  public static Verdict of(RunsFile file) {
    List<Series> all = Series.of(file.runs());
    List<Run> runs = all.stream().map(Series::representative).toList();
    Level.Way way = Level.Way.of(file);
    List<Level> levels = way == null ? List.of() : Level.of(way, file.problem().target());
    Level level = headlineLevel(file, way, levels, all);
    List<Contest> contests = level == null ? List.of() : contests(file, level, all);
    Contest main = decisive(contests);
    List<String> reasons = new ArrayList<>();
    List<Snippet> commands = new ArrayList<>();
    String precision = "";
    if (main != null) {
      for (Contest contest : contests) {
        Cause cause = cause(main, contest, runs);
        if (cause != null) {
          boolean isPlain = contest.workers().equals(HOMOGENEOUS);
          reasons.add((isPlain ? "" : Words.capitalized(contest.where()) + ", ") + cause.text());
          String command = file.protocol() == null ? null : file.protocol().likeForLike();
          if (cause.isOptimizer() && command != null && commands.isEmpty()) {
            commands.add(new Snippet("Compare the architectures with one optimizer", command));
          }
        }
        if (contest.equals(main)) {
          reasons.addAll(Cause.phases(Objects.requireNonNull(level), main));
          reasons.addAll(ModelParallelReason.of(file, main, runs, cause));
        }
      }
      commands.addAll(recipe(Objects.requireNonNull(main.fastest()), runs));
      int position = contests.indexOf(main);
      precision =
          Precision.of(
              file,
              all,
              levels,
              levels.indexOf(level),
              levels.stream().map(each -> contests(file, each, all).get(position)).toList());
    }
    return new Verdict(
        level == null ? Headline.withoutProgress(runs) : Headline.of(level, contests, runs),
        String.join(" ", reasons),
        precision,
        way,
        level,
        levels,
        contests,
        contests.isEmpty()
            ? null
            : TextTable.ofBreakdown(main == null ? contests.get(0) : main, runs),
        Notes.conditions(file, runs),
        Notes.of(file, all, main),
        commands);
  }

  /** Returns the tables, the recommendation and its limits, for a terminal. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    if (level != null) {
      lines.addAll(TextTable.ofTimes(level, contests).lines());
      lines.add("");
    }
    if (breakdown != null) {
      lines.addAll(breakdown.lines());
      lines.add("");
    }
    Stream.of(headline, reason, precision).filter(text -> !text.isEmpty()).forEach(lines::add);
    lines.add("");
    lines.addAll(notes);
    return lines;
  }

  /** Returns the commands for a terminal, after an empty line. */
  public List<String> commandLines() {
    List<String> lines = new ArrayList<>(commands.isEmpty() ? List.of() : List.of(""));
    commands.forEach(command -> lines.addAll(List.of(command.title + ":", "  " + command.text)));
    return lines;
  }

  /**
   * Returns the level of the headline. Without an optimum, one lucky seed can put 1% out of reach
   * for every mode's median; they are then ranked at 10%.
   */
  private static @Nullable Level headlineLevel(
      RunsFile file, Level.@Nullable Way way, List<Level> levels, List<Series> all) {
    Level usual = Level.headline(levels);
    boolean isOutOfReach =
        way != null
            && !way.isKnown()
            && usual != null
            && contests(file, usual, all).get(0).first().isEmpty();
    return isOutOfReach ? levels.get(0) : usual;
  }

  /** Returns the first contest that has a winner, or null. */
  static @Nullable Contest decisive(List<Contest> contests) {
    return contests.stream().filter(contest -> !contest.first().isEmpty()).findFirst().orElse(null);
  }

  /**
   * Homogeneous workers come first. MLlib, which cannot be slowed down, appears in each contest.
   */
  private static List<Contest> contests(RunsFile file, Level level, List<Series> all) {
    IntFunction<Run> run = i -> all.get(i).representative();
    Map<Boolean, List<Integer>> isBaseline =
        IntStream.range(0, all.size())
            .boxed()
            .collect(Collectors.partitioningBy(i -> run.apply(i).isYardstick()));
    Map<String, List<Integer>> byWorkers = new LinkedHashMap<>();
    isBaseline.getOrDefault(false, List.of()).stream()
        .sorted(
            Comparator.comparing((Integer i) -> run.apply(i).slowed().hasStragglers())
                .thenComparing(i -> run.apply(i).slowed().seconds() != null))
        .forEach(
            i ->
                byWorkers
                    .computeIfAbsent(
                        workers(file, run.apply(i).slowed()), unused -> new ArrayList<>())
                    .add(i));
    if (byWorkers.isEmpty()) {
      byWorkers.put(HOMOGENEOUS, new ArrayList<>());
    }
    Integer cores = file.environment() == null ? null : file.environment().cores();
    List<Contest> contests = new ArrayList<>();
    byWorkers.forEach(
        (workers, series) -> {
          series.addAll(isBaseline.getOrDefault(true, List.of()));
          boolean slowed = run.apply(series.get(0)).slowed().hasStragglers();
          contests.add(
              Contest.of(workers, slowed, level, all, series, labels(file, all, series), cores));
        });
    return contests;
  }

  /** Plain "sync" means tree aggregation, even in a contest that a tree run is missing from. */
  private static List<String> labels(RunsFile file, List<Series> all, List<Integer> positions) {
    List<String> labels = new ArrayList<>(Series.labels(positions.stream().map(all::get).toList()));
    boolean hasTree =
        file.runs().stream().anyMatch(run -> "tree".equals(run.settings().get("aggregation")))
            || (file.protocol() != null && file.protocol().unfinished().contains("sync"));
    int sync = labels.indexOf("sync");
    if (hasTree && sync >= 0) {
      String aggregation =
          all.get(positions.get(sync))
              .representative()
              .settings()
              .getOrDefault("aggregation", "tree");
      labels.set(sync, aggregation.equals("tree") ? "sync" : "sync " + aggregation);
    }
    return labels;
  }

  private static String workers(RunsFile file, Slowdown slowdown) {
    String homogeneous = file.isSimulated() ? "simulated " + HOMOGENEOUS : HOMOGENEOUS;
    return (slowdown.hasStragglers() ? slowdown.stragglers() : homogeneous)
        + (slowdown.seconds() == null
            ? ""
            : (slowdown.hasStragglers() ? " and workers " : " ") + slowdown.throttle());
  }

  /**
   * In the main contest, compares the winner with the nearest clearly slower entry, preferably of
   * another mode. In any other, explains why the recommended mode lost, if it did.
   */
  private static @Nullable Cause cause(Contest main, Contest contest, List<Run> runs) {
    Entry fastest = contest.fastest();
    if (fastest == null) {
      return null;
    }
    Cause.Side fast = Cause.Side.of(fastest, runs);
    boolean isAllTied = main.first().size() == main.numContenders();
    return contest.entries().stream()
        .filter(entry -> entry.contends() && !contest.first().contains(entry.label()))
        .filter(
            entry -> contest.equals(main) || isAllTied || entry.label().equals(main.first().get(0)))
        .map(entry -> Cause.Side.of(entry, runs))
        .min(
            Comparator.comparing(
                    (Cause.Side side) -> !side.entry().label().equals(main.first().get(0)))
                .thenComparing(side -> side.run().mode().equals(fast.run().mode()))
                .thenComparingDouble(side -> side.entry().orNever()))
        .map(slow -> new Cause(fast, slow))
        .orElse(null);
  }

  private static List<Snippet> recipe(Entry winner, List<Run> runs) {
    Recipe recipe = runs.get(winner.series()).recipe();
    List<Snippet> snippets = new ArrayList<>();
    if (recipe != null && recipe.command() != null) {
      snippets.add(new Snippet("Train with " + winner.label(), recipe.command()));
    }
    if (recipe != null && recipe.estimator() != null) {
      String missing =
          recipe.commandLineOnly().isEmpty()
              ? ""
              : ", which has no param for " + Words.or(recipe.commandLineOnly());
      snippets.add(new Snippet("As an estimator from triptych.ml" + missing, recipe.estimator()));
    }
    return snippets;
  }
}
