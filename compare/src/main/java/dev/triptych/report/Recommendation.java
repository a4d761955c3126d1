package dev.triptych.report;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.training.LinkBytes;
import dev.triptych.ml.training.FitClock.Stage;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.report.WholeFits.Candidate;
import dev.triptych.report.WholeFits.Timing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The ranking of whole fits, as part of a verdict.
 *
 * @param advised label of the candidate to use
 * @param first that label, and those of the candidates that tie with it
 * @param decided false if more fits or more rows could change the advice
 * @param entries the candidates that finished a fit
 */
public record Recommendation(
    String advised, List<String> first, boolean decided, List<Entry> entries, ResultTable table) {

  /**
   * The typical fit of one candidate.
   *
   * @param series position among the series of the file
   * @param run position of its first run in the file
   * @param passes absent for a direct solver
   * @param isCold whether the fit is a warm-up
   * @param rows equal for the fits whose curves refer to the same rows; 0 for the advised fit
   */
  public record Entry(
      String label,
      int series,
      int run,
      String method,
      double seconds,
      @Nullable Double passes,
      Map<String, Double> stages,
      boolean isCold,
      int rows) {}

  static Recommendation of(Race race, WholeFits fits) {
    List<String> first = fits.first().stream().map(Candidate::label).toList();
    List<Entry> entries = new ArrayList<>();
    List<?> kindsOfRows =
        Stream.concat(Stream.of(fits.advised()), fits.finished().stream())
            .map(each -> rowsOf(race, each))
            .distinct()
            .toList();
    ResultTable.Builder table = new ResultTable.Builder();
    for (Candidate candidate : fits.finished()) {
      int position = Objects.requireNonNull(candidate.run());
      Run run = race.file.runs().get(position);
      Timing typical = Objects.requireNonNull(candidate.typical());
      int series =
          race.all.stream()
              .filter(each -> each.indices().contains(position))
              .findFirst()
              .orElseThrow()
              .position();
      String label = candidate.label();
      String method = MethodName.of(run, run.trace());
      entries.add(
          new Entry(
              label,
              series,
              position,
              method,
              typical.seconds(),
              run.passes(),
              typical.stages(),
              candidate.isCold(),
              kindsOfRows.indexOf(rowsOf(race, candidate))));
      String time = Words.seconds(typical.seconds()) + (typical.round() == 0 ? " (warm-up)" : "");
      String spread = Contest.spread(candidate.counted().stream().mapToDouble(Timing::seconds));
      Long bytes = run.counters().get(LinkBytes.TOTAL);
      table
          .row("", series, label)
          .put("Solver", method)
          .put("Layout", candidate.layout().isEmpty() ? null : candidate.layout())
          .put("Whole fit", new ResultTable.Cell(time, spread, first.contains(label)));
      for (Stage stage : Stage.values()) {
        double share = typical.stages().getOrDefault(stage.optionName(), 0.0) / typical.seconds();
        table.put(
            Words.capitalized(stage.optionName()),
            share == 0 ? null : Math.round(100 * share) + "%");
      }
      table.put("Sent", bytes == null ? null : Words.bytes(bytes));
      FitQuality quality = candidate.quality();
      if (quality != null) {
        table.put("Held-out " + quality.metric(), Words.significant(quality.value(), 4));
        quality
            .usual()
            .forEach(
                (name, value) -> table.put(Words.capitalized(name), Words.significant(value, 4)));
      }
    }
    return new Recommendation(
        first.get(0),
        first,
        fits.isDecided(race.file.usesSample()),
        entries,
        table.build(
            Words.joined(
                "; ",
                "Whole fits on cached input, from the call to the model",
                Notes.executors(race.file))));
  }

  /** Held-out rows depend on the number of workers. */
  private static List<?> rowsOf(Race race, Candidate candidate) {
    Run run = race.file.runs().get(Objects.requireNonNull(candidate.run()));
    boolean isValidated = run.trace().stream().anyMatch(point -> point.validationLoss() != null);
    return List.of(
        Objects.requireNonNull(candidate.typical()).share(),
        isValidated ? run.workers().size() : 0);
  }
}
