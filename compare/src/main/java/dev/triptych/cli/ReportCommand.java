package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.cli.output.ResultFolder;
import dev.triptych.report.ReportFiles;
import dev.triptych.report.RunsFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.SparkConf;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Renders or merges {@code runs.json} files again; needs no Spark. */
@Command(
    name = "report",
    description = "Render a report from one or more runs.json files of the same problem.")
final class ReportCommand extends Subcommand {
  @Option(
      names = "--merge",
      description =
          "Merge runs of the same problem and data into one report (implied by several files).")
  boolean merge;

  @Parameters(
      arity = "1..*",
      paramLabel = "RUNS",
      description =
          "runs.json files, or their directories; LABEL=PATH names a file's runs in the"
              + " report (default: the directory name).")
  List<String> runs = List.of();

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description = "New or empty output directory (default: triptych-out, …).")
  @Nullable String out;

  @Override
  public Integer call() throws Exception {
    require(!merge || runs.size() > 1, "--merge: expected at least two files, got 1");
    RunsFile merged = ReportFiles.merge(labelled());
    try (ResultFolder folder = ResultFolder.claim(out, new SparkConf())) {
      ReportFiles.write(folder.local(), merged);
      folder.publish();
      out().println("Report: " + folder.shown(ReportFiles.REPORT_HTML));
    }
    return ExitStatus.OK;
  }

  private Map<String, Path> labelled() {
    Map<String, Path> files = new LinkedHashMap<>();
    for (String argument : runs) {
      int equals = argument.indexOf('=');
      boolean named = equals > 0 && !Files.exists(Path.of(argument));
      Path path = Path.of(named ? argument.substring(equals + 1) : argument);
      String label = named ? argument.substring(0, equals) : folderName(path);
      require(
          files.put(label, path) == null,
          "report: two files are called %s; name them LABEL=PATH",
          label);
    }
    return files;
  }

  private static String folderName(Path path) {
    Path folder = path.toAbsolutePath().normalize();
    if (folder.endsWith(ReportFiles.RUNS_JSON) && folder.getParent() != null) {
      folder = folder.getParent();
    }
    Path name = folder.getFileName();
    return name == null ? folder.toString() : name.toString();
  }
}
