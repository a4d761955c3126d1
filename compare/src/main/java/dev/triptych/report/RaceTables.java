package dev.triptych.report;

import dev.triptych.core.training.LinkBytes;
import dev.triptych.report.Cause.Factor;
import dev.triptych.report.Contest.Entry;
import dev.triptych.report.ResultTable.Cell;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Question;
import dev.triptych.report.RunsFile.Run;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The tables of a race. */
final class RaceTables {
  private RaceTables() {}

  /**
   * Returns a row for each question and mode, or null without contests. The first kind of workers
   * gets all columns, and each other kind a column with its times.
   */
  static @Nullable ResultTable results(Race race, List<Contest> contests) {
    if (contests.isEmpty()) {
      return null;
    }
    Contest base = contests.get(0);
    boolean hasQuestions = contests.stream().anyMatch(each -> each.question() != base.question());
    long numKinds = contests.stream().map(Contest::workers).distinct().count();
    ResultTable.Builder table = new ResultTable.Builder();
    Map<List<String>, Entry> controls = new HashMap<>();
    for (Contest contest : contests) {
      String question = hasQuestions ? Objects.requireNonNull(contest.question()).title() : "";
      List<String> winners = contest.contenders().size() > 1 ? contest.winners() : List.of();
      for (Entry entry : contest.entries()) {
        List<String> key = List.of(question, entry.label());
        boolean isBest = winners.contains(entry.label());
        table.row(question, entry.series(), entry.label()).put("Optimizer", entry.method());
        if (contest.workers().equals(base.workers())) {
          controls.put(key, entry);
          boolean hasPasses = entry.passesRun() > 0 && !entry.typical().diverged();
          table
              .put("Time", new Cell(entry.result(), entry.spread(), isBest))
              .put("Passes", hasPasses ? entry.passesInWords() : null)
              .put(
                  "Updates",
                  hasPasses && contest.question() != Question.BEST_EFFORT
                      ? entry.updatesInWords()
                      : null)
              .put("Per pass", hasPasses ? Words.seconds(Factor.PASSES.perPass(entry)) : null)
              .put("Between executors", traffic(base.level(), entry.typical(), LinkBytes.TOTAL))
              .put("Busiest link", traffic(base.level(), entry.typical(), LinkBytes.BUSIEST));
        } else {
          String time = entry.result() + cost(race.file, controls.get(key), entry);
          table.put(
              contest.slowed() && numKinds == 2
                  ? "Simulated straggler"
                  : Words.capitalized(contest.where()),
              new Cell(time, entry.spread(), isBest));
        }
      }
    }
    controls.forEach(
        (key, entry) ->
            addQuality(
                table.row(key.get(0), entry.series(), entry.label()), race, base.level(), entry));
    String time = base.isExtra() ? "Same optimizer: training time" : "Time";
    return table.build(time + " until a mode " + base.level().words() + base.unlessPlain(", "));
  }

  /** Returns a counter's share until the level, by the payload that the trace shows there. */
  private static @Nullable String traffic(Level level, Run run, String counter) {
    Long whole = run.counters().get(counter);
    if (whole == null || run.bytesSent() == null) {
      return null;
    }
    double sent = level.bytes(run);
    boolean isDriver =
        counter.equals(LinkBytes.BUSIEST) && whole.equals(run.counters().get(LinkBytes.DRIVER));
    return (Double.isFinite(sent)
            ? Words.bytes(whole * sent / run.bytesSent())
            : "over " + Words.bytes(whole))
        + (isDriver ? " (driver)" : "");
  }

  /** Returns text such as {@code (2.5×)} after a space, if both have reached the level. */
  private static String cost(RunsFile file, @Nullable Entry control, Entry entry) {
    if (control == null || control.seconds() == null || entry.seconds() == null) {
      return "";
    } else if (file.fits() != null && entry.orNever() < control.orNever()) {
      return " (within noise)";
    } else if (!entry.contends() || control.orNever() == 0) {
      return "";
    }
    String factor = Words.significant(entry.orNever() / control.orNever(), 2);
    return factor.equals("1") ? " (no slower)" : " (" + factor + "×)";
  }

  /** Adds the held-out metric where the run reached the level or ended, or else a test metric. */
  private static void addQuality(ResultTable.Builder row, Race race, Level level, Entry entry) {
    String metric = race.heldOut.setting(Run.HELD_OUT_METRIC);
    String constant = race.heldOut.setting(Run.CONSTANT_METRIC);
    String baseline = race.heldOut.isRanking() ? "most popular" : "constant";
    String beside = constant == null ? "" : " (%s: %s)".formatted(baseline, constant);
    if (metric != null) {
      level.traceOf(entry.typical()).stream()
          .map(Point::validationMetric)
          .filter(Objects::nonNull)
          .reduce((earlier, later) -> later)
          .ifPresent(value -> row.put("Held-out " + metric + beside, Words.significant(value, 4)));
      return;
    }
    String tested =
        race.file.runs().stream()
            .flatMap(run -> run.finalTestMetrics().keySet().stream())
            .findFirst()
            .orElse("");
    race.all.get(entry.series()).runs().stream()
        .map(run -> run.finalTestMetrics().get(tested))
        .filter(Objects::nonNull)
        .findFirst()
        .ifPresent(value -> row.put("Final test " + tested + beside, Words.significant(value, 3)));
  }

  /** Returns where the time of each mode went, or null if no mode recorded it. */
  static @Nullable ResultTable breakdown(Contest contest) {
    List<Entry> recorded =
        contest.entries().stream()
            .filter(entry -> entry.spent().total() > 0 && entry.passesRun() > 0)
            .toList();
    ResultTable.Builder table = new ResultTable.Builder();
    for (Entry entry : recorded) {
      table.row("", entry.series(), entry.label()).put("Passes", entry.passesInWords());
      for (Factor factor : Factor.values()) {
        double seconds = factor.perPass(entry);
        table.put(
            factor == Factor.PASSES ? "Per pass" : Words.capitalized(factor.text()),
            seconds < Factor.PASSES.perPass(entry) / 200 ? "–" : Words.seconds(seconds));
      }
      boolean hasLost = contest.fastest() != null && !contest.first().contains(entry.label());
      Factor cause = hasLost ? new Cause(contest, entry).factor() : null;
      table.put("Main cause", cause == null ? "" : cause.text());
    }
    return recorded.isEmpty()
        ? null
        : table.build("Time = passes × time per pass, " + contest.where());
  }
}
