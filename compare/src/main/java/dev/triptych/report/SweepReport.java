package dev.triptych.report;

import dev.triptych.report.Contest.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Who is first where: seconds to a level by mode, over something that changes. */
public final class SweepReport {
  private final String title;
  private final String axis;
  private final List<Double> values = new ArrayList<>();
  private final Map<String, List<@Nullable Double>> seconds = new LinkedHashMap<>();
  private String level = "1% relative suboptimality";

  /**
   * @param title data and cluster
   * @param axis what changes, in words
   */
  public SweepReport(String title, String axis) {
    this.title = title;
    this.axis = axis;
  }

  /** Adds what the runs did at the next value; a mode that did not get there has no seconds. */
  public void add(double value, RunsFile file) {
    values.add(value);
    Verdict verdict = Verdict.of(file);
    if (verdict.level() != null && verdict.level().objective() == null) {
      level = "a held-out loss near the best";
    }
    for (Contest contest : verdict.contests()) {
      for (Entry entry : contest.entries()) {
        List<@Nullable Double> line =
            seconds.computeIfAbsent(entry.label(), k -> new ArrayList<>());
        while (line.size() < values.size() - 1) {
          line.add(null);
        }
        line.add(entry.seconds());
      }
    }
  }

  /** A table: a line for each mode, a column for each value. */
  public String inWords() {
    int width = seconds.keySet().stream().mapToInt(String::length).max().orElse(0) + 2;
    StringBuilder text = new StringBuilder("Simulated seconds to " + level + ", by " + axis + "\n");
    text.append(" ".repeat(width));
    values.forEach(value -> text.append("%10s".formatted(number(value))));
    seconds.forEach(
        (label, line) -> {
          text.append('\n').append(label).append(" ".repeat(width - label.length()));
          line.forEach(each -> text.append("%10s".formatted(each == null ? "–" : number(each))));
        });
    return text.toString();
  }

  /** Writes {@code sweep.csv} and {@code sweep.html}; returns the latter. */
  public Path write(Path folder) throws IOException {
    StringBuilder csv = new StringBuilder("value,mode,seconds\n");
    seconds.forEach(
        (label, line) -> {
          for (int k = 0; k < line.size(); k++) {
            Double each = line.get(k);
            csv.append(values.get(k)).append(',').append(label).append(',');
            csv.append(each == null ? "" : each).append('\n');
          }
        });
    Files.writeString(folder.resolve("sweep.csv"), csv);
    Path page = folder.resolve("sweep.html");
    Map<String, Object> data =
        Map.of("title", title, "level", level, "axis", axis, "values", values, "seconds", seconds);
    Files.writeString(page, ReportHtml.page("sweep.html", ReportHtml.json(data)));
    return page;
  }

  private static String number(double value) {
    return value == Math.rint(value) && value < 1e7
        ? String.valueOf((long) value)
        : String.format(Locale.ROOT, "%.3g", value);
  }
}
