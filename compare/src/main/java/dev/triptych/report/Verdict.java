package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Protocol;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which mode to use, and why. A pure function of the runs; the terminal, {@code runs.json} and the
 * report all show it.
 *
 * @param headline the recommendation, in one sentence
 * @param reason the largest difference between the fastest mode and a slower one; may be empty
 * @param precision other winners at other levels or by the other criterion; may be empty
 * @param way from the start to the optimum, or null if no run improved
 * @param level that headline and reason refer to, or null if no run improved
 * @param levels of the objective that were examined
 * @param contests one for each question and kind of workers
 * @param answers one for each contest; that of the headline's is the reason
 * @param breakdown where the time went, on the workers of the recommendation
 * @param hardware the workers and what they ran on; may be empty
 * @param conditions what was throttled or simulated, for every chart; may be empty
 * @param notes what limits the answer
 * @param commands what to run next; the last ones train with the winner
 * @param recommendation absent unless whole fits were timed; it then decides headline, reason and
 *     commands, and the level and its tables compare the architectures
 */
public record Verdict(
    String headline,
    String reason,
    String precision,
    Level.@Nullable Way way,
    @Nullable Level level,
    List<Level> levels,
    List<Contest> contests,
    List<String> answers,
    @Nullable ResultTable table,
    @Nullable TextTable breakdown,
    String hardware,
    String conditions,
    List<String> notes,
    List<Snippet> commands,
    @Nullable Recommendation recommendation) {

  /** Text to copy, with its purpose. */
  public record Snippet(String title, String text) {}

  /** Returns the verdict on some runs. */
  public static Verdict of(RunsFile file) {
    return file.fits() == null ? ofRace(file) : ofWholeFits(file, file.fits());
  }

  /** Whole fits choose their own validation rows, so the other runs alone set the level. */
  private static Verdict ofWholeFits(RunsFile file, WholeFits ranking) {
    List<Series> all = Series.of(file.runs());
    List<Run> runs = all.stream().map(Series::representative).toList();
    List<Run> raced =
        file.runs().stream().filter(run -> Question.of(run) == Question.SAME_OPTIMIZER).toList();
    Verdict race =
        ofRace(
            new RunsFile(
                null,
                file.environment(),
                file.problem(),
                file.data(),
                raced.isEmpty() ? file.runs() : raced));
    Level level = race.level;
    List<Contest> contests = level == null ? List.of() : new Contests(file, all).at(level);
    List<Contest> shared =
        contests.stream().filter(each -> each.question() == Question.SAME_OPTIMIZER).toList();
    Contest main = shared.stream().filter(each -> !each.first().isEmpty()).findFirst().orElse(null);
    Answers answers = level == null ? null : new Answers(file, level, shared, main, runs);
    Recommendation advice =
        Recommendation.of(
            file,
            all,
            ranking,
            level == null || shared.isEmpty() ? null : ResultTable.of(file, all, level, shared));
    FitText text = new FitText(file, ranking);
    return new Verdict(
        text.headline(),
        text.reason(),
        "",
        race.way,
        level,
        race.levels,
        contests,
        contests.stream()
            .map(
                each -> answers != null && shared.contains(each) ? answers.of(each) : text.reason())
            .toList(),
        level == null ? null : ResultTable.of(file, all, level, contests),
        shared.isEmpty() ? null : TextTable.ofBreakdown(shared.get(0), runs),
        race.hardware,
        race.conditions,
        Notes.ofWholeFits(file, text.notes(), runs, shared),
        commands(advice.advised(), advice.recipe(file)),
        advice);
  }

  private static Verdict ofRace(RunsFile file) {
    List<Series> all = Series.of(file.runs());
    List<Run> runs = all.stream().map(Series::representative).toList();
    Contests rankings = new Contests(file, all);
    Level.Way way = Level.Way.of(file);
    Level heldOut = HeldOut.ranking(file, all);
    List<Level> levels =
        way == null || (heldOut != null && !way.isKnown())
            ? List.of()
            : Level.of(way, file.problem().target());
    Level level = heldOut != null ? heldOut : headlineLevel(rankings, way, levels);
    List<Contest> contests = level == null ? List.of() : rankings.at(level);
    Contest main = Contests.decisive(contests);
    Answers answers = level == null ? null : new Answers(file, level, contests, main, runs);
    return new Verdict(
        level == null ? Headline.withoutProgress(runs) : Headline.of(file, level, contests),
        main == null ? "" : Objects.requireNonNull(answers).of(main),
        main == null
            ? ""
            : precision(
                rankings, levels, Objects.requireNonNull(level), contests.indexOf(main), main),
        way,
        level,
        levels,
        contests,
        answers == null ? List.of() : contests.stream().map(answers::of).toList(),
        level == null ? null : ResultTable.of(file, all, level, contests),
        contests.isEmpty()
            ? null
            : TextTable.ofBreakdown(main == null ? contests.get(0) : main, runs),
        Notes.hardware(file, runs),
        Notes.conditions(file, runs),
        Notes.of(file, all, level, levels, contests, main),
        main == null ? List.of() : commands(Objects.requireNonNull(answers), main),
        null);
  }

  /** Returns the table, the recommendation and its limits, for a terminal. */
  public List<String> lines() {
    if (recommendation != null) {
      return linesOfWholeFits(recommendation);
    }
    List<String> lines = new ArrayList<>(List.of(headline));
    for (int k = 0; k < contests.size(); k++) {
      Contest contest = contests.get(k);
      // The table has the rest.
      if (contest.question() != Question.SAME_OPTIMIZER
          || contest.workers().equals(contests.get(0).workers())) {
        lines.add(answers.get(k));
      }
    }
    lines.add(precision);
    lines.add((hardware.isEmpty() ? "" : hardware + ". ") + String.join(" ", notes));
    lines.removeIf(String::isEmpty);
    if (table != null) {
      lines.add(0, "");
      lines.addAll(0, table.lines());
    }
    return lines;
  }

  private List<String> linesOfWholeFits(Recommendation advice) {
    List<String> lines = new ArrayList<>(advice.table().lines());
    lines.addAll(reason.isEmpty() ? List.of(headline) : List.of(headline, reason));
    if (advice.sameOptimizer() != null) {
      lines.add("");
      lines.addAll(advice.sameOptimizer().lines());
      lines.add((hardware.isEmpty() ? "" : hardware + ". ") + answers.get(1));
    }
    if (!notes.isEmpty()) {
      lines.addAll(List.of("", String.join(" ", notes)));
    }
    return lines;
  }

  /** Returns how to train like the fastest mode of the file that this is about, or null. */
  public @Nullable Recipe recipe(RunsFile file) {
    if (recommendation != null) {
      return recommendation.recipe(file);
    }
    Contest main = Contests.decisive(contests);
    return main == null
        ? null
        : Series.of(file.runs())
            .get(Objects.requireNonNull(main.fastest()).series())
            .representative()
            .recipe();
  }

  /** Returns the commands for a terminal. */
  public List<String> commandLines() {
    return commands.stream()
        .flatMap(command -> Stream.of(command.title + ":", "  " + command.text))
        .toList();
  }

  /**
   * Returns the level of the headline. Without an optimum, one lucky seed can put 1% out of reach
   * for every mode's median; they are then ranked at 10%.
   */
  private static @Nullable Level headlineLevel(
      Contests rankings, Level.@Nullable Way way, List<Level> levels) {
    Level usual = Level.headline(levels);
    boolean isOutOfReach =
        way != null
            && !way.isKnown()
            && usual != null
            && rankings.at(usual).get(0).first().isEmpty();
    return isOutOfReach ? levels.get(0) : usual;
  }

  private static String precision(
      Contests rankings, List<Level> levels, Level level, int position, Contest main) {
    boolean isObjective = level.objective() != null;
    Level other =
        isObjective ? HeldOut.nearBest(rankings.file(), rankings.all()) : Level.headline(levels);
    return Stream.of(
            !isObjective
                ? ""
                : Precision.of(
                    rankings.file(),
                    rankings.all(),
                    levels,
                    levels.indexOf(level),
                    levels.stream().map(each -> rankings.at(each).get(position)).toList()),
            other == null
                ? ""
                : Precision.otherCriterion(main, other, rankings.at(other).get(position)))
        .filter(text -> !text.isEmpty())
        .collect(Collectors.joining(" "));
  }

  private static List<Snippet> commands(Answers answers, Contest main) {
    List<Snippet> snippets = new ArrayList<>();
    Cause cause = answers.cause(main);
    Protocol protocol = answers.file().protocol();
    if (cause != null
        && cause.isOptimizer()
        && protocol != null
        && protocol.likeForLike() != null) {
      snippets.add(
          new Snippet("Compare the architectures with one optimizer", protocol.likeForLike()));
    }
    Entry winner = Objects.requireNonNull(main.fastest());
    snippets.addAll(commands(winner.label(), answers.runs().get(winner.series()).recipe()));
    return snippets;
  }

  private static List<Snippet> commands(String label, @Nullable Recipe recipe) {
    List<Snippet> snippets = new ArrayList<>();
    if (recipe != null && recipe.command() != null) {
      snippets.add(new Snippet("Train with " + label, recipe.command()));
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
