package dev.triptych.report;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.triptych.report.RunsFile.Recipe;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Which mode to use, and why. A pure function of the runs; the terminal, {@code runs.json} and the
 * report all show it.
 *
 * @param headline the recommendation, in one sentence
 * @param finding what the runs show about the architectures; it continues the headline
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
 * @param recipe how to train like the recommended mode, if known
 */
public record Verdict(
    String headline,
    @Nullable Finding finding,
    String reason,
    String precision,
    Level.@Nullable Way way,
    @Nullable Level level,
    List<Level> levels,
    List<Contest> contests,
    List<String> answers,
    @Nullable ResultTable table,
    @Nullable ResultTable breakdown,
    String hardware,
    String conditions,
    List<String> notes,
    List<Snippet> commands,
    @Nullable Recommendation recommendation,
    @JsonIgnore @Nullable Recipe recipe) {

  /** Text to copy, with its purpose. */
  public record Snippet(String title, String text) {}

  /** Returns the verdict on some runs. */
  public static Verdict of(RunsFile file) {
    Race race = new Race(file);
    Answers answers = new Answers(race);
    Contest main = race.main;
    WholeFits fits = file.fits();
    FitText text = fits == null ? null : new FitText(file, fits);
    String reason = text != null ? text.reason() : main == null ? "" : answers.of(main);
    List<Snippet> commands = new ArrayList<>();
    Recipe recipe = null;
    if (fits != null) {
      recipe = file.runs().get(Objects.requireNonNull(fits.advised().run())).recipe();
      addCommands(commands, fits.advised().label(), recipe);
    } else if (main != null) {
      Cause cause = answers.cause(main);
      String likeForLike = file.protocol() == null ? null : file.protocol().likeForLike();
      if (cause != null && cause.isOptimizer() && likeForLike != null) {
        commands.add(new Snippet("Compare the architectures with one optimizer", likeForLike));
      }
      recipe = main.contenders().get(0).typical().recipe();
      addCommands(commands, main.first().get(0), recipe);
    }
    return new Verdict(
        text != null ? text.headline() : Headline.of(race),
        fits == null ? Finding.of(race) : null,
        reason,
        fits != null || main == null ? "" : Precision.of(race, main),
        race.way,
        race.level,
        race.levels,
        race.contests,
        race.contests.stream()
            .map(each -> race.explained.contains(each) ? answers.of(each) : reason)
            .toList(),
        RaceTables.results(race, race.explained),
        race.explained.isEmpty()
            ? null
            : RaceTables.breakdown(main == null ? race.explained.get(0) : main),
        Notes.hardware(race),
        Notes.conditions(race),
        Notes.of(race, text),
        commands,
        fits == null ? null : Recommendation.of(race, fits),
        recipe);
  }

  /** Returns the same verdict with other names for the options that it advises. */
  Verdict spelled(UnaryOperator<String> spelling) {
    return new Verdict(
        spelling.apply(headline),
        finding,
        spelling.apply(reason),
        spelling.apply(precision),
        way,
        level,
        levels,
        contests,
        answers.stream().map(spelling).toList(),
        table,
        breakdown,
        hardware,
        conditions,
        notes.stream().map(spelling).toList(),
        commands,
        recommendation,
        recipe);
  }

  private static void addCommands(List<Snippet> commands, String label, @Nullable Recipe recipe) {
    if (recipe != null && recipe.command() != null) {
      commands.add(new Snippet("Train with " + label, recipe.command()));
    }
    if (recipe != null && recipe.estimator() != null) {
      List<String> missing = recipe.commandLineOnly();
      String but = missing.isEmpty() ? "" : ", which has no param for " + Words.or(missing);
      commands.add(new Snippet("As an estimator from triptych.ml" + but, recipe.estimator()));
    }
  }

  /** Returns the tables, the recommendation and its limits, for a terminal. */
  public List<String> lines() {
    String workers = hardware.isEmpty() ? "" : hardware + ". ";
    String limits = String.join(" ", notes);
    if (recommendation != null) {

      return Words.joined(
              "\n\n",
              Words.joined("\n", text(recommendation.table()), headline, reason),
              table == null ? "" : text(table) + "\n" + workers + answers.get(1),
              limits)
          .lines()
          .toList();
    }
    String advice = finding == null ? headline : headline + "\n" + finding.text();
    for (int k = 0; k < contests.size(); k++) {
      Contest contest = contests.get(k);
      // The table has the rest.
      if (!contest.isExtra() || contest.workers().equals(contests.get(0).workers())) {
        advice = Words.joined("\n", advice, answers.get(k));
      }
    }
    advice = Words.joined("\n", advice, precision, workers + limits);
    return Words.joined("\n\n", table == null ? "" : text(table), advice).lines().toList();
  }

  private static String text(ResultTable table) {
    return String.join("\n", table.lines());
  }

  /** Returns the commands for a terminal. */
  public List<String> commandLines() {
    return commands.stream()
        .flatMap(command -> Stream.of(command.title + ":", "  " + command.text))
        .toList();
  }
}
