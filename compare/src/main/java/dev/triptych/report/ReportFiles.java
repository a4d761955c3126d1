package dev.triptych.report;

import static dev.triptych.core.InvalidInputException.require;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.triptych.core.InvalidInputException;
import dev.triptych.report.RunsFile.Protocol;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Writes, reads and merges the files of a report. */
public final class ReportFiles {
  /** Runs for machines. */
  public static final String RUNS_JSON = "runs.json";

  /** Traces as a table. */
  public static final String TRACE_CSV = "trace.csv";

  /** The page for people. */
  public static final String REPORT_HTML = "report.html";

  private ReportFiles() {}

  /**
   * Writes {@code runs.json}, {@code trace.csv} and {@code report.html} into a folder, replacing
   * them if they are there. A reader sees each file complete or not at all.
   *
   * @param out created if absent
   * @throws IOException whose message names the file
   */
  public static void write(Path out, RunsFile runs) throws IOException {
    write(out, runs, UnaryOperator.identity());
  }

  /** The same, with a function that names the options in the page's sentences. */
  public static void write(Path out, RunsFile runs, UnaryOperator<String> spelling)
      throws IOException {
    Files.createDirectories(out);
    writeWhole(out.resolve(RUNS_JSON), json(runs));
    writeWhole(out.resolve(TRACE_CSV), TraceCsv.write(runs));
    writeWhole(out.resolve(REPORT_HTML), html(runs, spelling));
  }

  /** Returns indented JSON with the verdict on the runs, ending in a line break. */
  public static String json(RunsFile runs) {
    ObjectNode root = RunsJson.MAPPER.valueToTree(runs);
    JsonNode all = root.remove("runs");
    root.set("verdict", RunsJson.MAPPER.valueToTree(Verdict.of(runs)));
    root.set("runs", all);
    return root.toPrettyString() + "\n";
  }

  /**
   * Returns each run as one line of JSON, with its label as {@code run} and its {@code conditions}.
   *
   * @param areRepetitions whether a mode's first run is named as if it were the only one
   */
  public static List<String> jsonLines(RunsFile file, boolean areRepetitions) {
    List<String> labels =
        areRepetitions ? Labels.ofRepetitions(file.runs()) : Labels.of(file.runs());
    List<String> lines = new ArrayList<>();
    for (RunsFile.Run run : file.runs()) {
      ObjectNode fields = RunsJson.MAPPER.valueToTree(run);
      lines.add(
          fields
              .put("run", labels.get(lines.size()))
              .put("conditions", file.conditions(run))
              .toString());
    }
    return lines;
  }

  /** Returns the whole page. */
  public static String html(RunsFile runs) {
    return html(runs, UnaryOperator.identity());
  }

  /** The same, with a function that names the options in its sentences. */
  public static String html(RunsFile runs, UnaryOperator<String> spelling) {
    return ReportHtml.page("report.html", ReportHtml.data(runs, spelling));
  }

  /**
   * Reads a {@code runs.json}.
   *
   * @param runsJson the file, or the folder it is in
   * @throws InvalidInputException if it is missing, unreadable or malformed
   */
  public static RunsFile read(Path runsJson) {
    Path file = fileOf(runsJson);
    try {
      return RunsJson.read(file.toString(), Files.readString(file));
    } catch (NoSuchFileException e) {
      throw new InvalidInputException(file + ": no such file", e);
    } catch (CharacterCodingException e) {
      throw new InvalidInputException(file + ": not UTF-8 text", e);
    } catch (IOException e) {
      throw new InvalidInputException(file + ": cannot be read: " + e.getMessage(), e);
    }
  }

