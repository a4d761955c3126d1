package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import dev.triptych.report.RunsFile.Run;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.lang3.StringUtils;
import org.jspecify.annotations.Nullable;

/** A table of finished text, for the terminal and the page. The first column names the mode. */
public record TextTable(String caption, List<String> columns, List<List<String>> rows) {

  /** Returns where the time of each mode went, or null if no mode recorded it. */
  static @Nullable TextTable ofBreakdown(Contest contest, List<Run> runs) {
    List<List<String>> rows = new ArrayList<>();
    Entry fastest = contest.fastest();
    for (Entry entry : contest.entries()) {
      Cause.Side side = Cause.Side.of(entry, runs);
      if (!side.hasBreakdown() || side.passes() <= 0) {
        continue;
      }
      List<String> row = new ArrayList<>(List.of(entry.label()));
      row.add((entry.seconds() == null ? "over " : "") + Words.significant(side.passes(), 2));
      for (Cause.Factor factor : Cause.Factor.values()) {
        double seconds = side.perPass(factor);
        row.add(seconds < side.perPass(Cause.Factor.PASSES) / 200 ? "–" : Words.seconds(seconds));
      }
      Cause.Factor cause =
          fastest == null || contest.first().contains(entry.label())
              ? null
              : new Cause(Cause.Side.of(fastest, runs), side).factor();
      row.add(cause == null ? "" : cause.text);
      rows.add(row);
    }
    return rows.isEmpty()
        ? null
        : new TextTable(
            "Time = passes × time per pass, " + contest.where(),
            List.of(
                "",
                "Passes",
                "Per pass",
                "Computing",
                "Communication",
                "Waiting",
                "Scheduling",
                "Main cause"),
            rows);
  }

  /** Returns the caption and the aligned rows. */
  List<String> lines() {
    List<List<String>> all = Stream.concat(Stream.of(columns), rows.stream()).toList();
    int[] widths = new int[all.stream().mapToInt(List::size).max().orElse(0)];
    all.forEach(
        row ->
            IntStream.range(0, row.size())
                .forEach(c -> widths[c] = Math.max(widths[c], row.get(c).length())));
    List<String> lines = new ArrayList<>(List.of(caption));
    for (List<String> row : all) {
      StringBuilder line = new StringBuilder();
      for (int c = 0; c < row.size(); c++) {
        line.append(StringUtils.rightPad(row.get(c), widths[c] + 3));
      }
      lines.add(line.toString().stripTrailing());
    }
    return lines;
  }
}
