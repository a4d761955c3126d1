package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.ml.history.LearnerFolder;
import dev.triptych.ml.history.Version;
import dev.triptych.report.LearnerReport;
import dev.triptych.report.LearnerReport.Learner;
import dev.triptych.report.ReportFiles;
import dev.triptych.report.RunsFile;
import dev.triptych.spark.files.UrlPasswords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkConf;
import org.apache.spark.deploy.SparkHadoopUtil;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Renders or merges {@code runs.json} files again, or plots learners; needs no Spark session. */
@Command(
    name = "report",
    description = "Render a report from runs.json files of one problem, or from learner folders.")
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
          "runs.json files, or their directories, or folders of incremental learners (paths or"
              + " Hadoop URLs); LABEL=PATH names each in the report (default: the directory name).")
  List<String> runs = List.of();

  @Option(
      names = "--out",
      paramLabel = "DIR",
      description = "New or empty output directory (default: triptych-out, …).")
  @Nullable String out;

  @Override
  public Integer call() throws Exception {
    require(!merge || runs.size() > 1, "--merge: expected at least two files, got 1");
    SparkConf conf = new SparkConf();
    Map<String, String> paths = labelled(conf);
    List<Learner> learners = learners(paths, conf);
    if (learners.isEmpty()) {
      Map<String, Path> files = new LinkedHashMap<>();
      paths.forEach((label, path) -> files.put(label, Location.localPath(path)));
      RunsFile merged = ReportFiles.merge(files);
      try (ResultFolder folder = ResultFolder.claim(out, conf)) {
        ReportFiles.write(folder.local(), merged);
        publish(folder);
      }
    } else {
      LearnerReport report = new LearnerReport(learners);
      try (ResultFolder folder = ResultFolder.claim(out, conf)) {
        report.write(folder.local());
        out().println(report.headline());
        publish(folder);
      }
    }
    return ExitStatus.OK;
  }

  private void publish(ResultFolder folder) throws IOException {
    folder.publish();
    out().println("Report: " + folder.shown(ReportFiles.REPORT_HTML));
  }

  /** Returns a learner for every path, or none if all paths may be local runs. */
  private static List<Learner> learners(Map<String, String> paths, SparkConf conf) {
    Configuration hadoop = SparkHadoopUtil.get().newConfiguration(conf);
    List<Learner> learners = new ArrayList<>();
    List<String> others = new ArrayList<>();
    paths.forEach(
        (label, path) -> {
          String url = Location.of("report", path.isEmpty() ? "." : path, conf).url();
          LearnerFolder folder = new LearnerFolder(url, hadoop, false);
          Version latest = Location.isRemote(path) ? folder.requireVersion() : folder.refresh();
          if (latest == null) {
            others.add(path);
          } else {
            learners.add(new Learner(label, latest, folder.history()));
          }
        });
    require(
        learners.isEmpty() || others.isEmpty(),
        "report: no learner in %s; give either learner folders or runs.json files",
        String.join(", ", others));
    return learners;
  }

  private Map<String, String> labelled(SparkConf conf) {
    Map<String, String> paths = new LinkedHashMap<>();
    for (String argument : runs) {
      int equals = argument.indexOf('=');
      boolean isUrl = Location.isRemote(argument) || argument.startsWith("file:/");
      boolean named = equals > 0 && !isUrl && !Files.exists(Path.of(argument));
      String path = named ? argument.substring(equals + 1) : argument;
      String label =
          named
              ? UrlPasswords.hidden(argument.substring(0, equals))
              : folderName(
                  Location.localPath(Location.isRemote(path) ? Secrets.hidden(path, conf) : path));
      require(
          paths.put(label, path) == null,
          "report: two files are called %s; name them LABEL=PATH",
          label);
    }
    return paths;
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
