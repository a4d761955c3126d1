package dev.triptych.report;

import dev.triptych.core.training.LinkBytes;
import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The one table of a verdict, as finished text: a row for each question and mode. */
public record ResultTable(String caption, List<String> columns, List<Row> rows) {
  static final Cell NONE = new Cell("–", "", false);

  /**
   * A mode's results.
   *
   * @param question its title; empty if the comparison has only one
   * @param series position among the series of the file
   */
  public record Row(String question, int series, String label, List<Cell> cells) {}

  /**
   * One figure.
   *
   * @param detail for the page only, such as a range
   */
  public record Cell(String text, String detail, boolean best) {}

  /** The first kind of workers gets all columns, and each other kind a column with its times. */
  static ResultTable of(RunsFile file, List<Series> all, Level level, List<Contest> contests) {
    Contest base = contests.get(0);
    List<String> others = contests.stream().map(Contest::workers).distinct().skip(1).toList();
    String metric = HeldOut.setting(all, HeldOut.METRIC);
    String tested =
        file.runs().stream()
            .flatMap(run -> run.finalTestMetrics().keySet().stream())
            .findFirst()
            .orElse(null);
    List<String> columns = new ArrayList<>(List.of("Optimizer", "Time", "Passes", "Per pass"));
    List<String> links =
        Stream.of(LinkBytes.TOTAL, LinkBytes.BUSIEST)
            .filter(
                counter ->
                    file.runs().stream().anyMatch(run -> run.counters().containsKey(counter)))
            .toList();
    links.forEach(
        counter ->
            columns.add(counter.equals(LinkBytes.TOTAL) ? "Between executors" : "Busiest link"));
    for (String workers : others) {
      Contest other =
          contests.stream()
              .filter(each -> each.workers().equals(workers))
              .findFirst()
              .orElseThrow();
      columns.add(
          other.slowed() && others.size() == 1
              ? "Simulated straggler"
              : Words.capitalized(other.where()));
    }
    if (metric != null || tested != null) {
      String constant = HeldOut.setting(all, HeldOut.CONSTANT);
      columns.add(
          (metric != null ? "Held-out " + metric : "Final test " + tested)
              + (constant == null
                  ? ""
                  : (HeldOut.isRanking(all) ? " (most popular: " : " (constant: ")
                      + constant
                      + ")"));
    }
    boolean hasQuestions = contests.stream().anyMatch(each -> each.question() != base.question());
    Map<List<String>, Row> rows = new LinkedHashMap<>();
    Map<List<String>, Entry> controls = new LinkedHashMap<>();
    for (Contest contest : contests) {
      String question = hasQuestions ? Objects.requireNonNull(contest.question()).title() : "";
      List<String> winners = contest.numContenders() > 1 ? contest.winners(file) : List.of();
      for (Entry entry : contest.entries()) {
        List<String> key = List.of(question, entry.label());
        List<Cell> cells =
            rows.computeIfAbsent(
                    key,
                    unused ->
                        new Row(
                            question,
                            entry.series(),
                            entry.label(),
                            new ArrayList<>(Collections.nCopies(columns.size(), NONE))))
                .cells;
        boolean isBest = winners.contains(entry.label());
        if (cells.get(0).equals(NONE)) {
          cells.set(0, plain(entry.method()));
        }
        int other = others.indexOf(contest.workers());
        if (other >= 0) {
          cells.set(
              4 + links.size() + other,
              new Cell(
                  entry.result() + cost(file, controls.get(key), entry), entry.spread(), isBest));
          continue;
        }
        controls.put(key, entry);
        cells.set(1, new Cell(entry.result(), entry.spread(), isBest));
        setPasses(cells, Cause.Side.of(entry, all.stream().map(Series::representative).toList()));
        for (int k = 0; k < links.size(); k++) {
          cells.set(4 + k, traffic(level, file.runs().get(entry.run()), links.get(k)));
        }
        if (metric != null || tested != null) {
          cells.set(
              columns.size() - 1,
              metric != null
                  ? heldOut(level, file.runs().get(entry.run()))
                  : tested(all.get(entry.series()), tested));
        }
      }
    }
    return new ResultTable(
        (base.question() == Question.SAME_OPTIMIZER ? "Same optimizer: training time" : "Time")
            + " until a mode "
            + level.words()
            + (base.isPlain() ? "" : ", " + base.where()),
        columns,
        List.copyOf(rows.values()));
  }

  private static void setPasses(List<Cell> cells, Cause.Side side) {
    if (side.passes() > 0 && !side.run().diverged()) {
      cells.set(
          2,
          plain(
              (side.entry().seconds() == null ? "over " : "")
                  + Words.significant(side.passes(), 2)));
      cells.set(3, plain(Words.seconds(side.perPass(Cause.Factor.PASSES))));
    }
  }

  /** Returns a counter's share until the level, by the payload that the trace shows there. */
  private static Cell traffic(Level level, Run run, String counter) {
    Long whole = run.counters().get(counter);
    if (whole == null || run.bytesSent() == null) {
      return NONE;
    }
    double sent = level.reachedAt(run, point -> Objects.requireNonNullElse(point.bytes(), 0L));
    boolean isDriver =
        counter.equals(LinkBytes.BUSIEST) && whole.equals(run.counters().get(LinkBytes.DRIVER));
    return plain(
        (Double.isFinite(sent)
                ? Words.bytes(whole * sent / run.bytesSent())
                : "over " + Words.bytes(whole))
            + (isDriver ? " (driver)" : ""));
  }

  /** Returns text such as {@code (2.5×)} after a space, if both have reached the level. */
  private static String cost(RunsFile file, @Nullable Entry control, Entry entry) {
    if (file.fits() != null
        && control != null
        && control.seconds() != null
        && entry.orNever() < control.orNever()) {
      return " (within noise)";
    }
    return control == null
            || control.seconds() == null
            || entry.seconds() == null
            || !entry.contends()
            || control.orNever() == 0
        ? ""
        : " (" + Words.significant(entry.orNever() / control.orNever(), 2) + "×)";
  }

  /** Returns the metric at the point that reached the level, or at the end. */
  private static Cell heldOut(Level level, Run run) {
    return level.traceOf(run).stream()
        .map(Point::validationMetric)
        .filter(Objects::nonNull)
        .reduce((earlier, later) -> later)
        .map(value -> plain(Words.significant(value, 4)))
        .orElse(NONE);
  }

  private static Cell tested(Series series, @Nullable String name) {
    return series.runs().stream()
        .map(run -> run.finalTestMetrics().get(name))
        .filter(Objects::nonNull)
        .findFirst()
        .map(value -> plain(Words.significant(value, 3)))
        .orElse(NONE);
  }

  static Cell plain(String text) {
    return new Cell(text, "", false);
  }

  /** Returns the caption and the aligned rows, without details. */
  List<String> lines() {
    boolean hasQuestions = !rows.get(0).question.isEmpty();
    List<List<String>> texts = new ArrayList<>();
    for (int r = 0; r < rows.size(); r++) {
      Row row = rows.get(r);
      boolean repeats = r > 0 && rows.get(r - 1).question.equals(row.question);
      Stream<String> names =
          hasQuestions ? Stream.of(repeats ? "" : row.question, row.label) : Stream.of(row.label);
      texts.add(Stream.concat(names, row.cells.stream().map(Cell::text)).toList());
    }
    List<String> titles =
        Stream.concat(Collections.nCopies(hasQuestions ? 2 : 1, "").stream(), columns.stream())
            .toList();
    return new TextTable(caption, titles, texts).lines();
  }
}
