package dev.triptych.report;

import dev.triptych.core.training.LinkBytes;
import dev.triptych.ml.training.FitClock.Stage;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.report.WholeFits.Candidate;
import dev.triptych.report.WholeFits.Timing;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The ranking of whole fits, as part of a verdict.
 *
 * @param advised label of the candidate to use
 * @param first that label, and those of the candidates that tie with it
 * @param decided false if more fits could change the advice
 * @param entries the candidates that finished a fit
 * @param sameOptimizer the part of the verdict's table that is shown beside the whole fits
 */
public record Recommendation(
    String advised,
    List<String> first,
    boolean decided,
    List<Entry> entries,
    ResultTable table,
    @Nullable ResultTable sameOptimizer) {

  /**
   * The typical fit of one candidate.
   *
   * @param series position among the series of the file
   * @param run position of its first run in the file
   * @param passes absent for a direct solver
   */
  public record Entry(
      String label,
      int series,
      int run,
      String method,
      double seconds,
      @Nullable Double passes,
      Map<String, Double> stages) {}

  static Recommendation of(
      RunsFile file, List<Series> all, WholeFits ranking, @Nullable ResultTable sameOptimizer) {
    List<String> first = ranking.first().stream().map(Candidate::label).toList();
    List<Entry> entries = new ArrayList<>();
    List<Map<String, ResultTable.Cell>> cells = new ArrayList<>();
    for (Candidate candidate : ranking.candidates()) {
      Integer position = candidate.run();
      if (position == null) {
        continue;
      }
      Run run = file.runs().get(position);
      Entry entry =
          new Entry(
              candidate.label(),
              IntStream.range(0, all.size())
                  .filter(s -> all.get(s).indices().contains(position))
                  .findFirst()
                  .orElseThrow(),
              position,
              MethodName.of(run, run.trace()),
              candidate.seconds(),
              run.trace().isEmpty()
                  ? null
                  : (Double) run.trace().get(run.trace().size() - 1).epochs(),
              Objects.requireNonNull(candidate.typical()).stages());
      entries.add(entry);
      cells.add(cells(candidate, entry, run, first.contains(candidate.label())));
    }
    return new Recommendation(
        first.get(0),
        first,
        ranking.open().isEmpty(),
        entries,
        table(entries, cells),
        sameOptimizer);
  }

  /** Returns a row by the titles of its columns. */
  private static Map<String, ResultTable.Cell> cells(
      Candidate candidate, Entry entry, Run run, boolean isFirst) {
    Map<String, ResultTable.Cell> cells = new LinkedHashMap<>();
    cells.put("Solver", ResultTable.plain(entry.method));
    cells.put(
        "Layout",
        candidate.layout().isEmpty() ? ResultTable.NONE : ResultTable.plain(candidate.layout()));
    boolean isCold = Objects.requireNonNull(candidate.typical()).round() == 0;
    cells.put(
        "Whole fit",
        new ResultTable.Cell(
            Words.seconds(entry.seconds) + (isCold ? " (warm-up)" : ""),
            Contest.spread(
                candidate.counted().stream().mapToDouble(Timing::seconds).sorted().toArray()),
            isFirst));
    cells.put("Preparing", share(entry, Stage.LOADING, Stage.TUNING));
    cells.put("Training", share(entry, Stage.TRAINING));
    cells.put("Refinement", share(entry, Stage.REFINEMENT));
    cells.put("Checks", share(entry, Stage.EVALUATION, Stage.FINISHING));
    Long bytes = run.counters().get(LinkBytes.TOTAL);
    cells.put("Sent", bytes == null ? ResultTable.NONE : ResultTable.plain(Words.bytes(bytes)));
    FitQuality quality = candidate.quality();
    if (quality != null) {
      cells.put(
          "Held-out " + quality.metric(), ResultTable.plain(Words.significant(quality.value(), 4)));
    }
    return cells;
  }

  private static ResultTable.Cell share(Entry entry, Stage... stages) {
    double seconds =
        Arrays.stream(stages)
            .mapToDouble(each -> entry.stages.getOrDefault(each.optionName(), 0.0))
            .sum();
    return seconds == 0
        ? ResultTable.NONE
        : ResultTable.plain(Math.round(100 * seconds / entry.seconds) + "%");
  }

  /** Leaves out the columns that no candidate fills. */
  private static ResultTable table(List<Entry> entries, List<Map<String, ResultTable.Cell>> cells) {
    List<String> columns =
        cells.stream()
            .flatMap(row -> row.keySet().stream())
            .distinct()
            .filter(
                title ->
                    cells.stream()
                        .anyMatch(
                            row ->
                                !row.getOrDefault(title, ResultTable.NONE)
                                    .equals(ResultTable.NONE)))
            .toList();
    List<ResultTable.Row> rows = new ArrayList<>();
    for (Map<String, ResultTable.Cell> row : cells) {
      Entry entry = entries.get(rows.size());
      rows.add(
          new ResultTable.Row(
              "",
              entry.series,
              entry.label,
              columns.stream().map(title -> row.getOrDefault(title, ResultTable.NONE)).toList()));
    }
    return new ResultTable("Whole fits on cached input, from the call to the model", columns, rows);
  }

  @Nullable Recipe recipe(RunsFile file) {
    return file.runs()
        .get(
            entries.stream()
                .filter(each -> each.label.equals(advised))
                .findFirst()
                .orElseThrow()
                .run)
        .recipe();
  }
}