  /**
   * The runs of several files as one; of a single file as they are. Merged runs carry their file's
   * label as their source.
   *
   * @param files at least one, as {@link #read} takes them, by label, all of one problem on one
   *     data set
   * @throws InvalidInputException if a file cannot be read, or problem or data differ
   */
  public static RunsFile merge(Map<String, Path> files) {
    Path firstFile = fileOf(files.values().iterator().next());
    RunsFile first = read(firstFile);
    if (files.size() == 1) {
      return first;
    }
    List<RunsFile.Run> runs = new ArrayList<>();
    Set<String> commands = new LinkedHashSet<>();
    RunsFile.Environment environment = first.environment();
    RunsFile.Problem problem = first.problem();
    RunsFile.Data data = first.data();
    String sample = null;
    WholeFits fits = new WholeFits(List.of(), null);
    for (Map.Entry<String, Path> labelled : files.entrySet()) {
      Path file = fileOf(labelled.getValue());
      RunsFile other = read(file);
      requireSame(first, other, firstFile, file);
      fits =
          fits == null || other.fits() == null
              ? null
              : fits.plus(other.fits(), labelled.getKey(), runs.size());
      for (RunsFile.Run run : other.runs()) {
        String within = run.source();
        runs.add(run.from(within == null ? labelled.getKey() : labelled.getKey() + "/" + within));
      }
      sample = other.sample() == null ? sample : other.sample();
      if (other.command() != null) {
        commands.add(other.command());
      }
      if (!Objects.equals(environment, other.environment())) {
        boolean isSimulated =
            other.isSimulated() || (environment != null && environment.isSimulated());
        environment =
            isSimulated
                ? new RunsFile.Environment("simulated, in at least one merged file", null)
                : null;
      }
      if (problem.optimum() == null) {
        problem = problem.withOptimum(other.problem().optimum());
      }
      if (other.problem().constant() == null) {
        problem = problem.withConstant(null, null); // Its runs may have stopped at coarser levels.
      }
      if (!data.details().equals(other.data().details())) {
        data = data.withoutPartition();
      }
    }
    return new RunsFile(
        RunsFile.SCHEMA,
        commands.isEmpty() ? null : String.join("\n", commands),
        environment,
        problem,
        data,
        sample == null
            ? null
            : new Protocol(Protocol.COMPLETE, null, sample, false, List.of(), null, Map.of()),
        runs,
        fits);
  }

  private static void requireSame(RunsFile first, RunsFile other, Path firstFile, Path file) {
    Map<String, Object> expected = whatIsMinimized(first);
    Map<String, Object> got = whatIsMinimized(other);
    Set<String> fields = new LinkedHashSet<>(expected.keySet());
    fields.addAll(got.keySet());
    for (String field : fields) {
      Object wanted = expected.getOrDefault(field, "none");
      Object found = got.getOrDefault(field, "none");
      require(
          wanted.equals(found),
          "%s: %s: expected %s as in %s, got %s; only runs of one problem can be merged",
          file,
          field,
          wanted,
          firstFile,
          found);
    }
  }

  /** Everything that the objective depends on, by the names of the fields. */
  private static Map<String, Object> whatIsMinimized(RunsFile file) {
    ObjectNode problem = RunsJson.MAPPER.valueToTree(file.problem());
    problem.remove(List.of("optimum", "constant", "heldOutConstant"));
    ObjectNode data = RunsJson.MAPPER.valueToTree(file.data().withoutPartition());
    data.remove("details");
    Map<String, Object> fields = new LinkedHashMap<>();
    problem.properties().forEach(each -> fields.put("problem." + each.getKey(), each.getValue()));
    data.properties().forEach(each -> fields.put("data." + each.getKey(), each.getValue()));
    file.data().withoutPartition().details().forEach((k, v) -> fields.put("data." + k, v));
    return fields;
  }

  private static Path fileOf(Path runsJson) {
    return Files.isDirectory(runsJson) ? runsJson.resolve(RUNS_JSON) : runsJson;
  }

  static void writeWhole(Path file, String text) throws IOException {
    Path temporary = file.resolveSibling("." + file.getFileName() + ".tmp");
    try {
      Files.writeString(temporary, text);
      Files.move(
          temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) { // A full disk names no file.
      throw new IOException(file + ": " + e.getMessage(), e);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }
}
