package dev.triptych.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.triptych.report.Contest.Entry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Each mode's seconds to one level, over something that changes. */
public final class SweepReport {
  /**
   * More workers pay if they bring this share of the ideal gain: 1.25 times the speed for twice as
   * many.
   */
  private static final double MIN_GAIN = 0.25;

  /** The axis that has an ideal speed-up. */
  private static final List<String> COUNTS = List.of("workers", "replicas");

  private final String title;
  private final String axis;
  private final List<Double> values = new ArrayList<>();
  private final List<RunsFile> files = new ArrayList<>();

  /**
   * @param title data and cluster
   * @param axis what changes, in words
   */
  public SweepReport(String title, String axis) {
    this.title = title;
    this.axis = axis;
  }

  /** Adds the runs at the next value. */
  public void add(double value, RunsFile file) {
    values.add(value);
    files.add(file);
  }

  /**
   * A level that depends on the best run differs between values, so all are timed to the easiest.
   */
  private @Nullable Level level() {
    return files.stream()
        .map(file -> new Race(file).level)
        .filter(Objects::nonNull)
        .max(Comparator.comparingDouble(Level::value))
        .orElse(null);
  }

  /** Returns the seconds by mode and value; null where a mode missed the level. */
  private Map<String, List<@Nullable Double>> seconds() {
    Level level = level();
    Map<String, List<@Nullable Double>> seconds = new LinkedHashMap<>();
    for (int k = 0; level != null && k < files.size(); k++) {

      for (Entry entry : new Race(files.get(k)).at(level).get(0).entries()) {
        seconds
            .computeIfAbsent(
                entry.label(), label -> new ArrayList<>(Collections.nCopies(files.size(), null)))
            .set(k, entry.seconds());
      }
    }
    return seconds;
  }

  private String quantity() {
    Level level = level();
    return (files.get(0).isSimulated() ? "Simulated seconds to " : "Seconds to ")
        + (level == null
            ? "the level"
            : level.objective() == null
                ? "a held-out loss near the best"
                : level.words().replaceFirst("^reached ", ""));
  }

  /** Returns where more workers stop paying, and what limits the measurement. */
  private List<String> notes() {
    List<String> notes = new ArrayList<>();
    if (COUNTS.contains(axis)) {
      seconds().forEach((label, line) -> notes.addAll(scaling(label, line)));
    }
    Integer cores = files.get(0).cores();
    if (cores != null && Collections.max(values) > cores) {
      notes.add("More than %d %s share the task slots.".formatted(cores, axis));
    }
    notes.addAll(Notes.network(files.get(0)));
    List<String> once =
        IntStream.range(0, files.size())
            .filter(
                k ->
                    !files.get(k).isSimulated()
                        && Series.of(files.get(k).runs()).stream()
                            .anyMatch(each -> each.runs().size() < Pairing.MIN_RUNS))
            .mapToObj(k -> number(values.get(k)))
            .toList();
    if (!once.isEmpty()) {
      notes.add(
          "Some times at %s %s are from fewer than three runs, so they are noisy."
              .formatted(Words.and(once), axis));
    }
    return notes;
  }

  private List<String> scaling(String label, List<@Nullable Double> line) {
    ToDoubleFunction<Integer> time =
        k -> Objects.requireNonNullElse(line.get(k), Double.POSITIVE_INFINITY);
    List<Integer> ascending =
        IntStream.range(0, values.size())
            .boxed()
            .sorted(Comparator.comparing(values::get))
            .dropWhile(k -> line.get(k) == null)
            .toList();
    if (ascending.size() < 2) {
      return List.of();
    }
    int first = ascending.get(0);
    int best = first;
    for (int next : ascending) {
      double ideal = values.get(next) / values.get(best);
      if (time.applyAsDouble(best) / time.applyAsDouble(next) - 1 >= MIN_GAIN * (ideal - 1)) {
        best = next;
      }
    }
    if (best == first) {
      return List.of(
          "%s: more %s than %s do not pay.".formatted(label, axis, number(values.get(first))));
    }
    return List.of(
        "%s: adding %s %s at %s, with a speed-up of %s (ideal: %s)."
            .formatted(
                label,
                axis,
                best == ascending.get(ascending.size() - 1) ? "still pays" : "stops paying",
                number(values.get(best)),
                Words.significant(time.applyAsDouble(first) / time.applyAsDouble(best), 2),
                number(values.get(best) / values.get(first))));
  }

  /** Returns a table with a line for each mode and a column for each value, and its notes. */
  public String inWords() {
    Map<String, List<@Nullable Double>> seconds = seconds();
    int width = seconds.keySet().stream().mapToInt(String::length).max().orElse(0) + 2;
    StringBuilder text = new StringBuilder(quantity() + ", by " + axis + "\n");
    text.append(" ".repeat(width));
    values.forEach(value -> text.append("%10s".formatted(number(value))));
    seconds.forEach(
        (label, line) -> {
          text.append('\n').append(label).append(" ".repeat(width - label.length()));
          line.forEach(each -> text.append("%10s".formatted(each == null ? "–" : number(each))));
        });
    notes().forEach(note -> text.append('\n').append(note));
    return text.toString();
  }

  /** Writes {@code sweep.csv} and {@code sweep.html}; returns the latter. */
  public Path write(Path folder) throws IOException {
    Map<String, List<@Nullable Double>> seconds = seconds();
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
    ObjectNode data = RunsJson.MAPPER.createObjectNode();
    data.put("title", title)
        .put("quantity", quantity())
        .put("axis", axis)
        .put("hasIdeal", COUNTS.contains(axis));
    data.putPOJO("values", values).putPOJO("seconds", seconds).putPOJO("notes", notes());
    Files.writeString(page, ReportHtml.page("sweep.html", ReportHtml.json(data)));
    return page;
  }

  private static String number(double value) {
    return value == Math.rint(value) && value < 1e7
        ? String.valueOf((long) value)
        : String.format(Locale.ROOT, "%.3g", value);
  }
}
